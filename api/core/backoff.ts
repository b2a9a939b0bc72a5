/** Initial and maximum delay between attempts, in milliseconds. */
export interface Backoff {
  minMs: number;
  maxMs: number;
}

/** Enough doublings to reach any maximum delay. More would exceed the safe integer range. */
const MAX_DOUBLINGS = 30;

/**
 * Returns the delay before the next attempt, in milliseconds. The delay doubles after each failure, and jitter shortens
 * it by up to half so that callers that failed together do not retry together.
 *
 * @param failures number of consecutive failures, at least 1
 * @param random a number between 0 and 1
 */
export function backoffMs({ minMs, maxMs }: Backoff, failures: number, random = Math.random()): number {
  const doublings = Math.min(failures - 1, MAX_DOUBLINGS);
  return Math.min(maxMs, minMs * 2 ** doublings) * (0.5 + random / 2);
}
