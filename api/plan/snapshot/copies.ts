/** Expands each `forEach` of a snapshot into ordinary references, one per item (S8.17, S8.18). */
import { error } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { resolveForEachItems } from '../template/for-each.js';
import type { ForEachItems } from '../template/for-each.js';
import { MAX_ACTIONS } from './parts.js';
import { parameterLevelsOf, referencePathAt, workflowSpecOf } from './references.js';
import type { Snapshot, SnapshotReference } from './snapshot-types.js';

/**
 * Replaces each `forEach` whose items are known with its copies. The others stay, so that it can be called again once
 * more values are known, and {@link checkForEach} reports those that are invalid.
 */
export function expandForEach(snapshot: Snapshot): Snapshot {
  const { spec } = snapshot.plan;
  if (!spec.stages.some(({ workflows }) => workflows.some(isUnexpanded))) return snapshot;
  // Bounds the size of the snapshot, however many long lists the plan has.
  let available = MAX_ACTIONS;
  const expand = (reference: SnapshotReference): SnapshotReference[] => {
    const found = isUnexpanded(reference) ? findItems(snapshot, reference, '') : undefined;
    if (found?.kind !== 'known' || countActions(snapshot, reference, found.items) > available)
      return [reference];
    available -= countActions(snapshot, reference, found.items);
    if (found.items.length === 0) return [{ ...reference, copy: { index: 0 } }];
    const forEach = reference.forEach && { ...reference.forEach, items: undefined };
    return found.items.map((item, index) => ({ ...reference, forEach, copy: { index, item } }));
  };
  const stages = spec.stages.map((stage) => ({ ...stage, workflows: stage.workflows.flatMap(expand) }));
  return { ...snapshot, plan: { ...snapshot.plan, spec: { ...spec, stages } } };
}

/** Reports why the `forEach` at a position cannot run. Items that are looked up at the start are checked then. */
export function checkForEach(snapshot: Snapshot, at: { stage: number; workflow: number }): Problem[] {
  const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
  if (reference?.forEach === undefined) return [];
  const path = `${referencePathAt(snapshot, at)}.forEach`;
  const { param } = reference.forEach;
  const given = snapshot.params.findIndex(({ name }) => name === param);
  if (given !== -1) {
    const message = `is "${param}", which receives the item of ${path}, so an execution cannot set it; remove it`;
    return [error(`execution.spec.params[${given}].name`, 'ReservedParameter', message)];
  }
  if (!isUnexpanded(reference)) return [];
  const found = findItems(snapshot, reference, path);
  if (found === undefined || found.kind === 'pending') return [];
  if (found.kind !== 'known') return [found.problem];
  const message = `has ${found.items.length} items, which add ${countActions(snapshot, reference, found.items)} actions, but the limit for a whole run is ${MAX_ACTIONS}: shorten the list, or split the plan`;
  return [error(path, 'PlanTooLarge', message)];
}

const isUnexpanded = ({ forEach, copy }: SnapshotReference): boolean =>
  forEach !== undefined && copy === undefined;

const findItems = (
  snapshot: Snapshot,
  reference: SnapshotReference,
  path: string,
): ForEachItems | undefined =>
  reference.forEach && resolveForEachItems(reference.forEach, parameterLevelsOf(snapshot, reference), path);

const countActions = (snapshot: Snapshot, reference: SnapshotReference, items: readonly unknown[]): number =>
  items.length * (workflowSpecOf(snapshot, reference)?.actions.length ?? 1);
