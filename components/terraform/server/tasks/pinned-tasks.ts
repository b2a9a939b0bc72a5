/** Tasks as a run's pin has them. */
import { createHash } from 'node:crypto';
import type { PinnedRunTask, RunPin } from '../../../../api/terraform/run-pin.js';
import { pinnedName, type TaskResultView, type TaskStageName } from '../../../../api/terraform/run-task.js';
import type { TaskRow } from '../../store/rows.js';
import type { Gate, NewTask } from '../../store/tasks.js';

const ID_DIGITS = 32;

/** Which result is meant. */
export interface TaskName {
  run: string;
  stage: string;
  task: string;
}

/** Id of the result of a task at a stage of a run, as everybody outside sees it. */
export function taskResultId({ run, stage, task }: TaskName): string {
  const digest = createHash('sha256').update([run, stage, task].join('\0')).digest('hex');
  return `taskrs-${digest.slice(0, ID_DIGITS)}`;
}

/** What the token of a result is for: its name, so that nobody has to look up its id. */
export const tokenIdOf = ({ run, stage, task }: TaskName): string => `${run}/${stage}/${task}`;

/** The name in the token of a result; a task's own may have a `/`. */
export function nameInToken(id: string): TaskName {
  const [run = '', stage = '', ...task] = id.split('/');
  return { run, stage, task: task.join('/') };
}

/** The tasks of a stage. */
export const tasksOf = ({ tasks = [] }: RunPin, stage: TaskStageName): PinnedRunTask[] =>
  tasks.filter(({ enabled, stages }) => enabled && stages.includes(stage));

/** What the store is told of a task. */
export function newTaskOf(pin: RunPin, stage: TaskStageName, task: PinnedRunTask): NewTask {
  const name = { run: pin.run, stage, task: pinnedName(pin, task) };
  const { timeoutSeconds, maxRunSeconds } = task;
  return {
    ...name,
    id: taskResultId(name),
    timeoutMs: timeoutSeconds * 1000,
    maxRunMs: maxRunSeconds * 1000,
  };
}

/** Mandatory tasks of some stages: all must have passed before what comes after them. */
export const gatesOf = (pin: RunPin, stages: readonly TaskStageName[]): Gate[] =>
  stages.flatMap((stage) =>
    tasksOf(pin, stage)
      .filter(({ enforcementLevel }) => enforcementLevel === 'mandatory')
      .map((task) => newTaskOf(pin, stage, task)),
  );

/** A result as those see it that ask. */
export function resultView(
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
