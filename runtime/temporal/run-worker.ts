import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from '@temporalio/worker';

/** Timings of {@link runWorker}, in milliseconds. */
export interface RunWorkerTimes {
  /** Interval between checks for a failed worker (default 1 s). */
  pollMs?: number;
  /** How long a failed worker may take to shut down (default 5 s). */
  shutdownMs?: number;
}

/**
 * Runs an SDK worker until it stops. The SDK's promise alone is not enough: a failed worker, such as one stopped while
 * Temporal is unreachable, waits for its pollers before the promise settles, and waits forever if they get no response.
 * It accepts no tasks in that state, so the process must exit and be restarted.
 *
 * @throws the error of `worker.run()`, or an Error if the worker has failed and does not shut down.
 */
export async function runWorker(
  worker: Pick<Worker, 'run' | 'getState'>,
  { pollMs = 1000, shutdownMs = 5000 }: RunWorkerTimes = {},
): Promise<void> {
  const finished = new AbortController();
  try {
    await Promise.race([
      worker.run(),
      rejectIfStuckAfterFailure(worker, { pollMs, shutdownMs }, finished.signal),
    ]);
  } finally {
    finished.abort();
  }
}

/**
 * Runs several workers in one process until they all stop.
 *
 * @throws as soon as one of them throws, because a process that does only part of its work must exit
 */
export async function runWorkers(
  workers: readonly Pick<Worker, 'run' | 'getState'>[],
  times?: RunWorkerTimes,
): Promise<void> {
  await Promise.all(workers.map((worker) => runWorker(worker, times)));
}

async function rejectIfStuckAfterFailure(
  worker: Pick<Worker, 'getState'>,
  { pollMs, shutdownMs }: Required<RunWorkerTimes>,
  finished: AbortSignal,
): Promise<void> {
  try {
    while (worker.getState() !== 'FAILED') await sleep(pollMs, undefined, { signal: finished });
    await sleep(shutdownMs, undefined, { signal: finished });
  } catch (error) {
    if (finished.aborted) return;
    throw error;
  }
  throw new Error(
    'the Temporal worker has failed and did not shut down; see the errors above, and check that Temporal is reachable',
  );
}
