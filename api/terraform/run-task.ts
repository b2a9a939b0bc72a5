/**
 * The API that workers and the bridge use for a run's tasks (T10) on `drover-server`, under `/runs/v1/<run
 * UID>/tasks/`. `<task>` is the task's name within the run ({@link pinnedName}), URL-encoded because it may contain a
 * `/`.
 *
 * | Request                        | Caller         | Body -> response                                             |
 * | ------------------------------ | -------------- | ------------------------------------------------------------ |
 * | `GET <stage>`                  | bridge, worker | -> {@link TaskResults}; can wait: {@link TaskQuery}          |
 * | `POST <stage>/cancel`          | worker         | {} -> {@link TaskResults}; unfinished tasks are `cancelled`  |
 * | `POST <stage>/<task>/call`     | worker         | {} -> {@link TaskCall}: a request to send, or the result     |
 * | `POST <stage>/<task>/sent`     | worker         | {@link TaskSent} -> {@link TaskResultView}                   |
 * | `GET <stage>/<task>/outcomes`  | bridge, worker | -> JSON bytes; 404 `NotStored`                               |
 * | `POST <stage>/<task>/override` | bridge         | {@link TaskOverride} -> {@link TaskResultView}               |
 *
 * `GET /tasks/v1` returns {@link TaskFacts} to the bridge and workers. Until every mandatory `pre_plan` and `post_plan`
 * task has passed or been overridden, the run's `PUT permit` fails with `TasksNotPassed`. The same applies to
 * `pre_apply` tasks and the apply's `begin`.
 *
 * Task services call back on the public listener, with the token of their task result:
 *
 * | Request                                        | Content                                        |
 * | ---------------------------------------------- | ---------------------------------------------- |
 * | `PATCH /api/v2/task-results/<id>/callback`     | the result, as JSON:API or plain JSON          |
 * | `PATCH /api/v1/run-task-results/<id>/callback` | the same                                       |
 * | `GET /api/v2/task-results/<id>/plan-json`      | the engine's plan JSON, and nothing else       |
 * | `GET /api/v2/task-results/<id>/resource-changes` | the plan's changes, without values           |
 * | `GET /api/v2/task-results/<id>/configuration`  | the configuration archive                      |
 */
import type { PinnedRunTask, RunPin } from './run-pin.js';

/** The endpoint that reports whether tasks can be called at all. */
export const TASKS_PATH = '/tasks/v1';

/** A stage at which tasks are called. */
export type TaskStageName = PinnedRunTask['stages'][number];

/** Returns the name of a task or target within a run: `name` in the run's own namespace, otherwise `namespace/name`. */
export const pinnedName = (
  pin: Pick<RunPin, 'namespace'>,
  { namespace, name }: Pick<PinnedRunTask, 'namespace' | 'name'>,
): string => (namespace === pin.namespace ? name : `${namespace}/${name}`);

/** The server's settings for tasks. */
export interface TaskFacts {
  /** The base URL for callbacks. If absent, no task is called (`NoPublicUrl`). */
  publicUrl?: string;
}

/** Result of a task (T10.6). */
export interface TaskResultView {
  name: string;
  stage: TaskStageName;
  enforcementLevel: 'advisory' | 'mandatory';
  status:
    | 'pending'
    | 'running'
    | 'passed'
    | 'failed'
    | 'error'
    | 'timeout'
    | 'overridden'
    | 'unreachable'
    | 'cancelled';
  message?: string;
  url?: string;
  startedAt?: string;
  completedAt?: string;
  overrideBy?: string;
  overrideAt?: string;
}

/** The results of all tasks of a stage, in pin order. */
export interface TaskResults {
  results: TaskResultView[];
}

/**
 * Long-poll parameters for the results of a stage. Tasks that are past their deadline are ended before the response is
 * sent.
 */
export interface TaskQuery {
  /**
   * The `taskDigest` of the known results. The server waits for a change, and returns the current results on timeout.
   */
  seen?: string;
  /** The maximum wait in seconds, up to 60. Default 0. */
  wait?: number;
}

/** The values needed to build a request to a task. */
export interface TaskRequestFacts {
  id: string;
  token: string;
  callbackUrl: string;
  configurationUrl: string;
  /** Set once a plan exists. */
  planJsonUrl?: string;
  resourceChangesUrl?: string;
  /** The attempt number, at most five. */
  attempt: number;
}

/** A task's current result, and the request to send to it, if any. */
export interface TaskCall {
  result: TaskResultView;
  request?: TaskRequestFacts;
}

/** The outcome of sending a request. */
export type TaskSent =
  | { kind: 'acknowledged' }
  /** A retry may help. */
  | { kind: 'again'; message: string }
  /** A retry cannot help: the request was not sent, or is not allowed. */
  | { kind: 'error'; message: string };

/** A user's override of a task result. */
export interface TaskOverride {
  by: string;
  comment: string;
}
