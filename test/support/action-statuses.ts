import type { DRPlanExecution } from '../../api/plan/types.js';
import { listPlacedActions } from '../../api/plan/undo/placed-actions.js';

/** Returns the statuses of a run's actions, across all its stages and workflows. */
export const actionsOf = (run: DRPlanExecution | undefined) =>
  listPlacedActions(run?.status?.stageStatuses ?? []).map(({ status }) => status);
