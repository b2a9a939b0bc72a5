/** What a run would change, and where it stands, in words for a person. */
import { isEnd } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { oneLine } from '../core/render/text.js';

/** Digits of a digest that are shown: as many as an approval needs. */
export const SHOWN_DIGITS = 12;

type Status = NonNullable<TerraformRun['status']>;

/** `2 to create, 1 to change, 0 to destroy`; undefined before there is a plan. */
export function changesOf(status: Status | undefined): string | undefined {
  const { changesAdd, changesChange, changesDestroy } = status ?? {};
  if (changesAdd === undefined && changesChange === undefined && changesDestroy === undefined)
    return undefined;
  return `${changesAdd ?? 0} to create, ${changesChange ?? 0} to change, ${changesDestroy ?? 0} to destroy`;
}

/** The same, with the digest that an approval names. */
export function planSummaryOf(status: Status | undefined): string | undefined {
  const changes = changesOf(status);
  if (changes === undefined || status?.planDigest === undefined) return changes;
  return `${changes}; digest ${status.planDigest.slice(0, SHOWN_DIGITS)}`;
}

/** `running, planning`, or how it ended. */
export function phaseOf({ status }: Pick<TerraformRun, 'status'>): string {
  const { phase = 'pending', stage, reason } = status ?? {};
  const where = stage === undefined || stage === phase || stage === 'completed' ? [] : [stage];
  return [phase, ...where, ...(reason === undefined ? [] : [oneLine(reason)])].join(', ');
}

/** What kind of run it is: `plan_and_apply`, `plan_and_apply that destroys all`. */
export function typeOf({ spec }: Pick<TerraformRun, 'spec'>): string {
  const { type = 'plan_and_apply', isDestroy, reconcile } = spec;
  return [
    type === 'plan' ? 'plan_only' : type,
    ...(isDestroy === true ? ['that destroys all'] : []),
    ...(reconcile === true ? ['that finds out what an apply has left'] : []),
  ].join(' ');
}

/** Whether a run has ended. */
export const hasEnded = ({ status }: Pick<TerraformRun, 'status'>): boolean => isEnd(status?.phase);

/** A condition of an object. */
export const conditionOf = (
  {
    status,
  }: { status?: { conditions?: { type: string; status: string; reason: string; message: string }[] } },
  type: string,
): { type: string; status: string; reason: string; message: string } | undefined =>
  status?.conditions?.find((each) => each.type === type);
