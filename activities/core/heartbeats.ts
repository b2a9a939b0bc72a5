/** Minimum and maximum heartbeat interval of an attempt, in milliseconds (S3.10). */
const MIN_MS = 400;
const MAX_MS = 1_000;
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
  /** The current heartbeat interval for every attempt, in milliseconds. */
  intervalMs(): number;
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
    intervalMs: () => Math.min(MAX_MS, Math.max(MIN_MS, running * PER_ATTEMPT_MS)),
  };
}

/** A fixed heartbeat interval, regardless of the number of attempts. Used for wait actions. */
export const steadyHeartbeats = (intervalMs: number): Heartbeats => ({
  begin: () => () => undefined,
  intervalMs: () => intervalMs,
});
