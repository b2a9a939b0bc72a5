import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { Condition } from '../../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listRunWaits, type RunWait } from '../../../../api/plan/view/waits.js';

export { findConditionsNeedingAttention } from '../../../../api/plan/view/conditions.js';

/** Formats a condition on one line: `Progressing=False NoWorker: <message>`. */
export function describeCondition({ type, status, reason, message }: Condition): string {
  return `${type}=${status} ${[reason, message].filter((part) => part !== '').join(': ')}`.trim();
}

const HINTS: Record<RunWait['kind'], readonly [purpose: string, command: string, others: string]> = {
  Proposal: ['an approver must run', 'approve', ' (or reject)'],
  Approval: ['an approver must run', 'approve', ' (or reject)'],
  Failure: ['to continue', 'retry', ' (or skip, or abort)'],
  Pause: ['to continue', 'resume', ''],
  Nested: ['to see which one', 'explain', ''],
  Hold: ['to clean up now', 'clean-up', ''],
};

/** Returns the command that continues a run that is waiting for a user, if it is waiting. */
export function pauseHint(
  execution: DRPlanExecution,
  formatCommand: (command: string) => string,
): string | undefined {
  const { metadata, status } = execution;
  if (isTerminalExecution(status?.phase)) return undefined;
  const kinds = listRunWaits(execution).map(({ kind }) => kind);
  const isPaused = status?.conditions?.some(
    ({ type, status: is, reason }) => type === 'Progressing' && is === 'False' && reason === 'Paused',
  );
  const kind = kinds.includes('Approval') ? 'Approval' : isPaused === true ? 'Failure' : kinds[0];
  if (kind === undefined) return undefined;
  const [purpose, command, others] = HINTS[kind];
  return `${purpose}: ${formatCommand(`${command} ${metadata.name}`)}${others}`;
}
