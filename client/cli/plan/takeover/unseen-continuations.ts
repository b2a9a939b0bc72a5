/** A journal with gaps can lack a continuation, a retry or a revert that has run. What it took up is then in doubt (S10.6). */
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { readNesting } from '../../../../api/plan/order/nesting.js';
import {
  earlierExecutionOf,
  hasStarted,
  lastPartOf,
  parentNameOf,
} from '../../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import {
  applyUnseenContinuation,
  applyUnseenRevert,
} from '../../../../crd-bridge/plan/journal/recovery/interrupted-run.js';
import { objectRecordId } from '../../../../runtime/journal/names.js';

/**
 * Marks, in place, the executions that an interrupted one may have taken up without a record.
 *
 * @param executions by record ID, with the links of the continuations that have started
 * @param interrupted their status has the doubt about a continuation already
 */
export function markUnseenContinuations(
  executions: ReadonlyMap<string, DRPlanExecution>,
  interrupted: ReadonlySet<DRPlanExecution>,
  run: DRPlanExecution,
  now: string,
): void {
  const { metadata, spec } = run;
  if (spec.runMode === 'Preview') return;
  const find = (name = ''): DRPlanExecution | undefined =>
    executions.get(objectRecordId({ ...metadata, name }));
  const findStarted = ({ name }: { name: string }): DRPlanExecution | undefined => {
    const found = find(name);
    return found !== undefined && hasStarted(found) ? found : undefined;
  };
  const listNested = (parent: DRPlanExecution | undefined): DRPlanExecution[] =>
    listNewestNested(parent, [...executions.values()]).map((one) => lastPartOf(one, findStarted));
  // Only the last part of a chain can be continued.
  const withNested = (one: DRPlanExecution | undefined): DRPlanExecution[] =>
    one === undefined || lastPartOf(one, findStarted) !== one
      ? []
      : [one, ...listNested(one).flatMap(withNested)];
  const earlier = findStartedPart(find, earlierExecutionOf(spec));
  // A run that has started has recorded that in the earlier one.
  if (spec.operationType === 'Revert') {
    if (earlier?.status !== undefined && !hasStarted(run))
      earlier.status = applyUnseenRevert(earlier.status, run, now);
    return;
  }
  for (const one of (hasStarted(run) ? [earlier, run].flatMap(listNested) : [earlier]).flatMap(withNested))
    if (one.status !== undefined && one.status.phase !== 'Succeeded' && !interrupted.has(one))
      one.status = applyUnseenContinuation(one.status, metadata.name);
}

/** What a continuation without a start may have done is recorded in its predecessor. */
function findStartedPart(
  find: (name: string) => DRPlanExecution | undefined,
  name: string | undefined,
): DRPlanExecution | undefined {
  // Users choose these references, so they can form a cycle.
  const names = new Set(name === undefined ? [] : [name]);
  for (const next of names) {
    const found = find(next);
    if (found === undefined || hasStarted(found)) return found;
    if (found.spec.continueExecutionRef !== undefined) names.add(found.spec.continueExecutionRef);
  }
  return undefined;
}

/** The last execution of each action that has not succeeded. The status of an interrupted action may lack the reference. */
function listNewestNested(
  parent: DRPlanExecution | undefined,
  executions: readonly DRPlanExecution[],
): DRPlanExecution[] {
  if (parent === undefined) return [];
  const { metadata, status: { continues, stageStatuses = [] } = {} } = parent;
  const parts = [metadata, ...(continues?.parts ?? [])].map(({ name }) => name);
  const nested = executions
    .filter((one) => one.metadata.namespace === metadata.namespace && parts.includes(parentNameOf(one) ?? ''))
    .filter((one) => one.spec.operationType === 'Execute' && hasStarted(one))
    .sort((a, b) => Date.parse(b.status?.startTime ?? '') - Date.parse(a.status?.startTime ?? ''));
  return listPlacedActions(stageStatuses)
    .filter(({ status }) => status.phase !== 'Succeeded')
    .flatMap(
      ({ position }) =>
        nested.find(
          (one) => readNesting(one.metadata.annotations?.[ANNOTATIONS.nestedIn])?.at === position,
        ) ?? [],
    );
}
