/** When a run of another plan is the way back from a plan's runs (S5.66). */
import type { DRPlanExecution, DRPlanStatus } from '../types.js';

/** Whether a run's effects no longer count as its own, after a revert or a failback. */
export const isRevertedOrReversed = ({ status }: Pick<DRPlanExecution, 'status'>): boolean =>
  (status?.revertedBy ?? status?.reversedBy) !== undefined;

/** During or after a failed failback, the application may run on neither site, so no guard may delay a new failover. */
export const needsRerun = (plan: DRPlanStatus | undefined, runMode: string | undefined): boolean =>
  plan?.phase === 'Executed' && (runMode !== 'Emergency' || plan.reversalBegunBy === undefined);
