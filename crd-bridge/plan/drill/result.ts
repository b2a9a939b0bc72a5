/** The result of a fenced drill in the status of its execution (O4.7, O4.8). */
import { countDrillCoverage } from '../../../api/plan/drill/fenced.js';
import type { DrillRecord, DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import type { CleanUpResult, FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import { hasDoneWork } from '../../../api/plan/objectives/recovery.js';
import { listIrreversiblePositions, listUnrevertedPositions } from '../../../api/plan/undo/report.js';
import { isIncompleteDrill } from '../../../api/plan/drill/incomplete.js';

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
  const { stageStatuses = [], observedGeneration, completionTime = '' } = status;
  const result: CleanUpResult =
    reported ??
    (hasEffects(status)
      ? {
          reason: 'DrillLeftovers',
          message: 'the run ended before its clean-up; revert this execution to clean up',
        }
      : { reason: 'Undone', message: 'the drill changed nothing' });
  const condition = {
    type: CLEANED_UP,
    status:
      result.reason === 'DrillLeftovers' || result.reason === 'LeftToParent'
        ? ('False' as const)
        : ('True' as const),
    ...result,
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return {
    ...status,
    drillCoverage: countDrillCoverage(stageStatuses),
    conditions: setCondition(status.conditions, condition, completionTime),
  };
}

export const cleanUpReasonOf = (status: DRPlanExecutionStatus | undefined): string | undefined =>
  findCondition(status?.conditions, CLEANED_UP)?.reason;

/** Whether an undo has left nothing but requests without a rollback. */
export const hasLeftOnlyRequests = (undo: readonly StageStatus[] = []): boolean =>
  undo.every(
    (stage, index) =>
      listIrreversiblePositions(index, stage).length === listUnrevertedPositions(index, stage).length,
  );

/** Records the result of the revert with which a parent has cleaned up a nested drill. */
export function withParentCleanUp(
  conditions: DRPlanExecutionStatus['conditions'],
  {
    phase,
    message,
    unreverted = [],
    completionTime,
  }: Pick<FinishUpdate, 'phase' | 'message' | 'unreverted' | 'completionTime'>,
  undo: readonly StageStatus[],
): DRPlanExecutionStatus['conditions'] {
  if (cleanUpReasonOf({ conditions }) !== 'LeftToParent') return conditions;
  const result =
    phase === 'Succeeded' && hasLeftOnlyRequests(undo)
      ? ({ status: 'True', reason: unreverted.length === 0 ? 'Undone' : 'RequestsNotUndone' } as const)
      : ({ status: 'False', reason: 'DrillLeftovers' } as const);
  return setCondition(conditions, { type: CLEANED_UP, ...result, message }, completionTime);
}

/** The fields that a finished drill adds to its row in the plan's history. Empty for other executions. */
export const drillRecordOf = (
  status: DRPlanExecutionStatus | undefined,
): Pick<DrillRecord, 'cleanedUp' | 'coverage' | 'incomplete' | 'ranNothing'> =>
  status?.drillCoverage === undefined
    ? {}
    : {
        cleanedUp: !hasDrillLeftovers(status),
        coverage: status.drillCoverage,
        ...(isIncompleteDrill(status) && { incomplete: true }),
        ...(status.phase === 'Succeeded' && !hasDoneWork(status.stageStatuses ?? []) && { ranNothing: true }),
      };
