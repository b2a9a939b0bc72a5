import { formatDuration } from '../core/duration.js';
import { isTerminalItem } from '../core/phase.js';
import type { StageInput, WorkflowInput, ActionAddress } from './snapshot/run.js';
import type {
  ActionStatus,
  ClusterActionStatus,
  ExecutionSummary,
  StageStatus,
  WorkflowExecutionStatus,
} from './types.js';

/** The status of a stage that has not started. Empty fields are omitted to keep idle stages small. */
export function pendingStage(stage: StageInput): StageStatus {
  // Callers change the result, and the workflow sandbox has no structuredClone.
  if (stage.carried !== undefined) return JSON.parse(JSON.stringify(stage.carried)) as StageStatus;
  return {
    name: stage.name,
    phase: 'Pending',
    ...(stage.parallel && { parallel: true }),
    ...((stage.dependsOn ?? []).length > 0 && { dependsOn: stage.dependsOn }),
    ...(stage.finally && { finally: true }),
    workflowExecutions: stage.workflows.map(pendingWorkflow),
  };
}

function pendingWorkflow(workflow: WorkflowInput): WorkflowExecutionStatus {
  return {
    workflowRef: workflow.ref,
    ...(workflow.item !== undefined && { item: workflow.item }),
    phase: 'Pending',
    progress: progressOf([], workflow.actions.length),
    actionStatuses: workflow.actions.map((action) => ({
      name: action.name,
      type: action.type,
      ...(action.hookType !== undefined && { hookType: action.hookType }),
      phase: 'Pending',
    })),
  };
}

/** Names one use of a workflow in messages: its name, followed by the item of a `forEach` copy. */
export const workflowLabel = ({
  workflowRef,
  item,
}: Pick<WorkflowExecutionStatus, 'workflowRef' | 'item'>): string =>
  item === undefined ? workflowRef.name : `${workflowRef.name}[${item}]`;

/** Resets a stage's status to Pending, keeping only the fields that name and order its items. */
export function resetStageStatus(stage: StageStatus): StageStatus {
  const { name, parallel, dependsOn, workflowExecutions } = stage;
  return {
    name,
    phase: 'Pending',
    ...(parallel !== undefined && { parallel }),
    ...(dependsOn !== undefined && { dependsOn }),
    ...(stage.finally === true && { finally: true }),
    ...(workflowExecutions !== undefined && {
      workflowExecutions: workflowExecutions.map(({ workflowRef, item, actionStatuses }) => ({
        workflowRef,
        ...(item !== undefined && { item }),
        phase: 'Pending',
        ...(actionStatuses !== undefined && {
          progress: progressOf([], actionStatuses.length),
          actionStatuses: actionStatuses.map(({ name: action, type, hookType }) => ({
            name: action,
            ...(type !== undefined && { type }),
            ...(hookType !== undefined && { hookType }),
            phase: 'Pending',
          })),
        }),
      })),
    }),
  };
}

/**
 * Formats progress as `2/5 actions completed`, counting every finished action regardless of its result
 * (bcs-drplan-controller: WorkflowExecutionStatus).
 */
export function progressOf(actions: readonly ActionStatus[], total = actions.length): string {
  return `${actions.filter((action) => isTerminalItem(action.phase)).length}/${total} actions completed`;
}

/**
 * Counters of a run. Every stage and workflow is counted in exactly one of completed, running, pending, failed and
 * skipped, so the counters always add up to the totals (S5.22).
 */
export function summarizeStages(stages: readonly StageStatus[]): ExecutionSummary {
  const summary: ExecutionSummary = {
    totalStages: 0,
    completedStages: 0,
    runningStages: 0,
    pendingStages: 0,
    failedStages: 0,
    skippedStages: 0,
    totalWorkflows: 0,
    completedWorkflows: 0,
    runningWorkflows: 0,
    pendingWorkflows: 0,
    failedWorkflows: 0,
    skippedWorkflows: 0,
  };
  let ended = 0;
  let actions = 0;
  for (const stage of stages) {
    summary.totalStages += 1;
    summary[`${counterPrefix(stage.phase)}Stages`] += 1;
    for (const workflow of stage.workflowExecutions ?? []) {
      summary.totalWorkflows += 1;
      summary[`${counterPrefix(workflow.phase)}Workflows`] += 1;
      for (const action of workflow.actionStatuses ?? []) {
        actions += 1;
        if (isTerminalItem(action.phase)) ended += 1;
      }
    }
  }
  summary.progress = `${ended}/${actions}`;
  return summary;
}

