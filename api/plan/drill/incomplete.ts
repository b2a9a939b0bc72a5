/** A drill that has left out actions for a real run is no evidence of a recovery (O4.12). */
import { listActionStatuses } from '../status-actions.js';
import type { DRPlanExecutionStatus } from '../types.js';

export const DRILL_INCOMPLETE = 'DrillIncomplete';

export const isIncompleteDrill = ({ conditions = [], stageStatuses }: DRPlanExecutionStatus = {}): boolean =>
  conditions.some(({ type }) => type === DRILL_INCOMPLETE) ||
  listActionStatuses(stageStatuses).some(({ outputs }) => outputs?.planExecutionRef?.incomplete === true);
