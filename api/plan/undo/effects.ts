import { listPlacedActions } from './placed-actions.js';
import { flatMapActions } from '../status-actions.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../types.js';
import {
  isPassive,
  isUnobserved,
  mayCommandOutlive,
  mayHaveEffect,
  type StatusSource,
} from './action-effect.js';
import { withoutFinally } from '../progress.js';
import { asWarning, type Warning } from '../../core/warning.js';

/** Whether a revert has anything to do: an effect that has not been undone, or a rollback hook that has not finished. */
export const hasEffects = (status: DRPlanExecutionStatus = {}): boolean =>
  // The last execution of a chain has the effects of all.
  status.continuedBy === undefined &&
  ((status.unfinishedHooks ?? []).length > 0 ||
    listEffectPositions(listUndoableStages(status), status.undone).length > 0 ||
    listEffectPositions(listUndoableStages(status), [], ({ leftIn }) => leftIn !== undefined).length > 0);

/** Only a fenced drill undoes its `finally` stages (S12.8). */
const listUndoableStages = ({ stageStatuses = [], drillCoverage }: DRPlanExecutionStatus): StageStatus[] =>
  drillCoverage === undefined ? withoutFinally(stageStatuses) : stageStatuses;

/** The actions that may have an effect which has not been undone. */
export function listEffectPositions(
  stages: readonly StageStatus[] = [],
  undone: readonly string[] = [],
  isWanted: (action: ActionStatus) => boolean = mayHaveEffect,
): string[] {
  const gone = new Set(undone);
  return flatMapActions(stages, (action, at) => (isWanted(action) && !gone.has(at) ? at : []));
}

/** The actions that may have run after the last known status, and that no revert has undone (S5.62). */
export const listUnobservedPositions = (status: DRPlanExecutionStatus = {}): string[] =>
  listEffectPositions(
    listUndoableStages(status),
    status.undone,
    (action) => isUnobserved(action) && !isPassive(action),
  );

/** Whether `undoUnknown` may find more to undo, in the run or in a nested run that had not finished. */
export const mayHaveUnobserved = (status: DRPlanExecutionStatus = {}): boolean =>
  listUnobservedPositions(status).length > 0 ||
  listEffectPositions(
    listUndoableStages(status),
    status.undone,
    (action) => action.type === 'Plan' && action.phase !== 'Succeeded' && mayHaveEffect(action),
  ).length > 0;

/** Whether a revert with this `accept` may delete what an earlier revert has kept (S16.5). */
export const mayDeleteKept = (
  accept: readonly string[] = [],
  { conditions = [] }: DRPlanExecutionStatus = {},
): boolean =>
  accept.length > 0 && conditions.some(({ type, status }) => type === 'FullyReverted' && status === 'False');

export const mayCommandRun = (stages: readonly StageStatus[] | undefined, source: StatusSource): boolean =>
  listEffectPositions(stages, [], (action) => mayCommandOutlive(action, source)).length > 0;

/** Why no revert of this run can be known to be complete, if so (S11.5). */
export function describeLostCommands({ stageStatuses = [] }: DRPlanExecutionStatus = {}):
  | Warning
  | undefined {
  const names = listPlacedActions(stageStatuses)
    .filter(({ status }) => mayCommandOutlive(status, 'endedRun'))
    .map(({ name }) => `"${name}"`);
  return names.length === 0
    ? undefined
    : asWarning(
        'CommandMayRun',
        `the command of ${names.join(', ')} was never seen to end, so it may act after its rollback; check its pod`,
      );
}

/** Whether a run that has ended may have left a command running, in its forward actions or in its rollback. */
export const mayHaveLeftCommand = (status: DRPlanExecutionStatus = {}): boolean =>
  status.undoMayRun === true || mayCommandRun(status.stageStatuses, 'endedRun');

/** Whether an undo has stopped at a command, or at a step that may still run. The next undo would start it again. */
export const mayUndoStepRun = (undoStages: readonly StageStatus[] = []): boolean =>
  undoStages.some(
    (stage) =>
      stage.phase === 'Failed' &&
      (stage.reason === 'StageTerminated' || listEffectPositions([stage], [], wouldStartAgain).length > 0),
  );

function wouldStartAgain({ type, phase, hookType, outputs }: ActionStatus): boolean {
  // The next undo runs the hooks around its remaining steps again.
  if (phase === 'Succeeded') return hookType !== undefined && type === 'Exec';
  return (
    phase === 'Failed' &&
    ((outputs?.exec ?? outputs?.stopUnconfirmed) !== undefined ||
      outputs?.planExecutionRef?.commandMayRun === true)
  );
}
