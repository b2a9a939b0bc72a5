import { GROUP } from '../../core/group.js';
import type { Condition } from '../../core/schema.js';
import type { ReadinessCheck } from '../schema/readiness.js';
import type { DRPlan } from '../types.js';

/** The condition that summarizes a plan's readiness checks (O5.3). */
export const RECOVERY_READY = 'RecoveryReady';

/** On a plan: every new value requests an evaluation (O5.4). The bridge copies it from a preview to its plan. */
export const CHECK_READINESS_ANNOTATION = `${GROUP}/check-readiness`;

export const findRecoveryReady = ({ status }: Pick<DRPlan, 'status'>): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === RECOVERY_READY);

/** Taking over fields is what a failover is for, so that warning does not show in `RecoveryReady`. */
export const isRoutineFinding = ({ reason }: { reason: string }): boolean => reason === 'TakesOver';

export const EMERGENCY_READY = 'EmergencyReady';
export const WORKLOADS_COVERED = 'WorkloadsCovered';

/** Status keeps its order for the programs that read it, whereas a person on call needs this answer first. */
export const withEmergencyFirst = (checks: readonly ReadinessCheck[] = []): ReadinessCheck[] =>
  checks.toSorted((a, b) => Number(b.name === EMERGENCY_READY) - Number(a.name === EMERGENCY_READY));

/** The checks of an Executed plan date from before its run. */
export const findEmergencyCheck = ({ status }: Pick<DRPlan, 'status'>): ReadinessCheck | undefined =>
  ['PlanExecuted', 'Stale'].includes(findRecoveryReady({ status })?.reason ?? '')
    ? undefined
    : status?.readiness?.checks?.find(({ name }) => name === EMERGENCY_READY);
