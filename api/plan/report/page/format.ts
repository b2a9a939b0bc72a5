/** Formats times and counts for readers who are not engineers. All times are UTC, so the page is the same everywhere. */
import { formatDuration, parseDuration } from '../../../core/duration.js';
import type { RunReport } from '../document.js';

export const toMs = (time: string | undefined): number => Date.parse(time ?? '');

/** Such as `2026-03-01 04:05:06 UTC`. */
export function formatTime(time: string | undefined): string | undefined {
  const ms = toMs(time);
  return Number.isNaN(ms) ? undefined : `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** Such as `1h 5m` or `8m 12s`. Empty for NaN. */
export const formatSpan = (ms: number): string =>
  Number.isNaN(ms)
    ? ''
    : formatDuration(ms)
        .replace(/(?<=[hm])0[ms]/g, '')
        .replace(/(?<=h)0s/, '')
        .replace(/([hm])(?=\d)/g, '$1\u00a0');

/** Formats a duration from status. Text that is not a duration is kept. */
export const formatGoDuration = (text: string): string => formatSpan(parseDuration(text) ?? NaN) || text;

export const formatCount = (count: number): string => count.toLocaleString('en-US');

export const countOf = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

/** The time from which offsets count: the start of the RTO clock, or else of the run. */
export const originOf = ({ objectives, result }: RunReport): number =>
  toMs(objectives.rto?.startTime ?? result.startTime);

/** The end of the run or, if it is still running, the time of the report. */
export const endOf = ({ result }: RunReport): number => toMs(result.completionTime ?? result.asOf);
