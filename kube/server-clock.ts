/**
 * A server's time, estimated from its responses. Timestamps written by the API server, such as a deletionTimestamp, are
 * compared with this clock, so that a timeout of minutes does not depend on clock skew between machines.
 */
export interface ServerClock {
  /** Records the `Date` header of a response that just arrived. */
  learn(date: string | string[] | undefined): void;
  /**
   * Unix time in milliseconds. Lags the server by less than one second plus the response latency. Uses the local clock
   * until the server has reported its time.
   */
  now(): number;
}

/**
 * `Date` headers have one-second resolution and arrive with some latency. A time further in the past than this means
 * that the server's clock was set back.
 */
const SLACK_MS = 2_000;

/**
 * Creates a clock with no samples.
 *
 * @param options.own the local clock, in Unix milliseconds
 * @param options.steady a monotonic clock, in milliseconds
 */
export function createServerClock(options: { own?: () => number; steady?: () => number } = {}): ServerClock {
  const { own = Date.now, steady = () => performance.now() } = options;
  let ahead: number | undefined;
  return {
    learn(date) {
      const seen = Date.parse(typeof date === 'string' ? date : '') - steady();
      if (Number.isNaN(seen)) return;
      // Every sample is already in the past, so the one furthest ahead is the most accurate.
      if (ahead === undefined || seen > ahead || ahead - seen > SLACK_MS) ahead = seen;
    },
    now: () => (ahead === undefined ? own() : steady() + ahead),
  };
}
