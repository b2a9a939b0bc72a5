/** The client that task and notification activities use to call `drover-server`. */
import {
  OPERATIONS_PATH,
  type OperationRecord,
  type OperationView,
} from '../../../api/terraform/operation.js';
import { operationId } from '../../../api/terraform/operation-terms.js';
import { RUNS_PATH, type RunPin, type StoredPlan } from '../../../api/terraform/run-pin.js';
import type {
  TaskCall,
  TaskQuery,
  TaskResults,
  TaskResultView,
  TaskSent,
  TaskStageName,
} from '../../../api/terraform/run-task.js';
import { ServerRefused, type ServerRequests } from '../../../components/terraform/shared/server-requests.js';

/** Every method may throw `ServerRefused` or `ServerUnavailable`. */
export interface TaskServer {
  pin(run: string): Promise<RunPin>;
  /** Returns undefined if the run has no plan yet. */
  plan(run: string): Promise<StoredPlan | undefined>;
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
  return {
    pin: (run) => requests.json('GET', runPath(run, 'pin')),
    plan: (run) => undefinedOnRejection('NotStored', requests.json<StoredPlan>('GET', runPath(run, 'plan'))),
    async apply(run) {
      const path = `${OPERATIONS_PATH}/${encodeURIComponent(operationId(run, { kind: 'apply' }))}`;
      return (await undefinedOnRejection('UnknownOperation', requests.json<OperationView>('GET', path)))
        ?.record;
    },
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

const undefinedOnRejection = <T>(reason: string, request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (error instanceof ServerRefused && error.reason === reason) return undefined;
    throw error;
  });
