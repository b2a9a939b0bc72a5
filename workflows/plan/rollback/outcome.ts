/** Derives the status of an undone stage from the outcomes of its steps. */
import { formatElapsed, progressOf } from '../../../api/plan/progress.js';
import type { ActionStatus, StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { now, markSkipped } from '../../core/outcome.js';

/** Sets a workflow's terminal phase after its undo steps have ended. A Skipped workflow stays Skipped. */
export function closeUndoneWorkflow(workflow: WorkflowExecutionStatus): void {
  delete workflow.currentAction;
  if (workflow.phase === 'Skipped') return;
  const actions = workflow.actionStatuses ?? [];
  const stopped = actions.find(
    (action) => action.phase === 'Failed' || action.reason === 'UndoStopped' || action.reason === 'Cancelled',
  );
  workflow.progress = progressOf(actions);
  if (workflow.startTime === undefined) {
    markSkipped(workflow, { reason: stopped?.reason ?? 'UndoStopped', message: stopped?.message ?? '' });
    return;
  }
  workflow.completionTime = now();
  workflow.duration = formatElapsed(workflow.startTime, workflow.completionTime);
  workflow.phase = stopped === undefined ? 'Succeeded' : 'Failed';
  if (stopped !== undefined) {
    workflow.reason = stopped.reason === 'Cancelled' ? 'Cancelled' : 'UndoFailed';
    workflow.message = `"${stopped.name}": ${stopped.message ?? stopped.reason ?? ''}`;
  }
}

/**
 * Sets a stage's terminal phase after all its undo steps have ended.
 *
 * @param result.failed the action whose undo failed
 * @param result.isInterrupted whether a cancel prevented or interrupted a step
 */
export function closeUndoneStage(
  status: StageStatus,
  { failed, isInterrupted }: { failed: ActionStatus | undefined; isInterrupted: boolean },
): void {
  status.completionTime = now();
  status.duration = formatElapsed(status.startTime ?? status.completionTime, status.completionTime);
  if (failed !== undefined) {
    status.phase = 'Failed';
    status.reason = failed.reason === 'Cancelled' ? 'Cancelled' : 'UndoFailed';
    status.message = `undoing "${failed.name}" failed: ${failed.message ?? failed.reason ?? ''}`;
  } else if (isInterrupted) {
    status.phase = 'Failed';
    status.reason = 'Cancelled';
    status.message = 'the run was cancelled before everything was undone';
  } else {
    status.phase = 'Succeeded';
  }
}
