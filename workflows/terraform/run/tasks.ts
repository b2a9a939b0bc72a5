import {
  CancellationScope,
  ChildWorkflowFailure,
  condition,
  isCancellation,
  ParentClosePolicy,
  startChild,
  workflowInfo,
} from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import { truncateSummary } from '../../core/text.js';
import { serverActivities } from '../activities.js';
import { runChildWorkflowIds, TF_WORKFLOWS } from '../contract.js';
import type { TaskResult, TaskStage, TfTaskStageInput } from '../contract.js';
import type { PinnedTask } from '../contract/bridge.js';
import { callsRunTasks, stageOfTasks } from './phases.js';
import type { RunEnd } from './phases.js';
import { cancelledEnd, failedEnd, pinOf } from './context.js';
import type { TfRunContext } from './context.js';
import { awaitTaskResults, isTaskFinal } from '../task-stage.js';
import type { tfTaskStage } from '../task-stage.js';
import { fitChildId } from '../child-id.js';

/** Calls the tasks of a stage. The run continues only if all mandatory tasks pass (T10.6). */
export async function callStageTasks(run: TfRunContext, stage: TaskStage): Promise<RunEnd | undefined> {
  const tasks = tasksOf(run, stage);
  if (tasks.length === 0) return undefined;
  run.status.enter(stageOfTasks(stage));
  const results = await runTaskStage(run, stage, tasks);
  recordTaskResults(run, results);
  if (run.isCancelled()) return cancelledEnd(run);
  return stage === 'post_apply' ? undefined : awaitOverrides(run, stage, tasks);
}

function tasksOf(run: TfRunContext, stage: TaskStage): PinnedTask[] {
  const { tasks, type } = pinOf(run);
  return callsRunTasks(type) ? tasks.filter(({ stages }) => stages.includes(stage)) : [];
}

const keyOf = ({ stage, name }: Pick<TaskResult, 'stage' | 'name'>): string => `${stage}/${name}`;

/** Records task results. An overridden result stays overridden. */
function recordTaskResults({ state, status }: TfRunContext, results: readonly TaskResult[]): void {
  for (const result of results) {
    const known = state.tasks.get(keyOf(result));
    if (known?.overrideBy !== undefined) continue;
    state.tasks.set(keyOf(result), result);
  }
  status.set('tasks', [...state.tasks.values()]);
}

/** Displays the reported progress of unfinished tasks. It never drives a decision, because anyone can send a signal. */
export function previewTaskResults({ state, status }: TfRunContext, reported: readonly TaskResult[]): void {
  const own = [...state.tasks.values()];
  const isKnown = (hint: TaskResult): boolean => own.some((result) => keyOf(result) === keyOf(hint));
  status.set('tasks', [...own, ...reported.filter((hint) => !isKnown(hint) && !isTaskFinal(hint))]);
}

async function runTaskStage(run: TfRunContext, stage: TaskStage, tasks: PinnedTask[]): Promise<TaskResult[]> {
  const { input, times, forward } = run;
  const own = workflowInfo().workflowId;
  const task: TfTaskStageInput = {
    cluster: input.cluster,
    parent: own,
    run: input.object.uid,
    stage,
    times,
    tasks: tasks.map(({ name, enforcementLevel, timeoutMs, maxRunMs }) => ({
      name,
      isMandatory: enforcementLevel === 'mandatory',
      timeoutMs,
      maxRunMs,
    })),
  };
  // Post-apply tasks are called even if the run is cancelled.
  const scope = stage === 'post_apply' ? CancellationScope.current() : forward;
  try {
    const child = await scope.run(() =>
      startChild<typeof tfTaskStage>(TF_WORKFLOWS.taskStage, {
        workflowId: fitChildId(runChildWorkflowIds.tasks(own, stage)),
        args: [task],
        parentClosePolicy: ParentClosePolicy.ABANDON,
        staticSummary: truncateSummary(`${stage}: ${tasks.map(({ name }) => name).join(', ')}`),
      }),
    );
    return await scope.run(() => child.result());
  } catch (error) {
    const wasEnded =
      error instanceof WorkflowExecutionAlreadyStartedError || error instanceof ChildWorkflowFailure;
    if (!isCancellation(error) && !wasEnded) throw error;
  }
  if (run.isCancelled())
    return serverActivities(input, 'cancel tasks').tfCancelTasks({ run: input.object.uid, stage });
  // After a reset, the tasks have already been called, and the server has their results.
  return awaitTaskResults(task, {
    refreshCount: () => run.state.refreshCount,
    onResults: (results) => previewTaskResults(run, results),
  });
}

