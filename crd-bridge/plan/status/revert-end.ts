/** The status changes that a finished revert makes to itself and to its target. */
import type { DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { withParentCleanUp } from '../drill/result.js';
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { ONLY_SKIPPED } from '../../../api/plan/undo/report.js';
import { awaitsOtherCluster } from '../../../api/plan/undo/other-cluster.js';

/**
 * Builds the `FullyReverted` condition.
 *
 * @param unconfirmed the locations where a removed workload may still be running. It counts as undone, and the message
 *   lists these locations.
 * @param stages the status from which the names of the remaining actions are taken
 */
export function buildFullyRevertedCondition(
  update: Omit<RevertEnd, 'run'>,
  unconfirmed: readonly string[],
  stages: readonly StageStatus[] = [],
): Omit<ConditionUpdate, 'observedGeneration'> {
  const left = withActionNames(update.unreverted ?? [], stages);
  const complete = update.phase === 'Succeeded' && left.length === 0 && update.stillInEffect === undefined;
  const notUndone = left.length > 0 ? `not undone (stage/workflow/action): ${left.join(', ')}` : undefined;
  const leavesOnlyWork =
    update.phase === 'Succeeded' && update.leavesOnlyWork === true && update.readBack?.status !== 'False';
  const leavesOnlySkipped = update.leavesOnlySkipped === true && update.readBack?.status !== 'False';
  const message = complete
    ? `everything that the execution did was undone${formatUnconfirmedSuffix(unconfirmed)}`
    : [update.stillInEffect, notUndone, update.undoneElsewhere && update.message]
        .filter((part) => part !== undefined)
        .join('; ') || update.message;
  const result = withReadBack({ complete, message }, update.readBack);
  return {
    type: 'FullyReverted',
    status: result.complete ? 'True' : 'False',
    reason: result.complete
      ? 'FullyReverted'
      : leavesOnlyWork
        ? WORK_NOT_UNDONE
        : leavesOnlySkipped
          ? ONLY_SKIPPED
          : 'NotFullyReverted',
    message: result.message,
  };
}

type UndoResult = { complete: boolean; message: string };

/** An undo is complete only if nothing that was read back contradicts it (S14.4). */
export function withReadBack(
  { complete, message }: UndoResult,
  readBack: FinishUpdate['readBack'],
): UndoResult {
  if (readBack?.status === 'False' && complete) return { complete: false, message: readBack.message };
  return { complete, message: readBack === undefined ? message : `${message}; ${readBack.message}` };
}

/** Longer lists have only positions, because a condition's message is limited in size. */
const MAX_NAMED_ACTIONS = 50;

function withActionNames(positions: readonly string[], stages: readonly StageStatus[]): readonly string[] {
  if (positions.length === 0 || positions.length > MAX_NAMED_ACTIONS) return positions;
  const names = new Map(listPlacedActions(stages).map(({ position, name }) => [position, name]));
  return positions.map((position) =>
    names.has(position) ? `${position} (${names.get(position)})` : position,
  );
}

/** Returns the suffix for an undo message that lists where removed workloads may still be running. */
export const formatUnconfirmedSuffix = (locations: readonly string[]): string =>
  locations.length === 0
    ? ''
    : `; removed workloads may still be running in ${locations.map((location) => `"${location}"`).join(', ')} (condition StopUnconfirmed)`;

/** The parts of a revert's result that affect its target. */
export interface RevertEnd extends Pick<
  FinishUpdate,
  | 'phase'
  | 'message'
  | 'completionTime'
  | 'undone'
  | 'unreverted'
  | 'undoneElsewhere'
  | 'unfinishedHooks'
  | 'leavesOnlyWork'
  | 'readBack'
> {
  run: Pick<RunIdentity, 'name' | 'namespace' | 'uid'>;
  /** What stays in effect although no step shows it, such as an earlier attempt. The bridge adds it. */
  stillInEffect?: string | undefined;
  /** Nothing remains but what the user has skipped. The bridge adds it. */
  leavesOnlySkipped?: boolean;
}

/** Whether a Wait hook has failed the revert before any other step started. */
export function wasHeldBack(stages: readonly StageStatus[] = []): boolean {
  const steps = listPlacedActions(stages)
    .map(({ status }) => status)
    .filter(({ phase, startTime }) => phase !== 'Skipped' || startTime !== undefined);
  return (
    steps.some(({ phase }) => phase === 'Failed') &&
    steps.every(({ type, hookType }) => type === 'Wait' && hookType === 'pre-rollback')
  );
}

/** Applies the result of a revert to its target's status. Idempotent. */
export function applyRevertToTarget(
  status: DRPlanExecutionStatus,
  update: RevertEnd,
  revert: {
    apiVersion: string;
    kind: string;
    unconfirmed?: readonly string[];
    stages?: DRPlanExecutionStatus['stageStatuses'];
  },
): DRPlanExecutionStatus {
  // The run must stay continuable, so that its user can still fence the site that the Wait was for.
  if (update.phase === 'Failed' && wasHeldBack(revert.stages)) return status;
  const { unfinishedHooks: _, ...target } = status;
  const undone = [...new Set([...(target.undone ?? []), ...(update.undone ?? [])])];
  const { observedGeneration } = target;
  const { apiVersion, kind, unconfirmed = [] } = revert;
  return {
    ...target,
    ...(undone.length > 0 && { undone }),
    ...(update.undoneElsewhere !== undefined && { undoneElsewhere: update.undoneElsewhere }),
    ...(update.unfinishedHooks !== undefined && { unfinishedHooks: update.unfinishedHooks }),
    ...(update.phase === 'Succeeded' &&
      !awaitsOtherCluster(revert.stages) && {
        revertedBy: {
          apiVersion,
          kind,
          name: update.run.name,
          namespace: update.run.namespace,
          uid: update.run.uid,
        },
      }),
    conditions: setCondition(
      withParentCleanUp(target.conditions, update, revert.stages ?? []),
      {
        ...buildFullyRevertedCondition(update, unconfirmed, target.stageStatuses),
        ...(observedGeneration !== undefined && { observedGeneration }),
      },
      update.completionTime,
    ),
  };
}
