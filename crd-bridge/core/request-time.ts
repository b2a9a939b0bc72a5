import type { Refusal } from '../../api/core/refusal.js';

/** A clock may be so far ahead, in milliseconds. */
const AHEAD_MS = 5 * 60_000;

/**
 * Whether what is asked for begins in time: what is kept in Git is created again where a hub is rebuilt, and must not begin
 * once more what was asked for long ago.
 *
 * @param asked.seconds in which it has to start after it was asked for
 * @param options.again what to do instead, for a person
 */
export function checkRequestTime(
  { requestedAt, seconds }: { requestedAt: string; seconds: number },
  { now, again }: { now: Date; again: string },
): Refusal | undefined {
  const asked = Date.parse(requestedAt);
  if (asked - now.getTime() > AHEAD_MS) {
    return {
      reason: 'RequestedAhead',
      message: `not started: spec.requestedAt is ${requestedAt}, and it is ${now.toISOString()} now; at most five minutes ahead are allowed`,
    };
  }
  if (now.getTime() <= asked + seconds * 1000) return undefined;
  return requestTooOld(
    `it was asked for at ${requestedAt} and had to start within ${seconds}s (spec.startDeadlineSeconds)`,
    again,
  );
}

/** What was asked for too long ago, or nobody knows when. */
export const requestTooOld = (why: string, again: string): Refusal => ({
  reason: 'RequestTooOld',
  message: `not started: ${why}; ${again} with a new name and spec.requestedAt set to the time at which it is asked for`,
});
