/** Flows and their tasks. Tasks are values, so the compiler checks that a flow's plan has what each of its tasks reads. */
import type { Attempt, Look, Step } from './context.js';
import type { Kind, StatusOf } from './kind.js';
import type { GoTo, Pending } from './outcomes.js';

export type Awaitable<T> = T | Promise<T>;

/** Such as `90s` or `30m`. */
export type Duration = `${number}${'ms' | 's' | 'm' | 'h'}`;

interface StepOptions {
  /** For all attempts together (default 30m). It stands still while the object is paused or a peer is silent. */
  deadline?: Duration;
  /** Whether a person may skip it (default true). */
  skippable?: boolean;
}

export interface TaskOptions<K extends Kind, Plan> extends StepOptions {
  /** Brings something about. It may be called again at any point, so it looks before it acts. */
  run: (c: Attempt<K, Plan>) => Promise<void | Pending | GoTo<StatusOf<K>>>;
  /** Stops what `run` has begun under `c.key`, after it was cut or has failed. */
  settle?: (c: Attempt<K, Plan>) => Promise<void>;
  /** For one attempt (default 5m). */
  timeout?: Duration;
}

export interface WaitOptions<K extends Kind, Plan> extends StepOptions {
  /** One look. Between two looks the wait occupies no worker. */
  until: (c: Step<K, Plan>) => Awaitable<boolean | Pending | GoTo<StatusOf<K>>>;
}

export interface EachOptions<K extends Kind, Plan> {
  /** At most 200 distinct names. */
  items: (c: Step<K, Plan>) => Awaitable<readonly string[]>;
  /** What is done for each of them. */
  tasks: readonly (Task<K, Plan> | Wait<K, Plan>)[];
  /** How many items are under way at once, from 1 (default) to 32. */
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

/** What follows a counted failure. */
export type FailureRule<Status extends string = string> =
  /** Back to the first task with the same plan (the default); or, with a `failureStatus` that is not idle, to that status. */
  | { strategy?: 'retry over'; failureStatus?: Status; maxRetry?: number }
  | { strategy: 'retry from current'; failureStatus?: never; maxRetry?: number }
  /** Stand still until a person says retry, skip or reset. */
  | { strategy: 'Pause'; failureStatus?: never; maxRetry?: never };

export interface FlowOptions<K extends Kind, Plan> {
  /** The status that starts the flow. */
  on: StatusOf<K>;
  /** Chooses among the flows of one status: the first that says yes, or has no `when`. */
  when?: (c: Look<K>) => Awaitable<boolean>;
  /** The status after the last task (default: the first idle one). */
  to?: StatusOf<K>;
  /**
   * Decides, once, what must not be decided twice: random names, the uids to delete. JSON of at most 16 KiB.
   *
   * @param previous the earlier plan, when a flow starts over after its spec has changed
   */
  plan?: (c: Look<K>, previous: unknown) => Awaitable<Plan>;
  tasks: readonly AnyTask<K, NoInfer<Plan>>[];
  onFailure?: FailureRule<StatusOf<K>>;
  /** For a flow that must not stop halfway: what a cancel, or the deletion of a run, leads to. */
  onCut?: (c: Omit<Step<K>, 'plan' | 'item'>) => Awaitable<StatusOf<K> | 'finish'>;
}

/** A flow whose plan has been checked against its tasks. */
export type Flow<K extends Kind = Kind> = FlowOptions<K, unknown> & { name: string };

/** What flows of one kind are built with. The type argument of a task is the part of the plan that it reads. */
export interface Builders<K extends Kind> {
  /** An effect. */
  task: <Plan = unknown>(name: string, options: TaskOptions<K, Plan>) => Task<K, Plan>;
  /** A condition to wait for. */
  wait: <Plan = unknown>(name: string, options: WaitOptions<K, Plan>) => Wait<K, Plan>;
  /** A sub-flow for each of several items. After a failed item no other begins; a retry takes up the unfinished ones. */
  each: <Plan = unknown>(name: string, options: EachOptions<K, Plan>) => Each<K, Plan>;
  /** Tasks in order, from one status to another. */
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
