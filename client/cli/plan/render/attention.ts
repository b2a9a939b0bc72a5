import { pendingApprovals } from '../../../../api/plan/actions/approval-answers.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { Condition } from '../../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';

/** Conditions that are healthy when True. Any other condition needs attention when True. */
const GOOD_WHEN_TRUE = new Set([
  'Approved',
  'Succeeded',
  'Finished',
  'Progressing',
  'FullyReverted',
  'RolledBack',
  'Ready',
  'ObjectiveMet',
  'RecoveryReady',
]);
/** Conditions whose False status only repeats the phase. */
const IMPLIED_BY_PHASE = new Set(['Succeeded', 'Finished', 'Ready']);

/**
 * Returns the conditions that need the user's attention, such as Progressing=False (no worker) or FullyReverted=False.
 * Progressing is ignored for a finished run.
 */
export function findConditionsNeedingAttention(
  conditions: readonly Condition[],
  ended: boolean,
): Condition[] {
  return conditions.filter(({ type, status }) => {
    if (IMPLIED_BY_PHASE.has(type)) return false;
    if (type === 'Progressing' && ended) return false;
    return GOOD_WHEN_TRUE.has(type) ? status === 'False' : status === 'True';
  });
}

/** Formats a condition on one line: `Progressing=False NoWorker: <message>`. */
export function describeCondition({ type, status, reason, message }: Condition): string {
  return `${type}=${status} ${[reason, message].filter((part) => part !== '').join(': ')}`.trim();
}

/**
 * Returns the command that continues a run that is waiting for a user (onFailure: Pause, Approval), if it is waiting.
 */
export function pauseHint(
  execution: DRPlanExecution,
  formatCommand: (command: string) => string,
): string | undefined {
  if (isTerminalExecution(execution.status?.phase)) return undefined;
  const isPaused = execution.status?.conditions?.some(
    ({ type, status, reason }) => type === 'Progressing' && status === 'False' && reason === 'Paused',
  );
  if (
    execution.status?.waitingFor === 'Proposal' ||
    pendingApprovals(execution.status?.stageStatuses ?? []).length > 0
  ) {
    return `to approve: ${formatCommand(`approve ${execution.metadata.name}`)} (or reject)`;
  }
  return isPaused === true
    ? `to continue: ${formatCommand(`retry ${execution.metadata.name}`)} (or skip, or abort)`
    : undefined;
}
