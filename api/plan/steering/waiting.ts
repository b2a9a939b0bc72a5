/** Derives from an execution's status what its run waits for (O3.1). */
import { pendingApprovals } from '../actions/approval-answers.js';
import type { DRPlanExecutionStatus, Intervention, StageStatus } from '../types.js';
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

/** The Plan actions whose executions need a user. */
export const listNestedWaits = (
  stages: readonly StageStatus[],
): { step: string; since: string | undefined; subjects: string[]; message: string }[] =>
  stages.flatMap(({ workflowExecutions = [] }, stage) =>
    workflowExecutions.flatMap(({ actionStatuses = [] }, workflow) =>
      actionStatuses.flatMap(({ phase, outputs }, action) => {
        const ref = outputs?.planExecutionRef;
        if (phase !== 'Running' || ref?.waitingFor === undefined) return [];
        const message = `nested execution "${ref.name}" needs a user (${ref.waitingFor}); see: drover explain ${ref.name}`;
        return [
          { step: `${stage}/${workflow}/${action}`, since: ref.waitingSince, subjects: [ref.name], message },
        ];
      }),
    ),
  );

/** The value of `status.waitingFor` for a running execution. */
export function deriveWaitingFor(
  status: DRPlanExecutionStatus,
): 'Failure' | 'Approval' | 'Pause' | 'Hold' | 'Nested' | undefined {
  const { stageStatuses = [], holdUntil } = status;
  if (listWaitingWorkflows(stageStatuses).length > 0) return 'Failure';
  if (pendingApprovals(stageStatuses).length > 0) return 'Approval';
  if (findActivePause(status) !== undefined) return 'Pause';
  if (listNestedWaits(stageStatuses).length > 0) return 'Nested';
  return holdUntil === undefined ? undefined : 'Hold';
}
