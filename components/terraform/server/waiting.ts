/** Answers that wait for something new (T17.1). */
import { setTimeout as sleep } from 'node:timers/promises';
import type { StateStore } from '../store/state-store.js';
import { Refusal } from './http/refusal.js';

/** Longest wait of one request. */
const MAX_WAIT_S = 60;
/** Another server may have changed what is waited for: it is looked at this often. */
const LOOK_MS = 1000;

/** @returns a number of a query. @throws Refusal `BadRequest` */
export function numberOf(query: URLSearchParams, name: string, byDefault: number, max: number): number {
  const value = Number(query.get(name) ?? byDefault);
  if (!Number.isInteger(value) || value > max)
    throw new Refusal('BadRequest', `${name} must be a whole number up to ${max}`);
  return value;
}

/** How long a request waits at most, in milliseconds. @throws Refusal `BadRequest` */
export const waitMsOf = (query: URLSearchParams): number =>
  Math.max(0, numberOf(query, 'wait', 0, MAX_WAIT_S)) * 1000;

/**
 * What is there once it is new, or as it is when the time is over.
 *
 * @param of.id of an operation, or of a run for its tasks
 * @param of.signal ends the wait
 */
export async function waitForNews<T>(
  store: StateStore,
  of: { id: string; waitMs: number; signal: AbortSignal },
  { read, isNews }: { read: () => Promise<T>; isNews: (found: T) => boolean },
): Promise<T> {
  const { id, waitMs, signal } = of;
  const deadline = Date.now() + waitMs;
  for (;;) {
    const change = nextChange(store, id, signal);
    try {
      const found = await read();
      const left = deadline - Date.now();
      if (isNews(found) || left <= 0 || signal.aborted) return found;
      await Promise.race([change.seen, sleep(Math.min(left, LOOK_MS), undefined, { ref: false })]);
    } finally {
      change.end();
    }
  }
}

/** Listens before it is looked, so that nothing falls between. */
function nextChange(
  store: StateStore,
  id: string,
  signal: AbortSignal,
): { seen: Promise<void>; end: () => void } {
  let end: () => void = () => undefined;
  const seen = new Promise<void>((resolve) => {
    const over = store.onChange(id, resolve);
    const gone = (): void => resolve();
    signal.addEventListener('abort', gone, { once: true });
    end = () => {
      over();
      signal.removeEventListener('abort', gone);
    };
  });
  return { seen, end };
}
