/** Minimum and maximum heartbeat interval of an attempt, in milliseconds (S3.10). */
const MIN_MS = 400;
const MAX_MS = 1_000;
/** Hundreds of attempts may hang on a dead site, and their heartbeats must leave CPU for the others. */
const MAX_STALLED_MS = 3_000;
/**
 * Added to the interval for each running attempt. A heartbeat costs about 3 ms of CPU, including the server's share.
 */
const PER_ATTEMPT_MS = 25;

/**
 * Sets the heartbeat interval for a worker's attempts. Cancellation arrives in a heartbeat response, so the interval is
 * short while few attempts are running, and grows to one second under load.
 */
export interface Heartbeats {
  /** Registers a running attempt. Returns a function that unregisters it. */
  begin(): () => void;
  /** The current heartbeat interval, in milliseconds. */
  intervalMs(isStalled?: boolean): number;
}

export function createHeartbeats(): Heartbeats {
  let running = 0;
  return {
    begin() {
      running += 1;
      let ended = false;
      return () => {
        if (!ended) running -= 1;
        ended = true;
      };
    },
    intervalMs: (isStalled) =>
      Math.min(isStalled === true ? MAX_STALLED_MS : MAX_MS, Math.max(MIN_MS, running * PER_ATTEMPT_MS)),
  };
}

/** A fixed heartbeat interval, regardless of the number of attempts. Used for wait actions. */
export const steadyHeartbeats = (intervalMs: number): Heartbeats => ({
  begin: () => () => undefined,
  intervalMs: () => intervalMs,
});
