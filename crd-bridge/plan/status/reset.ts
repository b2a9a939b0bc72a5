import { isTerminalItem } from '../../../api/core/phase.js';
import { resetStageStatus, summarizeStages } from '../../../api/plan/progress.js';
import type { DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import type { RunProgress } from '../../../workflows/plan/contract.js';

/**
 * Builds the status of an execution whose run was reset in Temporal. The status follows the new run, which resumes from
 * an earlier point and restarts its sequence numbers there. A stage that the new run does not report as finished is
 * unfinished, regardless of what the old run did.
 *
 * @param progress the progress that the new run reports
 */
export function applyRunReset(
  status: DRPlanExecutionStatus,
  runId: string,
  progress: Pick<RunProgress, 'stages'>,
): DRPlanExecutionStatus {
  if (status.temporal === undefined) return status;
  const stageStatuses = status.stageStatuses?.map((known, index): StageStatus => {
    const seen = progress.stages[index];
    if (seen !== undefined && !isTerminalItem(seen.phase) && isTerminalItem(known.phase))
      // The run of a continuation reports such a stage with what it carries over.
      return status.continues === undefined ? resetStageStatus(known) : seen;
    const { sequence: _, ...rest } = known;
    return isTerminalItem(known.phase) ? known : rest;
  });
  return {
    ...status,
    temporal: { ...status.temporal, runId },
    sequence: 0,
    ...(stageStatuses !== undefined && { stageStatuses, summary: summarizeStages(stageStatuses) }),
  };
}
