import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';

/** A work queue of keys. Different keys are processed concurrently, but the same key never is. */
export interface KeyQueue {
  add(key: string): void;
  /** Resolves once the signal has aborted and no key is being processed. */
  run(signal: AbortSignal): Promise<void>;
}

const FAILED_MS = 500;

/**
 * Creates a controller-style work queue.
 *
 * @param options.handle reconciles one key and returns the requeue delay in milliseconds, if any
 */
export function createQueue(options: {
  name: string;
  handle: (key: string) => Promise<number | undefined>;
  log: (line: string) => void;
  workers?: number;
}): KeyQueue {
  const { name, handle, log, workers = 8 } = options;
  const due = new Set<string>();
  const busy = new Set<string>();
  const again = new Map<string, NodeJS.Timeout>();
  let wake: () => void = () => undefined;
  const add = (key: string): void => {
    clearTimeout(again.get(key));
    again.delete(key);
    due.add(key);
    wake();
  };
  const look = async (key: string): Promise<void> => {
    busy.add(key);
    let after: number | undefined;
    try {
      after = await handle(key);
    } catch (error) {
      log(`${name} ${key}: ${errorMessage(error)}`);
      after = FAILED_MS;
    }
    busy.delete(key);
    if (after !== undefined && !due.has(key)) {
      clearTimeout(again.get(key));
      again.set(
        key,
        setTimeout(() => add(key), Math.max(after, 1)),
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
          if (busy.size >= workers) break;
          if (busy.has(key)) continue;
          due.delete(key);
          void look(key);
        }
        await woken;
      }
      for (const timer of again.values()) clearTimeout(timer);
      while (busy.size > 0) await sleep(20);
    },
  };
}
