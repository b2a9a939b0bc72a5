import { isOpenRun } from '../../../../api/plan/runs/links.js';
import { listOwedSteps } from '../../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';

/** A site's applications have thousands of executions, so one that needs no attention is kept without its stages. */
export function toSlimRun(run: DRPlanExecution): DRPlanExecution {
  const isSettled = !isOpenRun(run) && run.status?.phase === 'Succeeded' && listOwedSteps(run).length === 0;
  const metadata = { ...run.metadata, managedFields: undefined };
  return { ...run, metadata, status: isSettled ? { ...run.status, stageStatuses: undefined } : run.status };
}
