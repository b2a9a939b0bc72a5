/** Keeps an undo from claiming what it cannot reach from this cluster (S10.7). */
import {
  IN_OTHER_CLUSTER,
  leftInOtherClusters,
  writesToOwnCluster,
} from '../../../api/plan/undo/other-cluster.js';
import type { Attempt, AttemptResult } from './handler.js';

/** @param here what the undo has found or done in this cluster */
export const inOtherCluster = (cluster: string, here: string | undefined): AttemptResult => ({
  kind: 'skipped',
  reason: IN_OTHER_CLUSTER,
  message: `not undone in cluster ${cluster}, where it ran; revert again after moving back${here ? `; in this cluster: ${here}` : ''}`,
});

/** Calls the handler, unless a rollback would change this cluster's pod or object instead of the one that its action changed. */
export async function runInThisCluster(
  attempt: Attempt,
  run: (attempt: Attempt) => Promise<AttemptResult>,
): Promise<AttemptResult> {
  const { task, action, custom } = attempt;
  if (task.forward?.ranIn === undefined) return withOtherClusters(await run(attempt), attempt);
  const { ranIn, ...forward } = task.forward;
  // Without a journal, a restored cluster replaces the old one.
  if (task.run.journal === undefined)
    return runInThisCluster({ ...attempt, task: { ...task, forward } }, run);
  // The work of a Job and the applications of a placement do not depend on the cluster that Drover runs in.
  const isPortable =
    action.placement !== undefined || (action.type === 'Job' && forward.outputs?.jobRef !== undefined);
  return custom === true && !isPortable && writesToOwnCluster(action)
    ? inOtherCluster(ranIn, 'its rollback was not run')
    : withOtherClusters(await run(attempt), attempt);
}

/** Corrects the result of an undo whose action has objects in another cluster. */
export function withOtherClusters(result: AttemptResult, { task, action, custom }: Attempt): AttemptResult {
  const { ranIn, leftIn, outputs } = task.forward ?? {};
  if (result.kind !== 'succeeded' && (result.kind !== 'skipped' || result.reason !== 'NothingToUndo'))
    return result;
  // These succeed without finding the action's effect. With a journal, the other cluster can come back.
  const isBlind =
    (custom === true || action.placement !== undefined) &&
    outputs?.jobRef === undefined &&
    task.run.journal !== undefined;
  if (ranIn !== undefined && writesToOwnCluster(action) && (isBlind || result.kind === 'skipped'))
    return inOtherCluster(ranIn, result.message);
  return leftIn === undefined ? result : { kind: 'skipped', ...leftInOtherClusters(leftIn) };
}
