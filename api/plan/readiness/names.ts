import { GROUP } from '../../core/group.js';
import type { Condition } from '../../core/schema.js';
import type { ReadinessCheck } from '../schema/readiness.js';
import type { DRPlan, DRPlanSpec } from '../types.js';

/** The condition that summarizes a plan's readiness checks (O5.3). */
export const RECOVERY_READY = 'RecoveryReady';

/** On a plan: every new value requests an evaluation (O5.4). The bridge copies it from a preview to its plan. */
export const CHECK_READINESS_ANNOTATION = `${GROUP}/check-readiness`;

export const findRecoveryReady = ({ status }: Pick<DRPlan, 'status'>): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === RECOVERY_READY);

/** Whether a Planned run is refused for what its check finds (O5.20). */
export const isGated = ({ readiness }: Pick<DRPlanSpec, 'readiness'>): boolean => readiness?.gate !== false;

/** Whether the plan is checked regularly. `gate: false` alone only switches off the check before a run (O5.1). */
export const hasReadinessChecks = ({ readiness }: Pick<DRPlanSpec, 'readiness'>): boolean =>
  readiness !== undefined && (readiness.gate !== false || Object.keys(readiness).length > 1);

/** Taking over fields is what a failover is for, so that warning does not show in `RecoveryReady`. */
export const isRoutineFinding = ({ reason }: { reason: string }): boolean => reason === 'TakesOver';

export const EMERGENCY_READY = 'EmergencyReady';
export const DATA_WITHIN_RPO = 'DataWithinRPO';
export const WORKLOADS_COVERED = 'WorkloadsCovered';

/** Status keeps its order for the programs that read it, whereas a person on call needs this answer first. */
export const withEmergencyFirst = (checks: readonly ReadinessCheck[] = []): ReadinessCheck[] =>
  checks.toSorted((a, b) => Number(b.name === EMERGENCY_READY) - Number(a.name === EMERGENCY_READY));

/** The checks of an Executed plan date from before its run. */
export const findEmergencyCheck = ({ status }: Pick<DRPlan, 'status'>): ReadinessCheck | undefined =>
  ['PlanExecuted', 'Stale'].includes(findRecoveryReady({ status })?.reason ?? '')
    ? undefined
    : status?.readiness?.checks?.find(({ name }) => name === EMERGENCY_READY);
