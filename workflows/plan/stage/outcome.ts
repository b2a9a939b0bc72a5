/** Derives a stage's status from the statuses of its workflows. */
import { formatElapsed, workflowLabel } from '../../../api/plan/progress.js';
import { isIntentionalSkip } from '../../../api/plan/reasons/properties.js';
import type { StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { now } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { failedOnItsOwn } from '../action/outcome.js';

/** The cause for items that are skipped because the run was cancelled. */
export const RUN_CANCELLED: Cause = {
  reason: 'Cancelled',
  message: 'the run was cancelled before it began',
};

/** Sets a stage's terminal phase after all its workflows have ended. */
export function closeStage(status: StageStatus, cancelled: boolean): void {
  const workflows = status.workflowExecutions ?? [];
  const failed = workflows.find(failedOnItsOwn);
  const incomplete = workflows.find((workflow) => isIncomplete(workflow));
  status.completionTime = now();
  status.duration = formatElapsed(status.startTime ?? status.completionTime, status.completionTime);
  if (failed !== undefined) {
    status.phase = 'Failed';
    status.reason = 'WorkflowFailed';
    status.message = `workflow "${workflowLabel(failed)}" failed: ${failed.message ?? failed.reason ?? ''}`;
  } else if (incomplete !== undefined && cancelled) {
    status.phase = 'Failed';
    status.reason = 'Cancelled';
    status.message = 'the run was cancelled while the stage ran';
  } else if (workflows.length > 0 && workflows.every((workflow) => workflow.phase === 'Skipped')) {
    status.phase = 'Skipped';
    status.reason = workflows[0]?.reason;
    status.message = 'every workflow was skipped';
  } else {
    status.phase = 'Succeeded';
  }
}

const isIncomplete = (workflow: WorkflowExecutionStatus): boolean =>
  workflow.reason === 'Cancelled' || (workflow.phase === 'Skipped' && !isIntentionalSkip(workflow.reason));

/** Whether a cancel interrupted anything. A cancel that arrives after the last action has no effect. */
export const wasStageInterrupted = (status: StageStatus): boolean =>
  status.reason === 'Cancelled' ||
  (status.workflowExecutions ?? []).some(
    (workflow) =>
      isIncomplete(workflow) ||
      (workflow.actionStatuses ?? []).some((action) => action.reason === 'Cancelled'),
  );
