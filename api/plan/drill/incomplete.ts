/** A drill that has left out actions for a real run is no evidence of a recovery (O4.12). */
import { listActionStatuses } from '../status-actions.js';
import type { DRPlanExecutionStatus } from '../types.js';

export const DRILL_INCOMPLETE = 'DrillIncomplete';

export const NOTHING_TESTED = 'NothingTested';

/** Whether a drill has actions of these types, none of which has tested an application. */
export function hasTestedNoPlacement(
  stages: DRPlanExecutionStatus['stageStatuses'],
  types: readonly string[],
): boolean {
  const moves = listActionStatuses(stages).filter(
    ({ type = '', phase }) => types.includes(type) && phase === 'Succeeded',
  );
  return moves.length > 0 && moves.every(({ reason }) => reason === NOTHING_TESTED);
}

/** A relocation cannot be tested, so it does not make a drill incomplete. */
export const isIncompleteDrill = ({ conditions = [], stageStatuses }: DRPlanExecutionStatus = {}): boolean =>
  conditions.some(({ type }) => type === DRILL_INCOMPLETE) ||
  hasTestedNoPlacement(stageStatuses, ['Failover']) ||
  listActionStatuses(stageStatuses).some(({ outputs }) => outputs?.planExecutionRef?.incomplete === true);
