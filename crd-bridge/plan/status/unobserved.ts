import { isTerminalItem } from '../../../api/core/phase.js';
import { isIntentionalSkip } from '../../../api/plan/progress.js';
import { BLOCKED_BY_FAILURE } from '../../../api/plan/steering/targets.js';
import type { ActionStatus, ClusterActionStatus, StageStatus } from '../../../api/plan/types.js';
import { mayHaveEffect } from '../../../api/plan/undo/effects.js';

/** With these reasons, the run may have gone on after the status that is known here. */
export const hasUnknownEnd = (reason: string): boolean =>
  ['JournalGap', 'RestoredCopy', 'RunLost', 'TakenOver'].includes(reason);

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

function markAction(action: ActionStatus): ActionStatus {
  const { phase, reason, effect = 'None' } = action;
  const mayStart = phase === 'Pending' || phase === 'Failed' || BLOCKED_BY_FAILURE.has(reason);
  if (!mayStart || effect !== 'None') return action;
  const marked = { ...action, effect: 'Unknown', unobserved: true } as const;
  return phase === 'Failed'
    ? marked
    : {
        ...marked,
        phase: 'Skipped',
        reason: 'MayHaveRun',
        message: 'it may have run after the last status that is known here',
      };
}
