import { isTerminalExecution, isTerminalItem } from '../../../api/core/phase.js';
import type {
  ActionStatus,
  DRPlanExecutionStatus,
  StageStatus,
  WorkflowExecutionStatus,
} from '../../../api/plan/types.js';

/** A finished run, stage or action. */
export interface Ended {
  phase: string;
  /** Duration from start to completion. Absent if the item never started or a timestamp is missing. */
  seconds?: number;
}

/** The items that finished between two statuses of an execution. */
export interface EndedBetween {
  /** `phase` is `NotStarted` if the execution had no run. */
  run?: Ended;
  stages: Ended[];
  actions: (Ended & { type: string })[];
}

type Status = DRPlanExecutionStatus | undefined;

/**
 * Finds the items that finished between two statuses of an execution. An action that is retried in a later round counts
 * once per round.
 */
export function endedBetween(before: Status, after: Status): EndedBetween {
  const ended: EndedBetween = { stages: [], actions: [] };
  const isOver = isTerminalExecution(after?.phase) && !isTerminalExecution(before?.phase);
  if (isOver && after !== undefined) {
    ended.run = endOf({ ...after, phase: after.temporal === undefined ? 'NotStarted' : phaseOf(after) });
  }
  after?.stageStatuses?.forEach((stage, index) => {
    const was = before?.stageStatuses?.[index];
    // A finished stage no longer changes, and most stages of a large run are finished.
    if (was !== undefined && isTerminalItem(was.phase)) return;
    if (isTerminalItem(stage.phase)) ended.stages.push(endOf(stage));
    collectActions(ended, was, stage);
  });
  return ended;
}

function collectActions(ended: EndedBetween, was: StageStatus | undefined, stage: StageStatus): void {
  stage.workflowExecutions?.forEach((workflow, index) => {
    const known: WorkflowExecutionStatus | undefined = was?.workflowExecutions?.[index];
    workflow.actionStatuses?.forEach((action, place) => {
      if (isTerminalItem(action.phase) && !isSameEnd(known?.actionStatuses?.[place], action))
        ended.actions.push({ ...endOf(action), type: action.type ?? 'unknown' });
    });
  });
}

const isSameEnd = (was: ActionStatus | undefined, action: ActionStatus): boolean =>
  was !== undefined && isTerminalItem(was.phase) && was.round === action.round;

/** bcs-drplan-controller writes `Canceled` where Drover writes `Cancelled`. */
const phaseOf = ({ phase }: DRPlanExecutionStatus): string =>
  phase === 'Canceled' ? 'Cancelled' : (phase ?? 'unknown');

function endOf(item: { phase: string; startTime?: string; completionTime?: string }): Ended {
  const seconds = (Date.parse(item.completionTime ?? '') - Date.parse(item.startTime ?? '')) / 1000;
  return { phase: item.phase, ...(seconds >= 0 && { seconds }) };
}
