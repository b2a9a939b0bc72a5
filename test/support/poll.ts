/** The polling loop of all tests. */
import { setTimeout as sleep } from 'node:timers/promises';

/** The default timeout. What takes a second or two on an idle machine can take far longer on a busy one. */
export const PATIENCE_MS = 170_000;

/** The interval grows so that polling does not become the machine's main load. */
const INTERVAL_MS = { first: 20, factor: 1.15, longest: 250 };

export interface PollOptions<T> {
  timeoutMs?: number | undefined;
  /** Describes the awaited state in the timeout error. */
  expected?: string | (() => string);
  /** Whether a value can no longer become the awaited one. The wait then fails at once. */
  isFinal?: (value: T) => boolean;
}

/** Calls `read` until `isDone` accepts the value, and returns that value. The timeout error shows the last one. */
export async function poll<T>(
  read: () => T | Promise<T>,
  isDone: (value: T) => unknown = (value) => value !== undefined && value !== false,
  options: number | PollOptions<T> = {},
): Promise<T> {
  const {
    timeoutMs = PATIENCE_MS,
    expected = String(isDone),
    isFinal,
  }: PollOptions<T> = typeof options === 'number' ? { timeoutMs: options } : options;
  const deadline = Date.now() + timeoutMs;
  for (let interval = INTERVAL_MS.first; ;) {
    const value = await read();
    if (isDone(value)) return value;
    const hasEnded = isFinal?.(value) === true;
    if (hasEnded || Date.now() > deadline) {
      const last = JSON.stringify((value as { status?: unknown } | undefined)?.status ?? value, undefined, 1);
      const description = typeof expected === 'string' ? expected : expected();
      const cause = hasEnded ? 'reached a terminal phase' : `timed out after ${timeoutMs} ms`;
      throw new Error(`${cause} while waiting for ${description}; last value: ${last}`);
    }
    await sleep(interval);
    interval = Math.min(interval * INTERVAL_MS.factor, INTERVAL_MS.longest);
  }
}

/** Polls until `read` returns something other than `undefined` or `false`, and returns it. */
export const pollFor = <T>(
  expected: string | (() => string),
  read: () => T | false | undefined | Promise<T | false | undefined>,
  timeoutMs?: number,
): Promise<T> => poll(read, undefined, { timeoutMs, expected }) as Promise<T>;
