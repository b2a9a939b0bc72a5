import { isTerminalItem } from '../../../api/core/phase.js';
import { isBlockedByFailure, isIntentionalSkip } from '../../../api/plan/reasons/properties.js';
import { mapStageActions } from '../../../api/plan/status-actions.js';
import type { ActionStatus, ClusterActionStatus, StageStatus } from '../../../api/plan/types.js';
import { mayHaveEffect } from '../../../api/plan/undo/action-effect.js';

/** Marks the actions that the run could still have started, also after a retry (S5.62). */
export const markUnobserved = (stage: StageStatus): StageStatus => ({
  ...stage,
  workflowExecutions: stage.workflowExecutions?.map((workflow) =>
    isTerminalItem(workflow.phase)
      ? workflow
      : { ...workflow, actionStatuses: workflow.actionStatuses?.map(markClusters).map(markAction) },
  ),
});

/** An undo leaves out the clusters without an effect. */
function markClusters(action: ActionStatus): ActionStatus {
  const { phase, reason, clusterStatuses = [] } = action;
  const mayStart = (part: ClusterActionStatus): boolean =>
    part.phase !== 'Running' && part.reason !== 'ClusterGone' && !mayHaveEffect(part);
  if (phase === 'Succeeded' || isIntentionalSkip(reason) || !clusterStatuses.some(mayStart)) return action;
  return {
    ...action,
    unobserved: true,
    clusterStatuses: clusterStatuses.map((part) => (mayStart(part) ? { ...part, effect: 'Unknown' } : part)),
  };
}

/** Marks the actions that a continuation of the run may have started. */
export const markContinuedUnseen = (stage: StageStatus): StageStatus =>
  mapStageActions(stage, (action) => markUnfinished(markClusters(action)));

function markUnfinished(action: ActionStatus): ActionStatus {
  // A continuation evaluates conditions again.
  const isKept = isIntentionalSkip(action.reason) && action.reason !== 'WhenFalse';
  return isKept || mayHaveEffect(action) ? action : markAsUnknown(action);
}

function markAction(action: ActionStatus): ActionStatus {
  const { phase, reason, effect = 'None' } = action;
  const mayStart = phase === 'Pending' || phase === 'Failed' || isBlockedByFailure(reason);
  return mayStart && effect === 'None' ? markAsUnknown(action) : action;
}

function markAsUnknown(action: ActionStatus): ActionStatus {
  const marked = { ...action, effect: 'Unknown', unobserved: true } as const;
  return action.phase === 'Failed'
    ? marked
    : {
        ...marked,
        phase: 'Skipped',
        reason: 'MayHaveRun',
        message: 'it may have run after the last status that is known here',
      };
}
