import { countOf } from '../../../api/core/text.js';
import { isIntentionalSkip } from '../../../api/plan/reasons/properties.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { StageStatus } from '../../../api/plan/types.js';
import type { RunConclusion } from './run-context.js';

/**
 * Determines a run's terminal phase after all its stages have ended (S4.8, S4.11, S5.22).
 *
 * @param stops whether a failure of the given stage stops the plan
 */
export function concludeRun(
  stages: readonly StageStatus[],
  cancelRequested: boolean,
  stops: (index: number) => boolean,
): RunConclusion {
  if (cancelRequested && stages.some(wasCancelled)) {
    return {
      phase: 'Cancelled',
      reason: 'Cancelled',
      message: 'cancelled; completed actions can be reverted',
    };
  }
  // Prefer reporting the stage that stopped the plan over one that was allowed to fail.
  const failed =
    stages.find((stage, index) => stage.phase === 'Failed' && stops(index)) ??
    stages.find((stage) => stage.phase === 'Failed');
  const actions = listActionStatuses(stages);
  if (failed !== undefined) {
    return {
      phase: 'Failed',
      reason: actions.some(({ reason }) => reason === DECISION_NEEDED) ? DECISION_NEEDED : 'StageFailed',
      message: `stage "${failed.name}" failed: ${failed.message ?? failed.reason ?? ''}`,
    };
  }
  const hasIntentionalSkip = [...stages, ...actions].some((item) => isIntentionalSkip(item.reason));
  if (!hasIntentionalSkip && !actions.some((action) => action.phase === 'Succeeded')) {
    return {
      phase: 'Failed',
      reason: 'NothingExecuted',
      message: 'no action was executed, and none was skipped intentionally',
    };
  }
  return {
    phase: 'Succeeded',
    reason: 'Completed',
    message: `${countOf(stages.length, 'stage')} completed`,
  };
}

/** Adds the results of the `finally` stages. They never replace an earlier failure or cancel (S12.7). */
export function concludeAfterFinally(first: RunConclusion, stages: readonly StageStatus[]): RunConclusion {
  const unfinished = stages.filter((stage) => stage.phase === 'Failed' || wasCancelled(stage));
  if (unfinished.length === 0) return first;
  const details = unfinished.map(
    (stage) =>
      `finally stage "${stage.name}" ${wasCancelled(stage) ? 'did not finish' : 'failed'}: ${stage.message ?? stage.reason ?? ''}`,
  );
  const message = [first.message, ...details].join('; ');
  if (first.phase !== 'Succeeded') return { ...first, message };
  return unfinished.every(wasCancelled)
    ? { phase: 'Cancelled', reason: 'Cancelled', message }
    : { phase: 'Failed', reason: 'FinallyFailed', message };
}

/** Whether a cancel interrupted the stage. A cancel that arrives after the last action has no effect. */
const wasCancelled = (stage: StageStatus): boolean =>
  stage.reason === 'Cancelled' ||
  (stage.workflowExecutions ?? []).some(
    (workflow) =>
      workflow.reason === 'Cancelled' ||
      (workflow.actionStatuses ?? []).some((action) => action.reason === 'Cancelled'),
  );
