/** The ticks of a time axis. The report and the console share them. */

const MAX_TICKS = 5;
const TICK_SECONDS = [
  0.01, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200,
];
const DAY_SECONDS = 86_400;

/** Returns round offsets from the start of an axis, in milliseconds. The first is zero. */
export function chooseTicks(lengthMs: number): number[] {
  const seconds = lengthMs / 1000;
  const step =
    TICK_SECONDS.find((one) => seconds / one <= MAX_TICKS) ??
    Math.ceil(seconds / MAX_TICKS / DAY_SECONDS) * DAY_SECONDS;
  return Array.from({ length: Math.floor(seconds / step) + 1 }, (_, index) => index * step * 1000);
}
