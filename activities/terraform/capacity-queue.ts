/** The queue of operations that wait for capacity on a host. The one that has waited longest starts first (T2.5). */
import { setTimeout as sleep } from 'node:timers/promises';

export interface CapacityWaitOptions {
  /** When the operation first tried to start on any host, in milliseconds since the Unix epoch. */
  since: number;
  /** How long it may wait in this queue. */
  waitMs: number;
  signal?: AbortSignal;
}

/** Retries `attempt` whenever the caller is first in the queue, until there is capacity or the wait times out. */
export type WaitForHostCapacity = <T>(
  options: CapacityWaitOptions,
  attempt: () => Promise<T | 'full'>,
) => Promise<T | 'full'>;

const POLL_MS = 200;

export function createCapacityQueue(): WaitForHostCapacity {
  const waiting = new Set<CapacityWaitOptions>();
  return async (options, attempt) => {
    const { since, waitMs, signal } = options;
    const deadline = Date.now() + waitMs;
    try {
      for (;;) {
        const isFirst = [...waiting].every((other) => other.since >= since);
        const outcome = isFirst ? await attempt() : 'full';
        if (outcome !== 'full' || Date.now() >= deadline) return outcome;
        waiting.add(options);
        await sleep(POLL_MS);
        signal?.throwIfAborted();
      }
    } finally {
      waiting.delete(options);
    }
  };
}
