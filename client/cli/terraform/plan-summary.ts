/** Formats the planned changes and the phase of a run for display. */
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { oneLine } from '../core/render/text.js';
import { formatChangeCounts, SHORT_DIGEST_LENGTH } from '../../../api/terraform/run-summary.js';

type Status = NonNullable<TerraformRun['status']>;

/** The change counts plus the digest that an approval refers to. */
export function formatPlanSummary(status: Status | undefined): string | undefined {
  const changes = formatChangeCounts(status);
  if (changes === undefined || status?.planDigest === undefined) return changes;
  return `${changes}; digest ${status.planDigest.slice(0, SHORT_DIGEST_LENGTH)}`;
}

/** For example `running, planning`, or the final phase and its reason. */
export function formatTfRunPhase({ status }: Pick<TerraformRun, 'status'>): string {
  const { phase = 'pending', stage, reason } = status ?? {};
  const where = stage === undefined || stage === phase || stage === 'completed' ? [] : [stage];
  return [phase, ...where, ...(reason === undefined ? [] : [oneLine(reason)])].join(', ');
}

export const hasTfRunEnded = ({ status }: Pick<TerraformRun, 'status'>): boolean =>
  isTerminalRunPhase(status?.phase);
