/** How long a request counts as wanted, for task flows (F1.4) and placements (P9.5). */
export const MAX_REQUEST_AGE_MS = 900_000;

const MAX_AHEAD_MS = 300_000;

/** Whether a request time is recent, and no further ahead than clocks differ. */
export const isFreshRequestTime = (at: number, now: number): boolean =>
  now - at <= MAX_REQUEST_AGE_MS && at - now <= MAX_AHEAD_MS;
