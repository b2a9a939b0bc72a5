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
import { cutSummary } from '../core/text.js';
import { serverActivities } from './activities.js';
import { childIds, TF_WORKFLOWS } from './contract.js';
import type { TaskResult, TaskStage, TfTaskStageInput } from './contract.js';
import type { PinnedTask } from './contract-bridge.js';
import { asksTasks, stageOfTasks } from './phases.js';
import type { RunEnd } from './phases.js';
import { cancelledEnd, failedEnd, pinOf } from './run-context.js';
import type { RunContext } from './run-context.js';
import { awaitTasks, isFinal } from './task-stage.js';
import type { tfTaskStage } from './task-stage.js';

/** Asks the tasks of a stage, and lets the run go on only where all that are mandatory were passed (T10.6). */
export async function askTasks(run: RunContext, stage: TaskStage): Promise<RunEnd | undefined> {
  const tasks = tasksOf(run, stage);
  if (tasks.length === 0) return undefined;
  run.status.enter(stageOfTasks(stage));
  const results = await resultsOf(run, stage, tasks);
  showTasks(run, results);
  if (run.isCancelled()) return cancelledEnd(run);
  return stage === 'post_apply' ? undefined : awaitOverrides(run, stage, tasks);
}

function tasksOf(run: RunContext, stage: TaskStage): PinnedTask[] {
  const { tasks, type } = pinOf(run);
  return asksTasks(type) ? tasks.filter(({ stages }) => stages.includes(stage)) : [];
}

const keyOf = ({ stage, name }: Pick<TaskResult, 'stage' | 'name'>): string => `${stage}/${name}`;

/** Takes results over. What somebody has overridden stays so. */
function showTasks({ state, status }: RunContext, results: readonly TaskResult[]): void {
  for (const result of results) {
    const known = state.tasks.get(keyOf(result));
    if (known?.overrideBy !== undefined) continue;
    state.tasks.set(keyOf(result), result);
  }
  status.set('tasks', [...state.tasks.values()]);
}

/** Shows what is said of tasks that go on. It counts for nothing: anybody may send a signal. */
export function hintTasks({ state, status }: RunContext, said: readonly TaskResult[]): void {
  const own = [...state.tasks.values()];
  const isKnown = (hint: TaskResult): boolean => own.some((one) => keyOf(one) === keyOf(hint));
  status.set('tasks', [...own, ...said.filter((hint) => !isKnown(hint) && !isFinal(hint))]);
}

async function resultsOf(run: RunContext, stage: TaskStage, tasks: PinnedTask[]): Promise<TaskResult[]> {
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
  // What comes after an apply is asked whatever happens.
  const scope = stage === 'post_apply' ? CancellationScope.current() : forward;
  try {
    const child = await scope.run(() =>
      startChild<typeof tfTaskStage>(TF_WORKFLOWS.taskStage, {
        workflowId: childIds.tasks(own, stage),
        args: [task],
        parentClosePolicy: ParentClosePolicy.ABANDON,
        staticSummary: cutSummary(`${stage}: ${tasks.map(({ name }) => name).join(', ')}`),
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
  // After a reset the tasks were asked already, and their answers are with the server.
  return awaitTasks(task, { looks: () => run.state.looks, tell: (results) => hintTasks(run, results) });
}

const isPassed = ({ status }: TaskResult): boolean =>
  status === 'passed' || status === 'skipped' || status === 'overridden';

/** Mandatory tasks of a stage that were not passed; one without any result is none that was. */
function notPassed({ state }: RunContext, stage: TaskStage, tasks: readonly PinnedTask[]): PinnedTask[] {
  return tasks.filter(({ name, enforcementLevel }) => {
    const result = state.tasks.get(keyOf({ stage, name }));
    return enforcementLevel === 'mandatory' && (result === undefined || !isPassed(result));
  });
}

async function awaitOverrides(
  run: RunContext,
  stage: TaskStage,
  tasks: readonly PinnedTask[],
): Promise<RunEnd | undefined> {
  const { status, times, state } = run;
  const open = (): PinnedTask[] => notPassed(run, stage, tasks);
  const failed = open();
  if (failed.length === 0) return undefined;
  const end = (): RunEnd => failedEnd({ reason: 'RunTaskFailed', message: describe(run, stage, open()) });
  if (!failed.every(({ overridable }) => overridable)) return end();
  status.waits({
    reason: 'RunTaskFailed',
    message: `${describe(run, stage, failed)}; somebody may override it until ${new Date(Date.now() + times.override).toISOString()}`,
  });
  state.overridable = failed.map(({ name }) => name);
  await condition(() => open().length === 0 || run.isCancelled(), times.override, {
    summary: 'waits for an override',
  });
  state.overridable = [];
  status.waits(undefined);
  if (open().length === 0) return undefined;
  return run.isCancelled() ? cancelledEnd(run) : end();
}

function describe({ state }: RunContext, stage: TaskStage, tasks: readonly PinnedTask[]): string {
  const words = tasks.map(({ name }) => {
    const { status = 'without a result', message } = state.tasks.get(keyOf({ stage, name })) ?? {};
    return `"${name}" (${status}${message === undefined ? '' : `: ${message}`})`;
  });
  return `${words.length === 1 ? 'the mandatory task' : 'the mandatory tasks'} ${words.join(', ')} of ${stage} ${words.length === 1 ? 'was' : 'were'} not passed`;
}

/** Tasks whose result somebody may override now: mandatory ones hold the run up, advisory ones record who saw it. */
export function overridableTasks({ state }: RunContext): string[] {
  const hints = new Set(
    (state.pin?.tasks ?? []).flatMap(({ name, enforcementLevel }) =>
      enforcementLevel === 'advisory' ? [name] : [],
    ),
  );
  const advisory = [...state.tasks.values()].filter(
    (result) => hints.has(result.name) && isFinal(result) && !isPassed(result),
  );
  return [...new Set([...state.overridable, ...advisory.map(({ name }) => name)])];
}

/** Lets the run go on in spite of a result. @returns whether there was one to override */
export function overrideTask(
  run: RunContext,
  { task, user, at }: { task: string; user: string; at: string },
): boolean {
  if (!overridableTasks(run).includes(task)) return false;
  for (const [key, result] of run.state.tasks) {
    if (result.name !== task || !isFinal(result) || isPassed(result)) continue;
    run.state.tasks.set(key, { ...result, status: 'overridden', overrideBy: user, overrideAt: at });
  }
  run.status.set('tasks', [...run.state.tasks.values()]);
  return true;
}
