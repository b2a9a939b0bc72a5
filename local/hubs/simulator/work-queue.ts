/** Enqueues a key to be reconciled, immediately or after a delay. */
export type SimulatorQueue = (key: string, afterMs?: number) => void;

const MAX_RUNNING = 16;
const RETRY_MS = 500;

/**
 * Creates a work queue with limited concurrency. It never processes the same key concurrently, and retries after an
 * error.
 *
 * @param clock.after sets a timer and returns a function that cancels it
 */
export function createSimulatorQueue(
  work: (key: string) => Promise<void>,
  clock: { now(): number; after(ms: number, then: () => void): () => void },
): SimulatorQueue {
  const waiting = new Set<string>();
  const running = new Set<string>();
  const timers = new Map<string, { at: number; cancel: () => void }>();

  function pump(): void {
    for (const key of waiting) {
      if (running.size >= MAX_RUNNING) return;
      if (running.has(key)) continue;
      waiting.delete(key);
      running.add(key);
      void work(key)
        .catch(() => add(key, RETRY_MS))
        .finally(() => {
          running.delete(key);
          pump();
        });
    }
  }

  function add(key: string, afterMs = 0): void {
    const at = clock.now() + afterMs;
    if ((timers.get(key)?.at ?? Infinity) <= at) return;
    timers.get(key)?.cancel();
    const cancel = clock.after(afterMs, () => {
      timers.delete(key);
      waiting.add(key);
      pump();
    });
    timers.set(key, { at, cancel });
  }

  return add;
}
