/** Throttled progress output. Quick operations print nothing. */

const REPORT_INTERVAL_MS = 2_000;

/**
 * Creates a reporter that prints at most once every two seconds, and nothing in the first two.
 *
 * @param options.now a clock, in milliseconds
 */
export function createThrottledProgress(options: {
  note: (text: string) => void;
  now?: () => number;
}): (text: () => string) => void {
  const { note, now = () => performance.now() } = options;
  let last = now();
  return (text) => {
    if (now() - last < REPORT_INTERVAL_MS) return;
    last = now();
    note(text());
  };
}
