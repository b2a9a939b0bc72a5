/** Flows and their tasks. Tasks are values, so the compiler checks that a flow's plan has what each of its tasks reads. */
import type { Attempt, ReadContext, Step } from './context.js';
import type { Kind, StatusOf } from './kind.js';
import type { GoTo, Pending } from './outcomes.js';

export type Awaitable<T> = T | Promise<T>;

/** For example, `90s` or `30m`. */
export type Duration = `${number}${'ms' | 's' | 'm' | 'h'}`;

interface StepOptions {
  /**
   * Time limit for all attempts together (default 30m). The clock stops while the object is paused or a peer is
   * unreachable.
   */
  deadline?: Duration;
  /** Whether a user may skip the task (default true). */
  skippable?: boolean;
}

export interface TaskOptions<K extends Kind, Plan> extends StepOptions {
  /** Performs a side effect. It can be called again at any point, so it must check the current state before it acts. */
  run: (c: Attempt<K, Plan>) => Promise<void | Pending | GoTo<StatusOf<K>>>;
  /** Stops what `run` started under `c.key`, after `run` was interrupted or failed. */
  settle?: (c: Attempt<K, Plan>) => Promise<void>;
  /** Time limit for one attempt (default 5m). */
  timeout?: Duration;
}

export interface WaitOptions<K extends Kind, Plan> extends StepOptions {
  /** Checks the condition once. The wait uses no worker between checks. */
  until: (c: Step<K, Plan>) => Awaitable<boolean | Pending | GoTo<StatusOf<K>>>;
}

export interface EachOptions<K extends Kind, Plan> {
  /** At most 200 distinct names. */
  items: (c: Step<K, Plan>) => Awaitable<readonly string[]>;
  /** The tasks to run for each item. */
  tasks: readonly (Task<K, Plan> | Wait<K, Plan>)[];
  /** How many items are processed concurrently, from 1 (default) to 32. */
  parallel?: number;
}

export type Task<K extends Kind = Kind, Plan = unknown> = TaskOptions<K, Plan> & {
  sort: 'task';
  name: string;
};
export type Wait<K extends Kind = Kind, Plan = unknown> = WaitOptions<K, Plan> & {
  sort: 'wait';
  name: string;
};
export type Each<K extends Kind = Kind, Plan = unknown> = EachOptions<K, Plan> & {
  sort: 'each';
  name: string;
};
export type AnyTask<K extends Kind = Kind, Plan = unknown> = Task<K, Plan> | Wait<K, Plan> | Each<K, Plan>;

/** What happens after a counted failure. */
export type FailureRule<Status extends string = string> =
  /**
   * Restart from the first task with the same plan (the default). If `failureStatus` is set and is not idle, move to
   * that status instead.
   */
  | { strategy?: 'retry over'; failureStatus?: Status; maxRetry?: number }
  | { strategy: 'retry from current'; failureStatus?: never; maxRetry?: number }
  /** Stop until a user requests a retry, skip or reset. */
  | { strategy: 'Pause'; failureStatus?: never; maxRetry?: never };

export interface FlowOptions<K extends Kind, Plan> {
  /** The status that starts the flow. */
  on: StatusOf<K>;
  /** Selects among the flows of one status: the first flow whose `when` returns true, or that has no `when`, runs. */
  when?: (c: ReadContext<K>) => Awaitable<boolean>;
  /** The status after the last task (default: the first idle one). */
  to?: StatusOf<K>;
  /**
   * Computes, once, the values that must not change between attempts, such as random names or the uids to delete. The
   * result must be JSON of at most 16 KiB.
   *
   * @param previous the earlier plan, when a flow restarts after the spec has changed
   */
  plan?: (c: ReadContext<K>, previous: unknown) => Awaitable<Plan>;
  tasks: readonly AnyTask<K, NoInfer<Plan>>[];
  onFailure?: FailureRule<StatusOf<K>>;
  /** For a flow that must not stop halfway: decides what happens when the flow is cancelled or its run is deleted. */
  onCut?: (c: Omit<Step<K>, 'plan' | 'item'>) => Awaitable<StatusOf<K> | 'finish'>;
}

/** A flow whose plan has been checked against its tasks. */
export type Flow<K extends Kind = Kind> = FlowOptions<K, unknown> & { name: string };

/** Builders for the flows of one kind. A task's type argument is the part of the plan that it reads. */
export interface Builders<K extends Kind> {
  /** A step with side effects. */
  task: <Plan = unknown>(name: string, options: TaskOptions<K, Plan>) => Task<K, Plan>;
  /** A condition to wait for. */
  wait: <Plan = unknown>(name: string, options: WaitOptions<K, Plan>) => Wait<K, Plan>;
  /** Runs a sub-flow for each item. After an item fails, no new item starts; a retry resumes the unfinished items. */
  each: <Plan = unknown>(name: string, options: EachOptions<K, Plan>) => Each<K, Plan>;
  /** A sequence of tasks that leads from one status to another. */
  flow: {
    <Plan = never>(name: string, options: FlowOptions<K, Plan> & { plan: object }): Flow<K>;
    (name: string, options: FlowOptions<K, unknown>): Flow<K>;
  };
}

/** `task`, `wait`, `each` and `flow`, typed by the spec and the statuses of a kind. */
export const builders = <K extends Kind>(_kind: K): Builders<K> => ({
  task: (name, options) => ({ ...options, sort: 'task', name }),
  wait: (name, options) => ({ ...options, sort: 'wait', name }),
  each: (name, options) => ({ ...options, sort: 'each', name }),
  flow: (name: string, options: object) => ({ ...options, name }) as Flow<K>,
});
