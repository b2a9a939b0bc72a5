/** Sleeping and polling outside workflows. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for a time in milliseconds, or until the signal aborts. Never rejects. */
export const sleepUnlessAborted = (ms: number, signal: AbortSignal | undefined): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined);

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
