import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for a time in milliseconds, or until the signal aborts. Never rejects. */
export const sleepUnlessAborted = (ms: number, signal: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal }).catch(() => undefined);

/** Adds up to 10% of jitter in either direction, so that replicas do not act in lockstep. */
export const addJitter = (ms: number): number => ms * (0.9 + Math.random() / 5);
