/** Finds the actions whose objects are in a cluster that Drover has left (S10.7). */
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, StageStatus } from '../../../api/plan/types.js';
import { mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { writesToOwnCluster } from '../../../api/plan/undo/other-cluster.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { expandStages } from './size-guard.js';

export const clusterOfRun = ({ status }: DRPlanExecution): string | undefined =>
  status?.temporal?.workflowId?.split('/')[1];

/** The ID of the cluster in which an execution ran, unless it is this one. */
export function findOtherCluster(execution: DRPlanExecution, here: string | undefined): string | undefined {
  const cluster = clusterOfRun(execution);
  return here === undefined || cluster === here ? undefined : cluster;
}

/** Returns the execution's stages, with `ranIn` on exactly those actions whose objects are not in cluster `here`. */
export function locateEffects(
  execution: DRPlanExecution,
  snapshot: Snapshot,
  here: string | undefined,
): StageStatus[] {
  const other = findOtherCluster(execution, here);
  if (other === undefined) return expandStages(execution);
  const stages = structuredClone(expandStages(execution));
  for (const { position, status } of listPlacedActions(stages).filter((one) => mayHaveEffect(one.status))) {
    const { stage = -1, workflow = -1, action = -1 } = parsePosition(position) ?? {};
    const written = resolveBody(snapshot, { stage, workflow, action }).action;
    const isCleanedUp = status.phase === 'Succeeded' && written.hookCleanup?.onSuccess === true;
    if (status.ranIn === here) delete status.ranIn;
    // The state of a workspace stays in the cluster of its run.
    else if (
      written.terraform?.undo === 'Destroy' ||
      (writesToOwnCluster(written) && !changesNothing(written) && !isCleanedUp)
    )
      status.ranIn ??= other;
  }
  return stages;
}
