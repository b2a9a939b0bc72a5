/** Starts operations in runners on this host (T2.5, T7.2, T7.4). */
import { ServerRefused } from '../../runtime/terraform/server-requests.js';
import type { StartAnswer, TfExecutingActivities } from '../../workflows/terraform/contract/activities.js';
import type { EngineHost, OperationStartInput } from './host.js';
import type { IacServer } from './iac-server.js';
import { isOperationFinished } from './operation-update.js';
import { refusedAnswer } from './refusals.js';
import { assertOperationOfRun } from './watch.js';

export type StartTask = Parameters<TfExecutingActivities['tfStartOperation']>[0];

/** Rejections that mean the operation must not start. */
export const START_REJECTION_REASONS: ReadonlySet<string> = new Set([
  'UnknownOperation',
  'Begun',
  'Ended',
  'Forbidden',
  'BadRequest',
  'NoPermit',
  'TasksNotPassed',
]);

/**
 * Starts or resumes an operation on this host. Crash recovery:
 *
 * | The worker dies before | What remains              | Repaired by                                          |
 * | ---------------------- | ------------------------- | ---------------------------------------------------- |
 * | writing the order      | a prepared record         | a retry on any host; `prepare` is idempotent         |
 * | starting the runner    | a directory with an order | a retry here; elsewhere, the first to start wins     |
 * | returning its result   | a runner                  | a retry, which finds the directory already claimed   |
 */
export async function startOnHost(
  { server, host }: { server: IacServer; host: EngineHost },
  task: StartTask,
  signal?: AbortSignal,
): Promise<StartAnswer> {
  assertOperationOfRun(task.run, task.operation);
  let answer: StartAnswer = { kind: 'started', hostId: host.id, host: host.name };
  const prepare = async (): Promise<OperationStartInput | undefined> => {
    const result = await prepareOperation(server, host, task);
    if (result.kind !== 'prepared') {
      answer = result;
      return undefined;
    }
    return result.start;
  };
  const { since = Date.now(), waitMs = 0 } = task;
  const outcome = await host.start(task.operation, prepare, {
    since,
    waitMs,
    ...(signal !== undefined && { signal }),
  });
  if (outcome !== 'full') return answer;
  return { kind: 'full', message: `${host.name} is already running its maximum number of engines` };
}

/** Checks for an engine and prepares the operation on the server. Rejections are returned, not thrown. */
async function prepareOperation(
  server: IacServer,
  host: EngineHost,
  { run, operation, place }: StartTask,
): Promise<StartAnswer | { kind: 'prepared'; start: OperationStartInput }> {
  try {
    const found = await host.engines((await server.pin(run)).engine);
    if ('reason' in found) return refusedAnswer(found.reason, found.message);
    const prepared = await server.prepare(operation, { executionMode: place.mode, hostId: host.id });
    const { record } = prepared;
    const other =
      record.state === 'started' && record.runner.hostId !== host.id ? record.runner.hostId : undefined;
    if (other !== undefined) return { kind: 'started', hostId: other, host: other };
    // The watch activity reports how the operation ended.
    if (isOperationFinished(record)) return { kind: 'started', hostId: host.id, host: host.name };
    return { kind: 'prepared', start: { prepared, engines: found.engines, server: server.address } };
  } catch (error) {
    if (error instanceof ServerRefused && START_REJECTION_REASONS.has(error.reason))
      return refusedAnswer(error.reason, error.message);
    throw error;
  }
}
