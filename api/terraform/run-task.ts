/**
 * What workers and the bridge say to `drover-server` about the tasks of a run (T10), under `/runs/v1/<uid of the run>/tasks/`.
 * `<task>` is the name by which the run knows it ({@link pinnedName}), encoded: it may have a `/`.
 *
 * | Request                         | By             | Body -> answer                                                            |
 * | ------------------------------- | -------------- | ------------------------------------------------------------------------- |
 * | `GET <stage>`                   | bridge, worker | -> {@link TaskResults}; waits, see {@link TaskQuery}                       |
 * | `POST <stage>/cancel`           | worker         | {} -> {@link TaskResults}: what had no result is `cancelled`              |
 * | `POST <stage>/<task>/call`      | worker         | {} -> {@link TaskCall}: a request may leave, or there is a result         |
 * | `POST <stage>/<task>/sent`      | worker         | {@link TaskSent} -> {@link TaskResultView}                                |
 * | `GET <stage>/<task>/outcomes`   | bridge, worker | -> bytes of JSON; 404 `NotStored`                                         |
 * | `POST <stage>/<task>/override`  | bridge         | {@link TaskOverride} -> {@link TaskResultView}                            |
 *
 * `GET /tasks/v1`, by bridge and worker, says {@link TaskFacts}. While a mandatory task of `pre_plan` or `post_plan` was neither
 * passed nor overridden, `PUT permit` of its run is refused, and while one of `pre_apply` was not, so is `begin` of
 * its apply: `TasksNotPassed`.
 *
 * Who was called answers on the public listener, with the token of its result:
 *
 * | Request                                                | What                                              |
 * | ------------------------------------------------------ | ------------------------------------------------- |
 * | `PATCH /api/v2/task-results/<id>/callback`              | its result, as JSON:API or plain JSON             |
 * | `PATCH /api/v1/run-task-results/<id>/callback`          | the same                                          |
 * | `GET /api/v2/task-results/<id>/plan-json`               | the plan as the engine shows it, and nothing else |
 * | `GET /api/v2/task-results/<id>/resource-changes`        | what the plan changes, without values             |
 * | `GET /api/v2/task-results/<id>/configuration`           | the archive of the configuration                  |
 */
import type { PinnedRunTask, RunPin } from './run-pin.js';

/** Where it is said whether tasks can be called at all. */
export const TASKS_PATH = '/tasks/v1';

/** A stage at which tasks are called. */
export type TaskStageName = PinnedRunTask['stages'][number];

/** How a run names a task or a target: those of its own namespace by their name, others as `namespace/name`. */
export const pinnedName = (
  pin: Pick<RunPin, 'namespace'>,
  { namespace, name }: Pick<PinnedRunTask, 'namespace' | 'name'>,
): string => (namespace === pin.namespace ? name : `${namespace}/${name}`);

/** What the server says of itself. */
export interface TaskFacts {
  /** Where tasks answer; absent: they cannot, and none is called (`NoPublicUrl`). */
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

/** Results of all tasks of a stage, in the order of the pin. */
export interface TaskResults {
  results: TaskResultView[];
}

/** How to ask for the results of a stage; what is over time has ended by the answer. */
export interface TaskQuery {
  /** `taskDigest` of what is known: the answer waits for something else, and tells what there is when the time is over. */
  seen?: string;
  /** How long it waits at most, in seconds, up to 60. Default 0. */
  wait?: number;
}

/** What a request to a task is made with. */
export interface TaskRequestFacts {
  id: string;
  token: string;
  callbackUrl: string;
  configurationUrl: string;
  /** Once there is a plan. */
  planJsonUrl?: string;
  resourceChangesUrl?: string;
  /** Which request of at most five it is. */
  attempt: number;
}

/** What is to be done about a task. */
export interface TaskCall {
  result: TaskResultView;
  /** Absent: nothing is to be sent. */
  request?: TaskRequestFacts;
}

/** What became of a request. */
export type TaskSent =
  | { kind: 'acknowledged' }
  /** Another one may help. */
  | { kind: 'again'; message: string }
  /** None can help: nothing was sent, or nothing may be. */
  | { kind: 'error'; message: string };

/** Somebody answers for a result. */
export interface TaskOverride {
  by: string;
  comment: string;
}