function counterPrefix(phase: string): 'completed' | 'running' | 'failed' | 'skipped' | 'pending' {
  switch (phase) {
    case 'Succeeded':
      return 'completed';
    case 'Running':
      return 'running';
    case 'Failed':
      return 'failed';
    case 'Skipped':
      return 'skipped';
    default:
      return 'pending';
  }
}

/** The time, reasons and messages with which unfinished items are closed. */
export interface StageClosing {
  /** RFC 3339 */
  at: string;
  /** Reason and message for a running item, which becomes Failed. */
  running: { reason: string; message: string };
  /** Reason and message for an item that has not started, which becomes Skipped. */
  pending: { reason: string; message: string };
}

/**
 * Moves every unfinished item of a stage to a terminal phase and sets completion times. Used when a run ends before the
 * stage has reported its final status.
 */
export function closeStage(stage: StageStatus, closing: StageClosing): StageStatus {
  return closeItem(
    {
      ...stage,
      workflowExecutions: stage.workflowExecutions?.map((workflow) =>
        closeItem(
          {
            ...workflow,
            currentAction: undefined,
            actionStatuses: workflow.actionStatuses?.map((action) =>
              closeItem(
                {
                  ...action,
                  ...(action.clusterStatuses !== undefined && {
                    clusterStatuses: action.clusterStatuses.map((cluster) => closeItem(cluster, closing)),
                  }),
                },
                closing,
              ),
            ),
          },
          closing,
        ),
      ),
    },
    closing,
  );
}

function closeItem<T extends ActionStatus | ClusterActionStatus | WorkflowExecutionStatus | StageStatus>(
  item: T,
  closing: StageClosing,
): T {
  // An item that a revert does not touch starts out as Skipped, so it has no completion time yet.
  if (isTerminalItem(item.phase)) {
    return item.completionTime === undefined ? { ...item, completionTime: closing.at } : item;
  }
  const running = item.phase === 'Running';
  const { reason, message } = running ? closing.running : closing.pending;
  return {
    ...item,
    ...(running && describeOpenAttempt(item)),
    phase: running ? 'Failed' : 'Skipped',
    reason,
    message,
    completionTime: closing.at,
    ...(running &&
      item.startTime !== undefined &&
      'duration' in item && { duration: formatElapsed(item.startTime, closing.at) }),
  };
}

/** Until a retried action ends, its status has the round and the effect of the attempt before. */
const describeOpenAttempt = ({
  round,
  effect,
}: Pick<ActionStatus, 'phase' | 'round' | 'effect'>): Pick<ActionStatus, 'round' | 'effect'> => ({
  ...(round !== undefined && { round: round + 1 }),
  ...(effect === 'None' && { effect: 'Unknown' }),
});

/** Formats the time between two timestamps as a human-readable duration. */
export const formatElapsed = (start: string, end: string): string =>
  formatDuration(Date.parse(end) - Date.parse(start));

export const lastOrderOf = (items: readonly { order?: number }[]): number =>
  Math.max(0, ...items.map(({ order = 0 }) => order));

/** The `finally` stages end the list, so the others keep their indexes. */
export const withoutFinally = <T extends Pick<StageStatus, 'finally'>>(stages: readonly T[]): T[] =>
  stages.filter((stage) => stage.finally !== true);

export const findActionStatus = (
  stages: readonly StageStatus[],
  at: ActionAddress,
): ActionStatus | undefined =>
  stages[at.stage]?.workflowExecutions?.[at.workflow]?.actionStatuses?.[at.action];
