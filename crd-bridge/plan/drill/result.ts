/** The result of a fenced drill in the status of its execution (O4.7, O4.8). */
import { countDrillCoverage } from '../../../api/plan/drill/fenced.js';
import type { DrillRecord, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import type { CleanUpResult } from '../../../workflows/plan/contract-updates.js';
import { findCondition, setCondition } from '../../core/conditions.js';

const CLEANED_UP = 'CleanedUp';

/** Only a fenced drill has a coverage, and it has one from its start. */
export const isFencedDrill = (status: DRPlanExecutionStatus | undefined): boolean =>
  status?.drillCoverage !== undefined;

/** Whether a finished drill has left changes that no revert has undone. */
export const hasDrillLeftovers = (status: DRPlanExecutionStatus | undefined): boolean =>
  findCondition(status?.conditions, CLEANED_UP)?.status === 'False' && status?.revertedBy === undefined;

/**
 * Adds the coverage and the `CleanedUp` condition to the terminal status of a fenced drill.
 *
 * @param reported undefined if the run did not reach the end of its clean-up
 */
export function withDrillResult(
  status: DRPlanExecutionStatus,
  reported: CleanUpResult | undefined,
): DRPlanExecutionStatus {
  if (!isFencedDrill(status)) return status;
  const { stageStatuses = [], undone, observedGeneration, completionTime = '' } = status;
  const result: CleanUpResult =
    reported ??
    (hasEffects(stageStatuses, undone)
      ? {
          reason: 'DrillLeftovers',
          message: 'the run ended before its clean-up; revert this execution to clean up',
        }
      : { reason: 'Undone', message: 'the drill changed nothing' });
  const condition = {
    type: CLEANED_UP,
    status: result.reason === 'DrillLeftovers' ? ('False' as const) : ('True' as const),
    ...result,
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return {
    ...status,
    drillCoverage: countDrillCoverage(stageStatuses),
    conditions: setCondition(status.conditions, condition, completionTime),
  };
}

/** The fields that a finished drill adds to its row in the plan's history. Empty for other executions. */
export const drillRecordOf = (
  status: DRPlanExecutionStatus | undefined,
): Pick<DrillRecord, 'cleanedUp' | 'coverage'> =>
  status?.drillCoverage === undefined
    ? {}
    : { cleanedUp: !hasDrillLeftovers(status), coverage: status.drillCoverage };
