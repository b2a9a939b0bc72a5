import { formatDuration } from '../../../../api/core/duration.js';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** Formats an age like `kubectl get`: `45s`, `12m`, `3h20m`, `5d`. Returns an empty string if there is no timestamp. */
export function age(time: string | undefined, now: number): string {
  const then = Date.parse(time ?? '');
  if (Number.isNaN(then)) return '';
  const ms = Math.max(0, now - then);
  if (ms < 2 * MINUTE) return `${Math.floor(ms / SECOND)}s`;
  if (ms < 2 * HOUR) return `${Math.floor(ms / MINUTE)}m`;
  if (ms < DAY) {
    const minutes = Math.floor((ms % HOUR) / MINUTE);
    return `${Math.floor(ms / HOUR)}h${minutes === 0 ? '' : `${minutes}m`}`;
  }
  return `${Math.floor(ms / DAY)}d`;
}

/** Formats the time from start to completion, or until now if still running. Returns an empty string if not started. */
export function elapsed(item: { startTime?: string; completionTime?: string }, now: number): string {
  const start = Date.parse(item.startTime ?? '');
  if (Number.isNaN(start)) return '';
  const end = Date.parse(item.completionTime ?? '');
  // Use whole seconds while running, because tenths would flicker.
  if (Number.isNaN(end)) return formatDuration(Math.floor(Math.max(0, now - start) / SECOND) * SECOND);
  return formatDuration(Math.max(0, end - start));
}
