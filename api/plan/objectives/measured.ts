import { formatDuration, parseDuration } from '../../core/duration.js';

/** Formats a measured time, rounded up so that a missed target never looks met. */
export function formatMeasured(ms: number): string {
  const step = ms < 1000 ? 1 : ms < 59_900 ? 100 : 1000;
  return formatDuration(Math.ceil(ms / step) * step);
}

/** Compares two durations as status shows them. */
export const isWithinTarget = (measured: string, target: string): boolean =>
  (parseDuration(measured) ?? Infinity) <= (parseDuration(target) ?? 0);
