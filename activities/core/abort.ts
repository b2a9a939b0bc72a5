/** Why and how an attempt of an activity ends early. */

/**
 * Why an attempt's signal was aborted. `cancelled` and `timeout`: stop the effect. `shutdown` (the worker goes down, or
 * the server has given this attempt up) and `paused`: leave the effect alone, another attempt goes on with it.
 */
export type AbortReason = 'cancelled' | 'timeout' | 'shutdown' | 'paused';

/** Whether an aborted attempt has to stop its effect, rather than leave it to the next attempt. */
export function mustStop(signal: AbortSignal): boolean {
  const reason = signal.reason as AbortReason;
  return signal.aborted && (reason === 'cancelled' || reason === 'timeout');
}

/** Thrown by {@link Attempt.beforeEffect}: this attempt may no longer be the current one. */
export class StaleAttempt extends Error {
  override readonly name = 'StaleAttempt';
}