const isPassed = ({ status }: TaskResult): boolean =>
  status === 'passed' || status === 'skipped' || status === 'overridden';

/** Returns the mandatory tasks of a stage that did not pass, including those without a result. */
function findBlockingTasks(
  { state }: TfRunContext,
  stage: TaskStage,
  tasks: readonly PinnedTask[],
): PinnedTask[] {
  return tasks.filter(({ name, enforcementLevel }) => {
    const result = state.tasks.get(keyOf({ stage, name }));
    return enforcementLevel === 'mandatory' && (result === undefined || !isPassed(result));
  });
}

async function awaitOverrides(
  run: TfRunContext,
  stage: TaskStage,
  tasks: readonly PinnedTask[],
): Promise<RunEnd | undefined> {
  const { status, times, state } = run;
  const open = (): PinnedTask[] => findBlockingTasks(run, stage, tasks);
  const failed = open();
  if (failed.length === 0) return undefined;
  const end = (): RunEnd =>
    failedEnd({ reason: 'RunTaskFailed', message: describeFailedTasks(run, stage, open()) });
  if (!failed.every(({ overridable }) => overridable)) return end();
  state.overridable = failed.map(({ name }) => name);
  const until = new Date(Date.now() + times.override).toISOString();
  status.setWaiting({
    reason: 'RunTaskFailed',
    until,
    subjects: state.overridable,
    message: `${describeFailedTasks(run, stage, failed)}; a user may override this until ${until}`,
  });
  await condition(() => open().length === 0 || run.isCancelled(), times.override, {
    summary: 'waiting for an override',
  });
  state.overridable = [];
  status.setWaiting(undefined);
  if (open().length === 0) return undefined;
  return run.isCancelled() ? cancelledEnd(run) : end();
}

function describeFailedTasks(
  { state }: TfRunContext,
  stage: TaskStage,
  tasks: readonly PinnedTask[],
): string {
  const descriptions = tasks.map(({ name }) => {
    const { status = 'no result', message } = state.tasks.get(keyOf({ stage, name })) ?? {};
    return `"${name}" (${status}${message === undefined ? '' : `: ${message}`})`;
  });
  return `${descriptions.length === 1 ? 'the mandatory task' : 'the mandatory tasks'} ${descriptions.join(', ')} of ${stage} did not pass`;
}

/**
 * Returns the tasks that can be overridden now. For a mandatory task, an override unblocks the run. For an advisory
 * task, it records who acknowledged the result.
 */
export function overridableTasks({ state }: TfRunContext): string[] {
  const advisoryNames = new Set(
    (state.pin?.tasks ?? []).flatMap(({ name, enforcementLevel }) =>
      enforcementLevel === 'advisory' ? [name] : [],
    ),
  );
  const advisory = [...state.tasks.values()].filter(
    (result) => advisoryNames.has(result.name) && isTaskFinal(result) && !isPassed(result),
  );
  return [...new Set([...state.overridable, ...advisory.map(({ name }) => name)])];
}

/**
 * Overrides a task's result so that the run can continue.
 *
 * @returns whether there was a result to override
 */
export function overrideTask(
  run: TfRunContext,
  { task, user, at }: { task: string; user: string; at: string },
): boolean {
  if (!overridableTasks(run).includes(task)) return false;
  for (const [key, result] of run.state.tasks) {
    if (result.name !== task || !isTaskFinal(result) || isPassed(result)) continue;
    run.state.tasks.set(key, { ...result, status: 'overridden', overrideBy: user, overrideAt: at });
  }
  run.status.set('tasks', [...run.state.tasks.values()]);
  return true;
}
