/** The run tasks in a run's pin. */
import { createHash } from 'node:crypto';
import type { PinnedRunTask, RunPin } from '../../../../api/terraform/run-pin.js';
import { pinnedName, type TaskResultView, type TaskStageName } from '../../../../api/terraform/run-task.js';
import type { TaskRow } from '../../store/rows.js';
import type { TaskGate, NewTask } from '../../store/tasks.js';

const ID_DIGITS = 32;

/** Identifies a task result. */
export interface TaskName {
  run: string;
  stage: string;
  task: string;
}

/** Computes the external ID of a task's result at one stage of a run. */
export function taskResultId({ run, stage, task }: TaskName): string {
  const digest = createHash('sha256').update([run, stage, task].join('\0')).digest('hex');
  return `taskrs-${digest.slice(0, ID_DIGITS)}`;
}

/** The subject of a result's token. It is the result's name, so that the ID needs no lookup. */
export const taskTokenSubject = ({ run, stage, task }: TaskName): string => `${run}/${stage}/${task}`;

/** Parses the subject of a result's token. The task name may contain a `/`. */
export function parseTaskTokenSubject(id: string): TaskName {
  const [run = '', stage = '', ...task] = id.split('/');
  return { run, stage, task: task.join('/') };
}

/** Returns the enabled tasks of a stage. */
export const tasksForStage = ({ tasks = [] }: RunPin, stage: TaskStageName): PinnedRunTask[] =>
  tasks.filter(({ enabled, stages }) => enabled && stages.includes(stage));

/** Builds the store's description of a task. */
export function toNewTask(pin: RunPin, stage: TaskStageName, task: PinnedRunTask): NewTask {
  const name = { run: pin.run, stage, task: pinnedName(pin, task) };
  const { timeoutSeconds, maxRunSeconds } = task;
  return {
    ...name,
    id: taskResultId(name),
    timeoutMs: timeoutSeconds * 1000,
    maxRunMs: maxRunSeconds * 1000,
  };
}

/** Returns the mandatory tasks of the given stages. All of them must pass before the run proceeds. */
export const mandatoryTaskGates = (pin: RunPin, stages: readonly TaskStageName[]): TaskGate[] =>
  stages.flatMap((stage) =>
    tasksForStage(pin, stage)
      .filter(({ enforcementLevel }) => enforcementLevel === 'mandatory')
      .map((task) => toNewTask(pin, stage, task)),
  );

/** Converts a task result to its API representation. */
export function toTaskResultView(
  pin: RunPin,
  stage: TaskStageName,
  task: PinnedRunTask,
  row: TaskRow | undefined,
): TaskResultView {
  const { enforcementLevel } = task;
  const name = pinnedName(pin, task);
  if (row === undefined) return { name, stage, enforcementLevel, status: 'pending' };
  const { status, message, url, at, endedAt, override } = row;
  return {
    name,
    stage,
    enforcementLevel,
    status: override === undefined ? status : 'overridden',
    ...(message !== undefined && { message }),
    ...(url !== undefined && { url }),
    startedAt: at,
    ...(endedAt !== undefined && { completedAt: endedAt }),
    ...(override !== undefined && { overrideBy: override.by, overrideAt: override.at }),
  };
}
