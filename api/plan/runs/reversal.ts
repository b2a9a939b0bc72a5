/** When a run of another plan is the way back from a plan's runs (S5.66). */
import { findOwningApplication } from '../application/moves.js';
import type { DRPlan, DRPlanExecution } from '../types.js';

/** Whether a run's effects no longer count as its own, after a revert or a failback. */
export const isRevertedOrReversed = ({ status }: Pick<DRPlanExecution, 'status'>): boolean =>
  (status?.revertedBy ?? status?.reversedBy) !== undefined;

/**
 * During or after a failed failback, the application may run on neither site, so no guard may delay a new failover.
 * For the plan of a DRApplication, its sites decide instead (O13.6).
 */
export const needsRerun = (plan: DRPlan, runMode: string | undefined): boolean =>
  plan.status?.phase === 'Executed' &&
  findOwningApplication(plan) === undefined &&
  (runMode !== 'Emergency' || plan.status.reversalBegunBy === undefined);
