/** Long polling (T17.1). */
import { setTimeout as sleep } from 'node:timers/promises';
import type { StateStore } from '../store/state-store.js';
import { RequestRefused } from './http/refusal.js';

/** The maximum wait of one request. */
const MAX_WAIT_S = 60;
/** How often to reread the store, because another replica may have made the change. */
const POLL_MS = 1000;

/** Parses an integer query parameter. @throws RequestRefused `BadRequest` */
export function parseIntegerParam(
  query: URLSearchParams,
  name: string,
  defaultValue: number,
  max: number,
): number {
  const value = Number(query.get(name) ?? defaultValue);
  if (!Number.isInteger(value) || value > max)
    throw new RequestRefused('BadRequest', `${name} must be an integer no greater than ${max}`);
  return value;
}

/** Parses the `wait` parameter into milliseconds. @throws RequestRefused `BadRequest` */
export const parseWaitMs = (query: URLSearchParams): number =>
  Math.max(0, parseIntegerParam(query, 'wait', 0, MAX_WAIT_S)) * 1000;

/**
 * Returns the value as soon as it has changed, or its current value when the wait times out.
 *
 * @param of.id the ID of an operation, or of a run when waiting for its tasks
 * @param of.signal ends the wait
 */
export async function longPoll<T>(
  store: StateStore,
  of: { id: string; waitMs: number; signal: AbortSignal },
  { read, hasChanged }: { read: () => Promise<T>; hasChanged: (found: T) => boolean },
): Promise<T> {
  const { id, waitMs, signal } = of;
  const deadline = Date.now() + waitMs;
  for (;;) {
    const change = nextChange(store, id, signal);
    try {
      const found = await read();
      const left = deadline - Date.now();
      if (hasChanged(found) || left <= 0 || signal.aborted) return found;
      await Promise.race([change.seen, sleep(Math.min(left, POLL_MS), undefined, { ref: false })]);
    } finally {
      change.end();
    }
  }
}

/** Subscribes before the read, so that no change is missed. */
function nextChange(
  store: StateStore,
  id: string,
  signal: AbortSignal,
): { seen: Promise<void>; end: () => void } {
  let end: () => void = () => undefined;
  const seen = new Promise<void>((resolve) => {
    const unsubscribe = store.onChange(id, resolve);
    const onAbort = (): void => resolve();
    signal.addEventListener('abort', onAbort, { once: true });
    end = () => {
      unsubscribe();
      signal.removeEventListener('abort', onAbort);
    };
  });
  return { seen, end };
}
