import { isTerminalExecution, isTerminalItem } from '../../../api/core/phase.js';
import type {
  ActionStatus,
  DRPlanExecutionStatus,
  StageStatus,
  WorkflowExecutionStatus,
} from '../../../api/plan/types.js';

/** A finished run, stage or action. */
export interface CompletedItem {
  phase: string;
  /** Duration from start to completion. Absent if the item never started or a timestamp is missing. */
  seconds?: number;
}

/** The items that finished between two statuses of an execution. */
export interface CompletedItems {
  /** `phase` is `NotStarted` if the execution had no run. */
  run?: CompletedItem;
  stages: CompletedItem[];
  actions: (CompletedItem & { type: string })[];
}

type Status = DRPlanExecutionStatus | undefined;

/**
 * Finds the items that finished between two statuses of an execution. An action that is retried in a later round counts
 * once per round.
 */
export function findCompletedItems(before: Status, after: Status): CompletedItems {
  const ended: CompletedItems = { stages: [], actions: [] };
  const hasJustEnded = isTerminalExecution(after?.phase) && !isTerminalExecution(before?.phase);
  if (hasJustEnded && after !== undefined) {
    ended.run = toCompletedItem({
      ...after,
      phase: after.temporal === undefined ? 'NotStarted' : normalizePhase(after),
    });
  }
  // The first status of a continuation has only what its predecessor has counted.
  if (after?.continues !== undefined && before?.continues === undefined) return ended;
  after?.stageStatuses?.forEach((stage, index) => {
    const previous = before?.stageStatuses?.[index];
    // A finished stage no longer changes, and most stages of a large run are finished.
    if (previous !== undefined && isTerminalItem(previous.phase)) return;
    if (isTerminalItem(stage.phase)) ended.stages.push(toCompletedItem(stage));
    collectActions(ended, previous, stage);
  });
  return ended;
}

function collectActions(ended: CompletedItems, previous: StageStatus | undefined, stage: StageStatus): void {
  stage.workflowExecutions?.forEach((workflow, index) => {
    const known: WorkflowExecutionStatus | undefined = previous?.workflowExecutions?.[index];
    workflow.actionStatuses?.forEach((action, actionIndex) => {
      if (isTerminalItem(action.phase) && !isSameEnd(known?.actionStatuses?.[actionIndex], action))
        ended.actions.push({ ...toCompletedItem(action), type: action.type ?? 'unknown' });
    });
  });
}

const isSameEnd = (previous: ActionStatus | undefined, action: ActionStatus): boolean =>
  previous !== undefined && isTerminalItem(previous.phase) && previous.round === action.round;

/** bcs-drplan-controller writes `Canceled` where Drover writes `Cancelled`. */
const normalizePhase = ({ phase }: DRPlanExecutionStatus): string =>
  phase === 'Canceled' ? 'Cancelled' : (phase ?? 'unknown');

function toCompletedItem(item: {
  phase: string;
  startTime?: string;
  completionTime?: string;
}): CompletedItem {
  const seconds = (Date.parse(item.completionTime ?? '') - Date.parse(item.startTime ?? '')) / 1000;
  return { phase: item.phase, ...(seconds >= 0 && { seconds }) };
}
