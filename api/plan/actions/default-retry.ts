import type { Retry } from '../snapshot/run.js';

/** The retry policy of an action that does not specify one. */
export const DEFAULT_RETRY: Readonly<Retry> = {
  limit: 3,
  intervalMs: 5000,
  backoffMultiplier: 2,
  maxIntervalMs: 300_000,
};

/** Whether a policy equals the default, in which case it does not need to be sent. */
export const isDefaultRetry = (retry: Retry): boolean =>
  retry.rerunJob === undefined &&
  retry.limit === DEFAULT_RETRY.limit &&
  retry.intervalMs === DEFAULT_RETRY.intervalMs &&
  retry.backoffMultiplier === DEFAULT_RETRY.backoffMultiplier &&
  retry.maxIntervalMs === DEFAULT_RETRY.maxIntervalMs;
