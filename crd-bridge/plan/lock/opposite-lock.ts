/**
 * The lock of a plan also excludes the runs of its opposite plans (S5.67). Such a run holds it through an entry in
 * `status.oppositeRuns`. The entries and `currentExecution` are in one object, so one conditional write decides between
 * two opposite runs, even if only one of the plans names the other. A run takes the locks of its own plan and of the
 * opposite ones in the order of their names, so two runs never wait for each other.
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | some of the locks | an execution that holds them and has no run | its next reconcile, which takes the others or ends it |
 * | all locks | an Emergency execution beside the run that it must stop | its next reconcile, which stops that run before the start |
 * | the end or deletion of the execution | an entry that no longer counts | the plan's reconciler, which removes it |
 */
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import type { ExecutionIdentity } from './plan-state.js';

/** An execution that holds a lock, and the plan that it runs. A lock of bcs-drplan-controller has no UID. */
export interface HolderLink {
  name: string;
  uid?: string | undefined;
  plan: string;
}

/** The holders of a plan's lock that move the other way than a run of `ownPlan`. They may have ended. */
export function listOppositeHolders({ metadata, status }: DRPlan, ownPlan: string): HolderLink[] {
  if (metadata.name === ownPlan) return status?.oppositeRuns ?? [];
  const { name, uid } = status?.currentExecution ?? {};
  return name === undefined ? [] : [{ name, uid, plan: metadata.name }];
}

export const holdsOppositeLock = (status: DRPlanStatus | undefined, { uid }: ExecutionIdentity): boolean =>
  status?.oppositeRuns?.some((entry) => entry.uid === uid) === true;

export const acquireOppositeLock = (
  status: DRPlanStatus | undefined,
  { name, uid }: ExecutionIdentity,
  plan: string,
): DRPlanStatus => ({ ...status, oppositeRuns: [...(status?.oppositeRuns ?? []), { name, uid, plan }] });

/** Whether an execution can change the real targets, so that it needs the locks of the opposite plans. */
export const excludesOppositeRuns = ({ spec }: DRPlanExecution, isFenced: boolean): boolean =>
  !isFenced && spec.runMode !== 'Preview' && !isSkipAllRevert(spec);
