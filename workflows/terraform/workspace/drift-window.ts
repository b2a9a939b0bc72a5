/**
 * Computes when a workspace is next checked for drift (T13.1). The result depends only on the arguments and on Node's
 * time zone data.
 */

/** When and how often checks may start. */
export interface DriftSchedule {
  intervalMs: number;
  /** Times of day, `HH:MM` or `HH:MM:SS`. An end before the start is on the next day. */
  startTime: string;
  endTime: string;
  timeZone: string;
}

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;

/**
 * Returns the time of the next check: one interval after the last, moved into the window. A check that is more than an
 * hour overdue is skipped. Moved checks are spread over the window by UID, so that workspaces with the same schedule do
 * not all start at once.
 *
 * @param last the time of the last check; if undefined, the first check falls somewhere in the first interval
 * @returns milliseconds since the Unix epoch
 */
export function nextDriftCheck(
  schedule: DriftSchedule,
  { now, last, uid }: { now: number; last?: number; uid: string },
): number {
  const { intervalMs } = schedule;
  let due = last === undefined ? now + Math.floor(intervalMs * jitterFraction(uid)) : last + intervalMs;
  if (now - due > HOUR_MS) due += Math.ceil((now - due) / intervalMs) * intervalMs;
  return moveIntoWindow(schedule, Math.max(due, now), jitterFraction(uid));
}

function moveIntoWindow({ startTime, endTime, timeZone }: DriftSchedule, at: number, jitter: number): number {
  const start = timeOfDay(startTime);
  const end = timeOfDay(endTime);
  const length = (end - start + DAY_MS) % DAY_MS || DAY_MS;
  const local = at + offsetOf(at, timeZone);
  const sinceStart = (((local - start) % DAY_MS) + DAY_MS) % DAY_MS;
  if (sinceStart < length) return at;
  const moved = local + (DAY_MS - sinceStart) + Math.floor(length * jitter);
  return toUtc(moved, timeZone);
}

/** Converts local time to UTC. A time that the local clock skips is treated as if it existed. */
function toUtc(local: number, timeZone: string): number {
  const guess = local - offsetOf(local, timeZone);
  return local - offsetOf(guess, timeZone);
}

/** Returns how far a time zone is ahead of UTC at the given time. */
function offsetOf(at: number, timeZone: string): number {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
  });
  const parts = new Map(format.formatToParts(at).map(({ type, value }) => [type, Number(value)]));
  const part = (name: Intl.DateTimeFormatPartTypes): number => parts.get(name) ?? 0;
  const wallClock = Date.UTC(
    part('year'),
    part('month') - 1,
    part('day'),
    part('hour'),
    part('minute'),
    part('second'),
  );
  return wallClock - Math.floor(at / 1000) * 1000;
}

function timeOfDay(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.split(':').map(Number);
  return ((hours * 60 + minutes) * 60 + seconds) * 1000;
}

/** Maps a UID to a stable number in [0, 1). */
function jitterFraction(uid: string): number {
  let hash = 2_166_136_261;
  for (let i = 0; i < uid.length; i += 1) hash = Math.imul(hash ^ uid.charCodeAt(i), 16_777_619);
  return (hash >>> 0) / 2 ** 32;
}
