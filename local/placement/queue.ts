import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';

/** A work queue of keys. Different keys are processed concurrently, but the same key never is. */
export interface SimWorkQueue {
  add(key: string): void;
  /** Resolves once the signal has aborted and no key is being processed. */
  run(signal: AbortSignal): Promise<void>;
}

const RETRY_MS = 500;
const DEFAULT_WORKERS = 8;

/**
 * Creates a controller-style work queue.
 *
 * @param options.handle reconciles one key and returns the requeue delay in milliseconds, if any
 */
export function createSimWorkQueue(options: {
  name: string;
  handle: (key: string) => Promise<number | undefined>;
  log: (line: string) => void;
  /** How many keys may be processed at once, if not the default. */
  workers?: () => number | undefined;
}): SimWorkQueue {
  const { name, handle, log, workers } = options;
  const due = new Set<string>();
  const busy = new Set<string>();
  const requeueTimers = new Map<string, NodeJS.Timeout>();
  let wake: () => void = () => undefined;
  const add = (key: string): void => {
    clearTimeout(requeueTimers.get(key));
    requeueTimers.delete(key);
    due.add(key);
    wake();
  };
  const processKey = async (key: string): Promise<void> => {
    busy.add(key);
    let requeueMs: number | undefined;
    try {
      requeueMs = await handle(key);
    } catch (error) {
      log(`${name} ${key}: ${errorMessage(error)}`);
      requeueMs = RETRY_MS;
    }
    busy.delete(key);
    if (requeueMs !== undefined && !due.has(key)) {
      clearTimeout(requeueTimers.get(key));
      requeueTimers.set(
        key,
        setTimeout(() => add(key), Math.max(requeueMs, 1)),
      );
    }
    wake();
  };
  return {
    add,
    async run(signal) {
      signal.addEventListener('abort', () => wake(), { once: true });
      while (!signal.aborted) {
        const woken = new Promise<void>((resolve) => (wake = resolve));
        for (const key of due) {
          if (busy.size >= (workers?.() ?? DEFAULT_WORKERS)) break;
          if (busy.has(key)) continue;
          due.delete(key);
          void processKey(key);
        }
        await woken;
      }
      for (const timer of requeueTimers.values()) clearTimeout(timer);
      while (busy.size > 0) await sleep(20);
    },
  };
}
