/** Sleeping and polling outside workflows. */
import { setTimeout as sleep } from 'node:timers/promises';

/** The maximum delay of a Node.js timer, in milliseconds, which is almost 25 days. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/** Limits a delay to the range of a timer. Outside it, Node.js fires at once and writes a warning that is not JSON. */
export const clampTimerDelay = (ms: number): number => Math.min(Math.max(ms, 0), MAX_TIMER_MS);

/** Waits for a time in milliseconds, at most `MAX_TIMER_MS`, or until the signal aborts. Never rejects. */
export const sleepUnlessAborted = (ms: number, signal: AbortSignal | undefined): Promise<void> =>
  sleep(clampTimerDelay(ms), undefined, { signal }).catch(() => undefined);

/** Adds up to 10% of jitter in either direction, so that replicas do not act in lockstep. */
export const addJitter = (ms: number): number => ms * (0.9 + Math.random() / 5);

/**
 * Reads until the value is the wanted one or the time is up, and returns the last value in either case.
 *
 * @throws the signal's reason
 */
export async function pollUntil<T>(
  read: () => T | Promise<T>,
  isDone: (value: T) => boolean,
  { timeoutMs, everyMs, signal }: { timeoutMs: number; everyMs: number; signal?: AbortSignal | undefined },
): Promise<T> {
  for (const deadline = Date.now() + timeoutMs; ; await sleepUnlessAborted(everyMs, signal)) {
    signal?.throwIfAborted();
    const value = await read();
    if (isDone(value) || Date.now() >= deadline) return value;
  }
}
