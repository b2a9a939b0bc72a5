/** Formats the planned changes and the phase of a run for display. */
import { formatPlanCounts } from '../../../api/terraform/plan-facts.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { oneLine } from '../core/render/text.js';

/** The number of digest digits to show, which is the minimum that an approval requires. */
export const SHORT_DIGEST_LENGTH = 12;

type Status = NonNullable<TerraformRun['status']>;

/** For example `2 to create, 1 to change, 0 to destroy`. Undefined until there is a plan. */
export function formatChangeCounts(status: Status | undefined): string | undefined {
  const { changesAdd, changesChange, changesDestroy } = status ?? {};
  if (changesAdd === undefined && changesChange === undefined && changesDestroy === undefined)
    return undefined;
  return formatPlanCounts(status ?? {});
}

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

/** For example `plan_and_apply` or `plan_and_apply (destroy)`. */
export function formatTfRunType({ spec }: Pick<TerraformRun, 'spec'>): string {
  const { type = 'plan_and_apply', isDestroy, reconcile, refreshOnly } = spec;
  return [
    type === 'plan' ? 'plan_only' : type,
    ...(isDestroy === true ? ['(destroy)'] : []),
    ...(reconcile === true ? ['(reconcile)'] : []),
    ...(refreshOnly === true ? ['(refresh only)'] : []),
  ].join(' ');
}

export const hasTfRunEnded = ({ status }: Pick<TerraformRun, 'status'>): boolean =>
  isTerminalRunPhase(status?.phase);

export const findTfCondition = (
  {
    status,
  }: { status?: { conditions?: { type: string; status: string; reason: string; message: string }[] } },
  type: string,
): { type: string; status: string; reason: string; message: string } | undefined =>
  status?.conditions?.find((each) => each.type === type);
