/** What the revert of an attempt takes over from the newer runs that have left their undo to it (S5.65). */
import { byNewestStart, findOriginalExecutionUid, startedAt } from '../../../api/plan/runs/links.js';
import { MAX_ATTEMPTS } from '../../../api/plan/schema/attempts.js';
import { mapStageActions } from '../../../api/plan/status-actions.js';
import type { ActionStatus, DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import type { Repeat } from '../../../api/plan/undo/trace.js';
import { LEFT_TO_ATTEMPT, positionOf } from '../../../api/plan/undo/undo.js';
import { toRunChain } from '../continuation/chain.js';
import { readLiveExecution } from '../executions.js';
import { expandStages } from '../status/size-guard.js';
import { readExecutions } from './attempts.js';
import type { EffectDeps } from './load.js';

export interface LeftAction {
  run: DRPlanExecution;
  /** In the attempt. */
  position: string;
  status: ActionStatus;
}

/**
 * Newest first.
 *
 * @throws KubeError
 */
export async function listActionsLeftTo(
  { caches, kube }: EffectDeps,
  target: DRPlanExecution,
): Promise<LeftAction[]> {
  const { metadata, spec } = target;
  const newer = caches.graph
    .ofPlan(metadata.namespace, spec.planRef)
    .filter(
      (run) =>
        (run.status?.revertedBy ?? run.stub?.isTouched) !== undefined && startedAt(run) > startedAt(target),
    )
    .sort(byNewestStart)
    .slice(-MAX_ATTEMPTS);
  const places = new Map(
    listPlacedActions(target.status?.stageStatuses ?? []).map((one) => [one.path, one.position]),
  );
  const actions: LeftAction[] = [];
  for (const cached of newer) {
    // A revert that resumes another one shows the action as already undone.
    const links = [
      ...caches.graph.followersOf(metadata.namespace, cached.metadata.name).map((one) => one.metadata),
      cached.status?.revertedBy,
    ];
    const reverts = await readExecutions({ kube }, metadata.namespace, [
      ...new Set(links.flatMap((link) => link?.name ?? [])),
    ]);
    const left = new Set(
      reverts
        .flatMap(({ status }) => listPlacedActions(status?.stageStatuses ?? []))
        .filter(({ status }) => status.reason === LEFT_TO_ATTEMPT)
        .map(({ position }) => position),
    );
    const run =
      left.size === 0 ? undefined : await readLiveExecution(kube, metadata.namespace, cached.metadata.name);
    if (run === undefined) continue;
    for (const { position, path, status } of listPlacedActions(expandStages(run)))
      if (left.has(position)) actions.push({ run, position: places.get(path) ?? position, status });
  }
  return actions;
}

/** Adds to an attempt the pods of the newer runs, because its rollback must return to those too. */
export function withPodsOf(left: readonly LeftAction[], target: DRPlanExecution): DRPlanExecution {
  const { status } = target;
  const inPods = left.filter((one) => one.status.outputs?.execPods !== undefined);
  if (inPods.length === 0) return target;
  const withPods = (action: ActionStatus, position: string): ActionStatus => {
    const own = action.outputs?.execPods;
    const added = inPods.flatMap((one) => (one.position === position && one.status.outputs?.execPods) || []);
    const execPods = own && [...new Set([...own, ...added])];
    return execPods === undefined ? action : { ...action, outputs: { ...action.outputs, execPods } };
  };
  const stageStatuses = (status?.stageStatuses ?? []).map((one, stage) =>
    mapStageActions(one, (action, at) => withPods(action, positionOf({ stage, ...at }))),
  );
  return { ...target, status: { ...status, stageStatuses } };
}

/** Returns where the newer runs have recorded what they found, by position. */
export function groupRepeats(left: readonly LeftAction[]): Map<string, Repeat[]> {
  const repeats = new Map<string, Repeat[]>();
  for (const { run, position, status } of left) {
    const { outputs: { priorRef } = {}, round, ranIn, leftIn } = status;
    if (priorRef === undefined || (ranIn ?? leftIn) !== undefined) continue;
    repeats.set(position, [...(repeats.get(position) ?? []), { execution: ownerOf(run), round, priorRef }]);
  }
  return repeats;
}

function ownerOf(run: DRPlanExecution): Repeat['execution'] {
  const { metadata, status: { continues } = {} } = run;
  const own = { name: metadata.name, uid: findOriginalExecutionUid(run) ?? metadata.uid ?? '' };
  const { name, uid } = continues === undefined ? own : toRunChain(continues);
  return { name, uid };
}
