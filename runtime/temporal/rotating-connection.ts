/**
 * Keeps a connection to Temporal valid while its certificate and API key rotate. The SDK fixes a connection's
 * certificate when it connects, so new credentials need a new connection, which workers and clients must then use.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  Logger,
  NativeConnection,
  NativeConnectionOptions,
  Worker,
  WorkerPlugin,
} from '@temporalio/worker';
import { errorMessage } from '../../api/core/errors.js';

const CHECK_INTERVAL_MS = 10_000;

/**
 * Connects, and reconnects whenever `readOptions` returns something new. If the new credentials are unusable, such as
 * a certificate whose key has not been written yet, the previous connection stays in use until the next check.
 *
 * @param connect must fail if the server rejects the credentials
 * @returns an object that always forwards to the current connection
 */
export async function openRotatingConnection({
  readOptions,
  connect,
  log,
}: {
  readOptions: () => NativeConnectionOptions;
  connect: (options: NativeConnectionOptions) => Promise<NativeConnection>;
  log: Pick<Logger, 'info' | 'warn'>;
}): Promise<NativeConnection> {
  const workers = new Set<Worker>();
  const plugins = [createWorkerTracker(workers)];
  let options = readOptions();
  let current = await connect({ ...options, plugins });
  let lastProblem: string | undefined;
  let isClosed = false;

  async function rotate(): Promise<void> {
    const next = readOptions();
    if (isDeepStrictEqual(next, options)) return;
    const fresh = await connect({ ...next, plugins });
    if (isClosed) return fresh.close();
    // The SDK releases a worker's previous connection, so `current` must still be that one.
    for (const worker of workers) worker.connection = fresh;
    const previous = current;
    [options, current, lastProblem] = [next, fresh, undefined];
    log.info('reconnected to Temporal with new credentials');
    // Calls in flight finish on the previous connection.
    await previous.close();
  }

  function reportProblem(error: unknown): void {
    const problem = errorMessage(error);
    if (problem !== lastProblem) log.warn(`cannot use the changed Temporal credentials yet: ${problem}`);
    lastProblem = problem;
  }

  const timer = setTimeout(() => {
    void rotate()
      .catch(reportProblem)
      .then(() => isClosed || timer.refresh());
  }, CHECK_INTERVAL_MS).unref();

  return forwardTo(() => current, {
    workflowService: forwardTo(() => current.workflowService),
    operatorService: forwardTo(() => current.operatorService),
    close() {
      isClosed = true;
      clearTimeout(timer);
      return current.close();
    },
  });
}

/** The SDK applies a connection's plugins to every worker that uses it. */
const createWorkerTracker = (workers: Set<Worker>): WorkerPlugin => ({
  name: 'drover.credential-rotation',
  runWorker(worker, next) {
    workers.add(worker);
    return next(worker).finally(() => workers.delete(worker));
  },
});

/** Returns an object that reads each member from `overrides`, or else from whatever `target` returns at that time. */
function forwardTo<T extends object>(target: () => T, overrides: Partial<T> = {}): T {
  return new Proxy(Object.create(Object.getPrototypeOf(target()) as object) as T, {
    get(_, key) {
      if (Object.hasOwn(overrides, key)) return overrides[key as keyof T];
      const member: unknown = Reflect.get(target(), key);
      return typeof member === 'function' ? (member.bind(target()) as unknown) : member;
    },
  });
}
