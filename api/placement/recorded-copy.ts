/** What a recorded plan says about the peer's copy (P29.1, P29.3). Pure. */
import { lacksWholeClaims, type CopyOrigin, type PeerCopy } from './peer-copy.js';
import type { RecordedPlan } from './recorded-plan.js';

/**
 * @param plan the running plan, or else the last one
 * @param primary the cluster whose peer is meant. A move replaces no copy until it has left its source.
 */
export function copyOriginOf(plan: RecordedPlan | undefined, primary: string): CopyOrigin | undefined {
  if (plan === undefined || plan.done === 'Dropped') return plan?.before.copyOrigin;
  const { sequence, home, target, startedAt: at } = plan;
  if (sequence === 'test') return { cause: 'test' };
  const demotedAt = plan.demotedAt ?? (plan.done && at);
  if (sequence === 'revert') return { cause: 'test', at: demotedAt };
  if (sequence === 'failoverHome' && !plan.keepsCopy) return { cause: 'failover', at: demotedAt };
  // The record of an adoption names the last action, but has moved nothing.
  if (target !== primary || home === target) return plan.before.copyOrigin;
  if (restartsSyncingCopy(plan)) return { cause: 'failover', at: demotedAt };
  if (sequence === 'failover' || sequence === 'promote') return { cause: 'failover', at };
  // The source of a relocation keeps its volumes, but VolSync restores only from a snapshot, which needs a sync.
  return { cause: plan.volSync ? 'relocation with VolSync' : 'relocation', at };
}

/** A failover from a source that a relocation has stopped may sync to that source before F8 discards its copy. */
export const restartsSyncingCopy = ({ sequence, decision }: RecordedPlan): boolean =>
  sequence === 'failover' && decision.current === null && decision.retained.length === 0;

/** The copy that a plan moves to. A reversal carries the copy of the plan that it reverses, which is its source's. */
export const targetCopyOf = (plan: RecordedPlan | undefined): PeerCopy | undefined =>
  plan?.copy?.cluster === plan?.target ? plan?.copy : undefined;

/** Whether the demotion of the plan's source would overwrite the only whole copy. */
export function leavesWholeCopy(plan: RecordedPlan): boolean {
  const kind = targetCopyOf(plan)?.kind;
  return kind === 'Incomplete' || (kind === 'Old' && plan.loss !== undefined);
}

/** Whether the plan's source has the only copy of a claim, and no user has given that up (P18.2). */
export const keepsUnprotectedClaims = (plan: RecordedPlan): boolean =>
  plan.loss === 'Pending' && lacksWholeClaims(targetCopyOf(plan));

/** Whether the plan is a failback after which neither cluster has all writes (P29.3). */
export const hasDiverged = ({ copy }: RecordedPlan): boolean =>
  copy?.kind === 'Incomplete' && copy.hasDiverged === true;
