import { parseDuration } from '../core/duration.js';
import { isFinalRunStatus } from './definition.js';
import type { Definition, ResourceOptions } from './definition.js';
import type { AnyTask, Flow } from './flow.js';
import type { Kind } from './kind.js';
import { checkEditRules } from './edit-rules.js';

/** Maximum number of statuses, of flows, and of tasks per flow. */
const MAX_PARTS = 64;
const MAX_PARALLEL = 32;
const NAME = /^[A-Za-z0-9 _-]{1,63}$/;

/**
 * Defines how the objects of a kind are reconciled.
 *
 * @throws Error that lists every problem in the definition
 */
export function defineResource<K extends Kind, Facts>(
  kind: K,
  options: ResourceOptions<NoInfer<K>, Facts>,
): Definition {
  // From here on, the kit passes only values that it has validated against the kind's schema.
  const { formerTasks = [], ...untyped } = options as unknown as ResourceOptions<Kind, unknown>;
  const listed = [...untyped.flows.flatMap((flow) => flow.tasks), ...(formerTasks as AnyTask[])].filter(
    isTask,
  );
  const tasks = [
    ...new Set(
      listed.flatMap((task): AnyTask[] =>
        task.sort === 'each' ? [task, ...task.tasks.filter(isTask)] : [task],
      ),
    ),
  ];
  const definition = { ...untyped, kind, tasks: new Map(tasks.map((task) => [task.name, task])) };
  const problems = [
    ...checkNames('status', kind.statuses),
    ...checkNames(
      'flow',
      definition.flows.map(({ name }) => name),
    ),
    ...checkNames(
      'task',
      tasks.map(({ name }) => name),
      Infinity,
    ),
    ...checkStatuses(definition),
    ...checkEditRules(definition),
    ...definition.flows.flatMap((flow) => [...checkFlow(definition, flow)]),
    ...tasks.flatMap((task) => [...checkTask(task)]),
  ];
  if (problems.length > 0)
    throw new Error([`the definition of ${kind.kind} is invalid:`, ...problems].join('\n- '));
  return definition;
}

const isTask = (task: AnyTask | undefined): boolean => task?.sort !== undefined;

function* checkNames(what: string, names: readonly string[], max = MAX_PARTS): Generator<string> {
  if (names.length > max) yield `there are ${names.length} ${what} names; at most ${max} are allowed`;
  for (const [index, name] of names.entries()) {
    if (!NAME.test(name))
      yield `${what} "${name}": a name must be 1 to 63 letters, digits, spaces, "_" and "-"`;
    if (names.indexOf(name) < index) yield `${what} "${name}" is defined twice`;
  }
}

function* checkKnown({ kind }: Definition, path: string, statuses: readonly unknown[]): Generator<string> {
  for (const status of statuses) {
    if (typeof status === 'string' && !kind.statuses.includes(status))
      yield `${path} is "${status}"; valid statuses are: ${kind.statuses.join(', ')}`;
  }
}

function* checkStatuses(definition: Definition): Generator<string> {
  const { kind, initial, idle, terminal = [], startOver = [], flows, deletion, run } = definition;
  yield* checkKnown(definition, 'initial', [initial]);
  yield* checkKnown(definition, 'idle', idle);
  yield* checkKnown(definition, 'terminal', terminal);
  yield* checkKnown(definition, 'run', [run?.succeeded, run?.failed]);
  for (const status of startOver.filter((one) => !terminal.includes(one)))
    yield `startOver has "${status}", which is not terminal; the terminal statuses are: ${terminal.join(', ') || 'none'}`;
  if (kind.statuses.includes('Failed'))
    yield 'status "Failed" is reserved for archived flows; use another name';
  if (kind.status?.safeParse({}).success === false)
    yield 'every status field must be optional or have a default';
  if (deletion !== undefined && run !== undefined) yield 'a run cannot have a deletion flow; use onCut';
  if (deletion !== undefined && !flows.some(({ on }) => on === deletion.status))
    yield `deletion.status "${deletion.status}" has no flow`;
  for (const status of kind.statuses) {
    const own = flows.filter(({ on }) => on === status);
    const isResting =
      idle.includes(status) || terminal.includes(status) || isFinalRunStatus(definition, status);
    if (own.length === 0 && !isResting)
      yield `status "${status}" is a dead end; give it a flow, or list it as idle or terminal`;
    if (own.length > 0 && isResting)
      yield `status "${status}" has a flow, so it cannot be idle, terminal or the final status of a run`;
    if (own.slice(0, -1).some(({ when }) => when === undefined))
      yield `status "${status}" has several flows; all but the last need "when"`;
  }
}

function* checkFlow(definition: Definition, { name, on, to, tasks, onFailure }: Flow): Generator<string> {
  const path = `flow "${name}"`;
  yield* checkKnown(definition, `${path}: on`, [on]);
  yield* checkKnown(definition, `${path}: to`, [to]);
  yield* checkKnown(definition, `${path}: failureStatus`, [onFailure?.failureStatus]);
  yield* checkList(path, tasks);
  const isDeletion = on === definition.deletion?.status;
  if (to === on && !isDeletion) yield `${path} leads to its own status, so it would never end`;
  if (isDeletion && onFailure !== undefined)
    yield `${path} is the deletion flow, which always restarts after a failure; remove onFailure`;
}

function* checkList(path: string, tasks: readonly AnyTask[]): Generator<string> {
  if (tasks.length === 0 || tasks.length > MAX_PARTS)
    yield `${path} has ${tasks.length} tasks; 1 to ${MAX_PARTS} are allowed`;
  for (const [index, task] of tasks.entries()) {
    if (!isTask(task))
      yield `${path}: tasks[${index}] is ${JSON.stringify(task)}; create it with task, wait or each`;
  }
}

function* checkTask(task: AnyTask): Generator<string> {
  const path = `task "${task.name}"`;
  if (task.sort === 'each') {
    const { parallel = 1 } = task;
    if (!Number.isInteger(parallel) || parallel < 1 || parallel > MAX_PARALLEL)
      yield `${path}: parallel is ${parallel}; 1 to ${MAX_PARALLEL} are allowed`;
    yield* checkList(path, task.tasks);
    return;
  }
  for (const time of [task.deadline, task.sort === 'task' ? task.timeout : undefined]) {
    if (time !== undefined && (parseDuration(time) ?? 0) <= 0)
      yield `${path}: "${time}" is not a duration such as 30s or 5m`;
  }
}
