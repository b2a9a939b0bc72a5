/**
 * What a failed attempt knows about the effect identified by its idempotency key.
 * - `Unclear`: the effect may exist, or may still happen.
 * - `Refused`: this attempt did not cause the effect, and knows nothing about earlier attempts.
 * - `Settled`: the effect was looked up by its key and has finished, whichever attempt started it.
 */
export type RoundAfter = 'Unclear' | 'Refused' | 'Settled';

/** A failure that no retry can fix. */
export interface PermanentFailure {
  kind: 'failed';
  reason: string;
  message: string;
  effect: 'Done' | 'None' | 'Unknown';
}

/** A failure that a retry may fix. */
export interface RetryableFailure {
  kind: 'retry';
  reason: string;
  message: string;
  round: RoundAfter;
  /** Whether the effect may exist (default: Unknown when the round is Unclear, otherwise None). */
  effect?: 'Done' | 'None' | 'Unknown';
  /** Minimum wait before the next attempt (Retry-After). */
  afterMs?: number;
}

export type FailureWithoutEffect = PermanentFailure & { effect: 'None' };

export const failedWithoutEffect = (reason: string, message: string): FailureWithoutEffect => ({
  kind: 'failed',
  reason,
  message,
  effect: 'None',
});

export const policyRefused = (message: string): PermanentFailure =>
  failedWithoutEffect('PolicyRefused', message);
