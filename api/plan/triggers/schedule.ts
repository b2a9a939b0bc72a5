/** Computes the occurrences of a trigger's schedule (O8.2). All times are Unix milliseconds. */
import { Cron } from 'croner';
import { parseDuration } from '../../core/duration.js';
import { errorMessage } from '../../core/errors.js';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import type { TriggerSchedule } from '../schema/trigger.js';

const DEFAULT_CATCH_UP = '10m';
/** A timer is always a little late, and a restart of the bridge must not cost a firing. */
const MIN_CATCH_UP_MS = 60_000;
const MAX_CATCH_UP_MS = 24 * 3_600_000;

/** Excludes the dates and seconds that croner would also accept. */
const FIVE_FIELDS = /^\s*(?:[\w*,/#?-]+\s+){4}[\w*,/#?-]+\s*$/;
/** Excludes offsets such as `+01:00`, which only some versions of Node.js accept. */
const ZONE_NAME = /^[A-Za-z][\w/+-]*$/;

const MACROS = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);
const FIELD_ENDS = [59, 23, 31, 12, 6];

/** Expands two forms of a CronJob's schedule: a macro, and a step with only a start, such as `5/15`. */
const toPlainFields = (cron: string): string =>
  MACROS.get(cron.trim()) ??
  cron
    .trim()
    .split(/\s+/)
    .map((field, index) => field.replace(/(?<=^|,)\w+(?=\/)/g, `$&-${FIELD_ENDS[index]}`))
    .join(' ');

/** How late a firing may be. Zero if the value is not a duration. */
export const catchUpMs = ({ catchUp = DEFAULT_CATCH_UP }: TriggerSchedule): number =>
  parseDuration(catchUp) ?? 0;

/**
 * Returns the first occurrence after a time, if there is one.
 *
 * @throws Error if {@link checkSchedule} reports an error
 */
export function findNextOccurrence({ cron, timeZone }: TriggerSchedule, after: number): number | undefined {
  return new Cron(toPlainFields(cron), { timezone: timeZone, mode: '5-part' })
    .nextRun(new Date(after))
    ?.getTime();
}

export const isOccurrence = (schedule: TriggerSchedule, time: number): boolean =>
  findNextOccurrence(schedule, time - 1000) === time;

/**
 * Returns the occurrence to handle after `due`. If some have passed already, it is the newest one that is not too late,
 * so that an outage never leaves a queue of firings.
 */
export function findFollowingOccurrence(
  schedule: TriggerSchedule,
  due: number,
  now: number,
): number | undefined {
  let found = findNextOccurrence(schedule, Math.max(due, now - catchUpMs(schedule)));
  while (found !== undefined && found <= now) {
    const next = findNextOccurrence(schedule, found);
    if (next === undefined || next > now) break;
    found = next;
  }
  return found;
}

/** Validates `spec.schedule`. */
export function checkSchedule(schedule: TriggerSchedule, now: number): Problem[] {
  const ms = catchUpMs(schedule);
  const messages = {
    cron: describeCronProblem(schedule.cron, now),
    timeZone: isTimeZone(schedule.timeZone)
      ? undefined
      : 'must be an IANA time zone such as Europe/Berlin or UTC',
    catchUp: ms >= MIN_CATCH_UP_MS && ms <= MAX_CATCH_UP_MS ? undefined : 'must be a duration from 1m to 24h',
  };
  return (['cron', 'timeZone', 'catchUp'] as const).flatMap((field) => {
    const message = messages[field];
    if (message === undefined) return [];
    const found = schedule[field] === undefined ? 'missing' : formatFieldValue(schedule[field]);
    return [error(`spec.schedule.${field}`, 'InvalidField', `is ${found}; ${message}`)];
  });
}

function describeCronProblem(cron: string, now: number): string | undefined {
  const form = 'must have five fields (minute, hour, day of month, month, day of week), such as "0 3 * * 0"';
  if (/TZ=/.test(cron)) return `${form}; set the zone in spec.schedule.timeZone`;
  if (!FIVE_FIELDS.test(toPlainFields(cron))) return form;
  try {
    const next = findNextOccurrence({ cron, timeZone: 'UTC' }, now);
    return next === undefined ? 'never occurs; must name a day that its months have' : undefined;
  } catch (cause) {
    return `${form}: ${errorMessage(cause).replace(/^CronPattern: /, '')}`;
  }
}

function isTimeZone(timeZone: string | undefined): boolean {
  if (timeZone === undefined) return false;
  try {
    return ZONE_NAME.test(new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone);
  } catch {
    return false;
  }
}
