/** The failure of one attempt of an activity. */

/**
 * What a failed attempt says about the effect that its key stands for. `Unclear`: it may be there, or still come about.
 * `Refused`: this attempt did not cause it, and cannot know of those before. `Settled`: it was looked for by its key
 * and has come to its end, whichever attempt began it.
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
