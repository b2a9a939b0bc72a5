import { findCriticalPath } from '../critical-path.js';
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
    : {
        ...stage,
        workflowExecutions: stage.workflowExecutions?.map((workflow) => ({
          ...workflow,
          actionStatuses: workflow.actionStatuses?.map((action) =>
            action.phase === 'Running' ? { ...action, completionTime: OPEN_END } : action,
          ),
        })),
      };
