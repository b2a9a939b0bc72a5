/** Sizes, durations, times and SCNs in OceanBase's notation. */
import { rejectUnless } from '../errors.js';

export const GIB = 2 ** 30;
export const DAY_MS = 86_400_000;
export const UNLIMITED_SCN = 2n ** 62n - 1n;

const UNIT_MS: Record<string, number> = { us: 0.001, ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS };

/** Returns bytes, or NaN. In a string, a size without a unit is in MiB. */
export function parseSize(text: string): number {
  const [, amount, unit = 'M'] = /^(\d+)(B|[KMGTP]B?)?$/.exec(text.toUpperCase()) ?? [];
  return Number(amount) * 1024 ** 'BKMGTP'.indexOf(unit.charAt(0));
}

/** Returns milliseconds, or NaN. */
export function parseDuration(text: string): number {
  const [, amount, unit = 's'] = /^(\d+)(us|ms|s|m|h|d)?$/.exec(text.toLowerCase()) ?? [];
  return Number(amount) * (UNIT_MS[unit] ?? NaN);
}

export function parseBoolean(text: string): boolean | undefined {
  if (/^(1|true|on|yes)$/i.test(text)) return true;
  return /^(0|false|off|no)$/i.test(text) ? false : undefined;
}

/** An SCN is a time in nanoseconds since the epoch. */
export const timeToScn = (ms: number): bigint => BigInt(Math.floor(ms)) * 1_000_000n;

export const scnToDate = (scn: bigint): Date => new Date(Number(scn / 1_000_000n));

export function parseTimeAsScn(text: string, utcOffsetMinutes: number): bigint {
  const [, date = '', time = '00:00:00', fraction = ''] =
    /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?)?$/.exec(text) ?? [];
  const ms = Date.parse(`${date}T${time}Z`);
  // Date.parse rolls a day such as February 30 over into the next month.
  const isValid = !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(date);
  rejectUnless(isValid, 'InvalidTime', `Incorrect datetime value: '${text}'`);
  return timeToScn(ms - utcOffsetMinutes * 60_000) + BigInt(fraction.padEnd(9, '0'));
}

export const formatTime = (time: Date, utcOffsetMinutes: number): string =>
  new Date(time.getTime() + utcOffsetMinutes * 60_000).toISOString().replace('T', ' ').replace('Z', '000');
