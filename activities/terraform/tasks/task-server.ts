/** The client that task and notification activities use to call `drover-server`. */
import {
  OPERATIONS_PATH,
  type OperationRecord,
  type OperationView,
} from '../../../api/terraform/operation/operation.js';
import { operationId } from '../../../api/terraform/operation/terms.js';
import { RUNS_PATH, type RunPin, type RunSnapshot, type StoredPlan } from '../../../api/terraform/run-pin.js';
import type {
  TaskCall,
  TaskQuery,
  TaskResults,
  TaskResultView,
  TaskSent,
  TaskStageName,
} from '../../../api/terraform/run-task.js';
import { ServerRefused, type ServerRequests } from '../../../runtime/terraform/server-requests.js';
import type { DeliveryAttempt } from '../../../api/terraform/deliveries.js';
import type { PlanExcerpt } from '../../../api/terraform/review.js';

/** Every method may throw `ServerRefused` or `ServerUnavailable`. */
export interface TaskServer {
  pin(run: string): Promise<RunPin>;
  /** Like `pin`, but returns undefined while the run is queued. */
  findPin(run: string): Promise<RunPin | undefined>;
  notice(run: string): Promise<RunPin | undefined>;
  recordDelivery(run: string, attempt: DeliveryAttempt): Promise<void>;
  planExcerpt(run: string): Promise<PlanExcerpt | undefined>;
  /** Returns undefined if the run has no plan yet. */
  plan(run: string): Promise<StoredPlan | undefined>;
  /** Returns undefined if the run has not fetched its inputs yet. */
  snapshot(run: string): Promise<RunSnapshot | undefined>;
  /** Returns the latest plan operation, or undefined if there is none. */
  lastPlan(run: string): Promise<OperationRecord | undefined>;
  /** Returns undefined if the run has no apply. */
  apply(run: string): Promise<OperationRecord | undefined>;
  call(run: string, stage: TaskStageName, task: string): Promise<TaskCall>;
  sent(run: string, stage: TaskStageName, task: string, sent: TaskSent): Promise<TaskResultView>;
  /** @param query long-polls until the results differ from `query.seen` */
  results(run: string, stage: TaskStageName, query?: Required<TaskQuery>): Promise<TaskResults>;
  cancel(run: string, stage: TaskStageName): Promise<TaskResults>;
}

/** @param requests a client whose paths are relative to the server root */
export function createTaskServer(requests: Pick<ServerRequests, 'json'>): TaskServer {
  const runPath = (run: string, path: string): string => `${RUNS_PATH}/${encodeURIComponent(run)}/${path}`;
  const stagePath = (run: string, stage: TaskStageName, path = ''): string =>
    runPath(run, `tasks/${encodeURIComponent(stage)}${path}`);
  const taskPath = (run: string, stage: TaskStageName, task: string, path: string): string =>
    stagePath(run, stage, `/${encodeURIComponent(task)}/${path}`);
  const readRecord = async (id: string): Promise<OperationRecord | undefined> => {
    const request = requests.json<OperationView>('GET', `${OPERATIONS_PATH}/${encodeURIComponent(id)}`);
    return (await undefinedOnRejection(['UnknownOperation'], request))?.record;
  };
  const lastPlan = async (run: string, n = 1): Promise<OperationRecord | undefined> => {
    const record = await readRecord(operationId(run, { kind: 'plan', n }));
    return record && ((await lastPlan(run, n + 1)) ?? record);
  };
  const find = <T>(run: string, path: string): Promise<T | undefined> =>
    undefinedOnRejection(['NotStored', 'UnknownOperation'], requests.json<T>('GET', runPath(run, path)));
  return {
    findPin: (run) => find(run, 'pin'),
    notice: (run) => find(run, 'notice'),
    planExcerpt: (run) => find(run, 'plan-excerpt'),
    recordDelivery: (run, attempt) => requests.json('POST', runPath(run, 'deliveries'), attempt),
    pin: (run) => requests.json('GET', runPath(run, 'pin')),
    plan: (run) =>
      undefinedOnRejection(['NotStored'], requests.json<StoredPlan>('GET', runPath(run, 'plan'))),
    snapshot: (run) =>
      undefinedOnRejection(['NotStored'], requests.json<RunSnapshot>('GET', runPath(run, 'snapshot'))),
    lastPlan,
    apply: (run) => readRecord(operationId(run, { kind: 'apply' })),
    call: (run, stage, task) => requests.json('POST', taskPath(run, stage, task, 'call'), {}),
    sent: (run, stage, task, sent) => requests.json('POST', taskPath(run, stage, task, 'sent'), sent),
    results: (run, stage, query) =>
      requests.json(
        'GET',
        stagePath(run, stage, query === undefined ? '' : `?seen=${query.seen}&wait=${query.wait}`),
      ),
    cancel: (run, stage) => requests.json('POST', stagePath(run, stage, '/cancel'), {}),
  };
}

const undefinedOnRejection = <T>(reasons: readonly string[], request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (error instanceof ServerRefused && reasons.includes(error.reason)) return undefined;
    throw error;
  });
