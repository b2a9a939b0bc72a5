/** Returns NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/**
 * Returns the nearest-rank percentile: the smallest value that at least `percent`% of the values do not exceed. It is
 * always a measured value, or NaN for an empty list.
 */
export function percentile(values: readonly number[], percent: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  const rank = Math.ceil((percent / 100) * sorted.length);
  return sorted[Math.max(rank, 1) - 1] ?? Number.NaN;
}

export const sum = (values: Iterable<number>): number =>
  [...values].reduce((total, value) => total + value, 0);

/** Returns `value / earlier`, or undefined if the ratio is not meaningful. */
export function ratio(value: number, earlier: number): number | undefined {
  return Number.isFinite(value) && Number.isFinite(earlier) && earlier !== 0 ? value / earlier : undefined;
}
