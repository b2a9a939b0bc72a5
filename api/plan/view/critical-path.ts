import { findCriticalPath } from '../critical-path.js';
import { mapStageActions } from '../status-actions.js';
import type { DRPlanExecutionStatus, StageStatus } from '../types.js';

/** Stands for the end of a running action, which is later than any recorded time. */
const OPEN_END = '9999-01-01T00:00:00Z';

/** Returns the actions on the critical path. Until status records one, it is the path that leads to the newest action. */
export function listCriticalSteps({ objectives, stageStatuses = [] }: DRPlanExecutionStatus): string[] {
  const segments =
    objectives?.criticalPath ??
    findCriticalPath(stageStatuses.map(withOpenEnds), { start: 0, end: Date.parse(OPEN_END) });
  return segments.flatMap(({ at }) => at ?? []);
}

const withOpenEnds = (stage: StageStatus): StageStatus =>
  stage.phase !== 'Running'
    ? stage
    : mapStageActions(stage, (own) => (own.phase === 'Running' ? { ...own, completionTime: OPEN_END } : own));
