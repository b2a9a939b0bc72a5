/** Hands operations to runners on this host (T2.5, T7.2, T7.4). */
import { ServerRefused } from '../../components/terraform/shared/server-requests.js';
import type { StartAnswer, TfExecutingActivities } from '../../workflows/terraform/contract-activities.js';
import type { Host, Start } from './host.js';
import type { IacServer } from './iac-server.js';
import { isOver } from './operation-news.js';
import { refused } from './refusals.js';
import { refuseForeign } from './watch.js';

/** What is to be started. */
export type StartTask = Parameters<TfExecutingActivities['tfStartOperation']>[0];

/** Refusals that say that nothing is to be started. */
export const ENDS: ReadonlySet<string> = new Set([
  'UnknownOperation',
  'Begun',
  'Ended',
  'Forbidden',
  'BadRequest',
  'NoPermit',
  'TasksNotPassed',
]);

/**
 * Starts an operation here, or goes on with it. What each crash leaves:
 *
 * | The worker dies               | There is                    | Mended by                                          |
 * | ----------------------------- | --------------------------- | -------------------------------------------------- |
 * | before the order is written   | a prepared record           | the next try, here or elsewhere: `prepare` repeats |
 * | before the runner is started  | a folder with an order      | the next try here; elsewhere: the first to begin   |
 * | before it has answered        | a runner                    | the next try, which finds the folder taken         |
 */
export async function startOnHost(
  { server, host }: { server: IacServer; host: Host },
  task: StartTask,
  signal?: AbortSignal,
): Promise<StartAnswer> {
  refuseForeign(task.run, task.operation);
  let answer: StartAnswer = { kind: 'started', hostId: host.id, host: host.name };
  const prepare = async (): Promise<Start | undefined> => {
    const asked = await ask(server, host, task);
    if (asked.kind !== 'prepared') {
      answer = asked;
      return undefined;
    }
    return asked.start;
  };
  const { since = Date.now(), waitMs = 0 } = task;
  const outcome = await host.start(task.operation, prepare, {
    since,
    waitMs,
    ...(signal !== undefined && { signal }),
  });
  if (outcome !== 'full') return answer;
  return { kind: 'full', message: `${host.name} has as many engines as it may have` };
}

/** Asks the server for an operation. Refusals are answers. */
async function ask(
  server: IacServer,
  host: Host,
  { run, operation, place }: StartTask,
): Promise<StartAnswer | { kind: 'prepared'; start: Start }> {
  try {
    const found = await host.engine((await server.pin(run)).engine);
    if ('reason' in found) return refused(found.reason, found.message);
    const prepared = await server.prepare(operation, { executionMode: place.mode, hostId: host.id });
    const { record } = prepared;
    const other =
      record.state === 'started' && record.runner.hostId !== host.id ? record.runner.hostId : undefined;
    if (other !== undefined) return { kind: 'started', hostId: other, host: other };
    // How it ended is told to whoever watches it.
    if (isOver(record)) return { kind: 'started', hostId: host.id, host: host.name };
    return { kind: 'prepared', start: { prepared, engine: found.engine, server: server.address } };
  } catch (error) {
    if (error instanceof ServerRefused && ENDS.has(error.reason)) return refused(error.reason, error.message);
    throw error;
  }
}
