/** Builds the final status of a stage that was ended externally and could not report it. */
import { isTerminalItem } from '../../../api/core/phase.js';
import { closeStage } from '../../../api/plan/progress.js';
import { mapStageActions } from '../../../api/plan/status-actions.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import type { ActionOutcome } from '../../../workflows/plan/contract/tasks.js';
import type { SettledAction, StageUpdate } from '../../../workflows/plan/contract/updates.js';

/**
 * Closes the details that an externally ended stage last reported. An action that started but was not reported may
 * still have taken effect. An action whose result is in the history gets that result.
 */
export function closeInterruptedStage(
  known: StageStatus | undefined,
  { status: reported, begun = [], ended = [], settled = [] }: StageUpdate,
  now: string,
): StageStatus {
  const message = reported.message ?? 'the stage was ended externally';
  const at = reported.completionTime ?? now;
  const withHistory = withRecordedResults(markStartedActions(known ?? reported, begun), ended, at);
  const found = withSettled(withHistory, settled, { at, message });
  const closed = closeStage(found, {
    at,
    running: { reason: 'Interrupted', message },
    pending: { reason: 'Interrupted', message },
  });
  return { ...reported, ...(closed.workflowExecutions && { workflowExecutions: closed.workflowExecutions }) };
}

function markStartedActions(stage: StageStatus, begun: NonNullable<StageUpdate['begun']>): StageStatus {
  const hasStarted = (workflow: number, action: number): boolean =>
    begun.some((at) => at.workflow === workflow && at.action === action);
  return {
    ...stage,
    ...(stage.workflowExecutions && {
      workflowExecutions: stage.workflowExecutions.map((workflow, w) => ({
        ...workflow,
        ...(workflow.phase === 'Pending' && begun.some((at) => at.workflow === w) && { phase: 'Running' }),
        actionStatuses: workflow.actionStatuses?.map((action, a) =>
          action.phase === 'Pending' && hasStarted(w, a) ? { ...action, phase: 'Running' as const } : action,
        ),
      })),
    }),
  };
}

/** Adds the action results that the stage received but could no longer report. */
const withRecordedResults = (stage: StageStatus, ended: readonly SettledAction[], at: string): StageStatus =>
  withOutcomes(stage, ended, (action, outcome) => closeAction(action, outcome, at));

/**
 * Adds the outcomes that were settled after the stage had ended. A failure means that the action's own result was never
 * observed.
 */
const withSettled = (
  stage: StageStatus,
  settled: readonly SettledAction[],
  { at, message }: { at: string; message: string },
): StageStatus =>
  withOutcomes(stage, settled, (action, outcome) => {
    const closed = closeAction(action, outcome, at);
    return outcome.phase === 'Failed'
      ? { ...closed, reason: 'Interrupted', message: `${message}; ${outcome.message}` }
      : closed;
  });

/** An action that has already reported its result keeps it. */
function withOutcomes(
  stage: StageStatus,
  found: readonly SettledAction[],
  end: (action: ActionStatus, outcome: ActionOutcome) => ActionStatus,
): StageStatus {
  if (found.length === 0) return stage;
  const outcomes = new Map(found.map(({ workflow, action, outcome }) => [`${workflow}/${action}`, outcome]));
  return mapStageActions(stage, (action, at) => {
    const outcome = outcomes.get(`${at.workflow}/${at.action}`);
    return outcome === undefined || isTerminalItem(action.phase) ? action : end(action, outcome);
  });
}

function closeAction(action: ActionStatus, outcome: ActionOutcome, at: string): ActionStatus {
  const { phase, round } = outcome;
  const end = {
    phase,
    round,
    completionTime: at,
    ...('outputs' in outcome && { outputs: outcome.outputs }),
  };
  switch (outcome.phase) {
    case 'Succeeded':
      return {
        ...action,
        ...end,
        effect: 'Done',
        unobserved: undefined,
        ...(outcome.message !== undefined && { message: outcome.message }),
      };
    case 'Skipped':
      return { ...action, ...end, reason: outcome.reason, message: outcome.message };
    case 'Failed':
      return {
        ...action,
        ...end,
        reason: outcome.reason,
        message: outcome.message,
        // An earlier round may have had an effect even if this one had none.
        effect: action.effect === undefined || action.effect === 'None' ? outcome.effect : action.effect,
      };
  }
}
