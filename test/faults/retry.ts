import { setTimeout as sleep } from 'node:timers/promises';
import { isAlreadyExists, isRetryable, KubeError } from '../../kube/error.js';

const MAX_MS = 180_000;

/** Retries until the API server accepts a request, because faults kill it and the bridge that serves admission. */
export async function retryUnderFaults<T>(work: () => Promise<T>): Promise<T> {
  const end = Date.now() + MAX_MS;
  const seen = new Map<string, number>();
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const text = error instanceof Error ? error.message.slice(0, 300) : String(error);
      seen.set(text, (seen.get(text) ?? 0) + 1);
      const isTransient = isRetryable(error) || (error instanceof KubeError && error.code === 401);
      if (!isTransient) throw error;
      if (Date.now() > end) {
        const times = [...seen].map(([message, count]) => `${count} times: ${message}`).join('; ');
        throw new Error(`still failing after ${MAX_MS / 1000} s; ${times}`, { cause: error });
      }
      await sleep(300);
    }
  }
}

/** Creates an object with retries. AlreadyExists counts as success, because an earlier response may have been lost. */
export async function createUnderFaults(create: () => Promise<unknown>): Promise<void> {
  await retryUnderFaults(async () => {
    try {
      await create();
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
    }
  });
}
