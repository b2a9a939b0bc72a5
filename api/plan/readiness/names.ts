import { GROUP } from '../../core/group.js';
import type { Condition } from '../../core/schema.js';
import type { DRPlan } from '../types.js';

/** The condition that summarizes a plan's readiness checks (O5.3). */
export const RECOVERY_READY = 'RecoveryReady';

/** On a plan: every new value requests an evaluation (O5.4). The bridge copies it from a preview to its plan. */
export const CHECK_READINESS_ANNOTATION = `${GROUP}/check-readiness`;

export const findRecoveryReady = ({ status }: Pick<DRPlan, 'status'>): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === RECOVERY_READY);

/** Taking over fields is what a failover is for, so that warning does not show in `RecoveryReady`. */
export const isRoutineFinding = ({ reason }: { reason: string }): boolean => reason === 'TakesOver';
