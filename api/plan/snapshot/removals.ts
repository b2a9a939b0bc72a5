/**
 * Without a mode, every comparison with `mode` is true, also that of an action which removes what the plan installs.
 * The snapshot records such actions, so that a continuation skips the same ones and earlier runs are unaffected (S17.10).
 */
import { hookOf, hookRunsInMode } from '../order/hooks.js';
import type { Mode } from '../order/hooks.js';
import { mergeParameters } from '../template/parameters.js';
import type { ParameterLevels } from '../template/parameters.js';
import { collectWhenReferences, listUntypedParameters, pickUsedParameters } from '../template/references.js';
import { evaluateWhen, readsMode } from '../when/when.js';
import { hasNoItems, parameterLevelsOf, workflowSpecOf } from './references.js';
import type { Snapshot, SnapshotReference, SnapshotStage } from './snapshot-types.js';

/** Whether a condition is false in a mode, whatever earlier steps return. */
type IsFalse = (when: string | undefined, levels: ParameterLevels, mode: Mode | undefined) => boolean;

const dependsOnMode = (when: string | undefined): boolean =>
  when !== undefined && /mode|operation/.test(when) && readsMode(when);

export function markRemovals(snapshot: Snapshot): Snapshot {
  const { plan, mode, workflows } = snapshot;
  const steps = [...plan.spec.stages, ...Object.values(workflows).flatMap(({ spec }) => spec.actions)];
  if (mode !== undefined || !steps.some(({ when }) => dependsOnMode(when))) return snapshot;
  const isFalse = createEvaluator(snapshot.runMode);
  const stages = plan.spec.stages.map((stage) => ({
    ...stage,
    workflows: stage.workflows.map((reference) => {
      const removals = hasNoItems(reference) ? [] : listRemovals(snapshot, stage, reference, isFalse);
      return removals.length === 0 ? reference : { ...reference, removals };
    }),
  }));
  return { ...snapshot, plan: { ...plan, spec: { ...plan.spec, stages } } };
}

function listRemovals(
  snapshot: Snapshot,
  stage: SnapshotStage,
  reference: SnapshotReference,
  isFalse: IsFalse,
): string[] {
  const levels = parameterLevelsOf(snapshot, reference);
  const ofStage = { workflow: [], plan: levels.plan ?? [], execution: snapshot.params };
  return (workflowSpecOf(snapshot, reference)?.actions ?? []).flatMap((action) => {
    const hook = hookOf(action);
    if (hook !== undefined && !hookRunsInMode(hook, undefined)) return [];
    if (!dependsOnMode(stage.when) && !dependsOnMode(action.when)) return [];
    const mayRun = (mode?: Mode): boolean =>
      !isFalse(stage.when, ofStage, mode) && !isFalse(action.when, levels, mode);
    const isRemoval =
      !mayRun('Install') && !mayRun('Upgrade') && mayRun() && (mayRun('Delete') || mayRun('Rollback'));
    return isRemoval ? [action.name] : [];
  });
}

/** Remembers its results, because the copies of a `forEach` repeat their conditions. */
function createEvaluator(runMode: string): IsFalse {
  const results = new Map<string, boolean>();
  return (when, levels, mode) => {
    if (when === undefined) return false;
    const mentions = [collectWhenReferences(when, '')];
    const merged = mergeParameters(levels, { at: 'plan' });
    const scope = {
      params: pickUsedParameters(mentions, merged.values),
      untyped: listUntypedParameters(mentions, merged),
      ...(mode !== undefined && { mode }),
    };
    const key = JSON.stringify([when, scope]);
    if (!results.has(key)) {
      // CEL ignores the error of an unknown output or phase if the other operand decides.
      const result = evaluateWhen(when, { ...scope, runMode, operation: 'Execute', outputs: {}, phases: {} });
      results.set(key, 'value' in result && !result.value);
    }
    return results.get(key) === true;
  };
}
