import type { Condition } from '../../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listRunWaits } from '../../../../api/plan/view/waits.js';

export { findConditionsNeedingAttention } from '../../../../api/plan/view/conditions.js';

/** Formats a condition on one line: `Progressing=False NoWorker: <message>`. */
export function describeCondition({ type, status, reason, message }: Condition): string {
  return `${type}=${status} ${[reason, message].filter((part) => part !== '').join(': ')}`.trim();
}

const PURPOSES: Partial<Record<string, string>> = {
  approve: 'an approver must run',
  explain: 'to see which one',
  'clean-up': 'to clean up now',
};

/** Returns the command that continues a run that is waiting for a user, if it is waiting. */
export function pauseHint(
  execution: DRPlanExecution,
  formatCommand: (command: string) => string,
): string | undefined {
  const waits = listRunWaits(execution);
  const wait = waits.find(({ kind }) => kind === 'Approval') ?? waits[0];
  if (wait === undefined) return undefined;
  const [request = 'explain', ...others] = wait.requests ?? [];
  const command = formatCommand(`${request} ${execution.metadata.name}`);
  return `${PURPOSES[request] ?? 'to continue'}: ${command}${others.length === 0 ? '' : ` (or ${others.join(', or ')})`}`;
}
