import type { Refusal } from '../../../api/core/refusal.js';

/** Tolerated clock skew. */
const MAX_CLOCK_SKEW_MS = 5 * 60_000;

/**
 * Checks that a request starts before its deadline. Objects stored in Git are created again when a hub is rebuilt, and
 * must not repeat an old request.
 *
 * @param asked.seconds how long after the request it may still start
 * @param options.again the fix to suggest to the user
 */
export function checkRequestTime(
  { requestedAt, seconds }: { requestedAt: string; seconds: number },
  { now, again }: { now: Date; again: string },
): Refusal<'RequestTooOld' | 'RequestedAhead'> | undefined {
  const requestedMs = Date.parse(requestedAt);
  if (requestedMs - now.getTime() > MAX_CLOCK_SKEW_MS) {
    return {
      reason: 'RequestedAhead',
      message: `not started: spec.requestedAt is ${requestedAt}, but the current time is ${now.toISOString()}; it may be at most five minutes in the future`,
    };
  }
  if (now.getTime() <= requestedMs + seconds * 1000) return undefined;
  return requestTooOld(
    `it was requested at ${requestedAt} and had to start within ${seconds}s (spec.startDeadlineSeconds)`,
    again,
  );
}

/** The refusal for a request that is too old or whose time is unknown. */
export const requestTooOld = (why: string, again: string): Refusal<'RequestTooOld'> => ({
  reason: 'RequestTooOld',
  message: `not started: ${why}; ${again} with a new name and spec.requestedAt set to the time of the request`,
});
