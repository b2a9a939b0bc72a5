/**
 * Why an attempt's signal was aborted. On `cancelled` and `timeout`, the attempt must stop its effect. On `shutdown`
 * (the worker is stopping, or Temporal has abandoned this attempt) and `paused`, it must leave the effect running for
 * the next attempt to resume.
 */
export type AbortReason = 'cancelled' | 'timeout' | 'shutdown' | 'paused';

/** Whether an aborted attempt has to stop its effect, rather than leave it to the next attempt. */
export function mustStopEffect(signal: AbortSignal): boolean {
  const reason = signal.reason as AbortReason;
  return signal.aborted && (reason === 'cancelled' || reason === 'timeout');
}

/** Thrown by {@link Attempt.beforeEffect}: this attempt may no longer be the current one. */
export class StaleAttempt extends Error {
  override readonly name = 'StaleAttempt';
}
