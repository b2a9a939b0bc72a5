/** Derives from an execution's status what its run waits for (O3.1). */
import { pendingApprovals } from '../actions/approval-answers.js';
import type { DRPlanExecutionStatus, Intervention } from '../types.js';
import { listWaitingWorkflows } from './targets.js';

/** Returns the request that paused the run, if it is still paused. A cancel ends a pause. */
export function findActivePause({
  interventions = [],
  cancelRequest,
}: DRPlanExecutionStatus): Intervention | undefined {
  if (cancelRequest !== undefined) return undefined;
  let pause: Intervention | undefined;
  for (const entry of interventions) {
    if (entry.result !== 'Applied') continue;
    if (entry.verb === 'pause') pause ??= entry;
    if (entry.verb === 'resume') pause = undefined;
  }
  return pause;
}

/** The value of `status.waitingFor` for a running execution. */
export function deriveWaitingFor(
  status: DRPlanExecutionStatus,
): 'Failure' | 'Approval' | 'Pause' | 'Hold' | undefined {
  const { stageStatuses = [], holdUntil } = status;
  if (listWaitingWorkflows(stageStatuses).length > 0) return 'Failure';
  if (pendingApprovals(stageStatuses).length > 0) return 'Approval';
  if (findActivePause(status) !== undefined) return 'Pause';
  return holdUntil === undefined ? undefined : 'Hold';
}
