/** Decides whether an execution may take its plan from the run that holds it (O2.7). */
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { findHistoryEntry } from '../lock/history.js';
import type { DrDeps } from '../types.js';
import { findWaitingRoot, listSuperseded } from './family.js';

/** Two users who preempt within this time are taken not to know of each other. */
const AT_ONCE_MS = 10_000;

export type PreemptionDecision =
  | { kind: 'notRequested' }
  | { kind: 'refused'; refusal: PlanRefusal }
  /** The holder's run may not exist yet, so it could miss the signal. */
  | { kind: 'holderIsStarting' }
  | { kind: 'allowed' };

/** When a user last asked for the run. Undefined during admission. */
export const requestedAt = ({ metadata, status }: DRPlanExecution): number | undefined =>
  Date.parse(status?.approval?.decisionTime ?? metadata.creationTimestamp ?? '') || undefined;

export function decidePreemption(
  { caches, kube, temporal }: Pick<DrDeps, 'caches' | 'kube' | 'temporal'>,
  execution: DRPlanExecution,
  { metadata, status }: DRPlan,
): PreemptionDecision {
  const { name, uid } = status?.currentExecution ?? {};
  if (name === undefined || (uid !== undefined && uid === execution.metadata.uid))
    return { kind: 'notRequested' };
  const cached = caches.executions.get(metadata.namespace, name);
  const holder = cached?.metadata.uid === uid ? cached : undefined;
  const isCovered = execution.spec.preempt !== true && listSuperseded(caches, execution).includes(uid ?? '');
  if (execution.spec.preempt !== true && !isCovered) return { kind: 'notRequested' };

  const refuse = (why: string): PreemptionDecision => ({
    kind: 'refused',
    refusal: {
      reason: 'PreemptionRefused',
      message: `plan "${metadata.name}" cannot be taken from execution "${name}": ${why}`,
    },
  });
  const entry = findHistoryEntry(status?.executionHistory, uid ?? '');
  if (entry === undefined)
    return refuse('another controller started it, so it cannot be stopped; wait until it is ended');
  if (isInOtherTemporal(entry.temporal, temporal))
    return refuse(
      `its run is in another Temporal, so it cannot be stopped; if that is lost, run "drover cancel ${name} --temporal-lost"`,
    );
  const outer = isCovered ? undefined : holder && findWaitingRoot(caches.graph, holder);
  if (outer !== undefined)
    return refuse(
      `it is part of execution "${outer.metadata.name}", which would then fail and may roll back; preempt plan "${outer.spec.planRef}" instead, or first run "drover cancel ${outer.metadata.name} --force"`,
    );
  const requested = requestedAt(execution) ?? kube.now();
  const hasPreempted =
    holder?.spec.preempt === true ||
    status?.executionHistory?.some((one) => one.preemptedBy?.uid === uid) === true;
  if (!isCovered && hasPreempted && requested - Date.parse(entry.startTime ?? '') < AT_ONCE_MS)
    return refuse(
      `that is itself a preemption, from ${entry.startTime ?? ''}; follow it, or to replace it too, try again ${AT_ONCE_MS / 1000}s after that time`,
    );
  return holder !== undefined &&
    holder.status?.completionTime === undefined &&
    holder.status?.temporal === undefined
    ? { kind: 'holderIsStarting' }
    : { kind: 'allowed' };
}
