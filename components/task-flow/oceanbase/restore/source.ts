/** Validates and resolves what a restore reads, and up to which point. */
import type { ReadContext, Violation } from 'drover/operator';
import { rejectCredentials, resolveDestination, validateDestination } from '../backup/destination.js';
import type { LogPosition, StorageUri } from '../database/statements/backup.js';
import type { RestorePoint, RestoreSource } from '../kinds/restore.js';
import { violationUnless } from '../rules.js';
import { warnUnless, type Warning } from '../warnings.js';

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(\.\d{1,9})?(Z|[+-]\d\d:\d\d)?$/;

/** An SCN is a Unix time in nanoseconds, so a time with an offset does not depend on the database's time zone. */
function parseTimestamp(timestamp: string): LogPosition | undefined {
  const [, date, time, fraction = '', offset] = TIMESTAMP.exec(timestamp) ?? [];
  const ms = Date.parse(`${date}T${time}${offset ?? 'Z'}`);
  // `Date` would turn February 30 into a day in March.
  if (!(ms > 0) || new Date(`${date}T${time}Z`).toISOString().slice(0, 10) !== date) return undefined;
  if (offset === undefined) return { kind: 'time', time: `${date} ${time}${fraction}` };
  return { kind: 'scn', scn: BigInt(ms) * 1_000_000n + BigInt(fraction.slice(1).padEnd(9, '0')) };
}

/** Returns undefined unless exactly one field is set and valid. */
export function parseRestorePoint({ timestamp, scn, unlimited }: RestorePoint = {}): LogPosition | undefined {
  if ([timestamp, scn, unlimited].filter(Boolean).length !== 1) return undefined;
  if (timestamp) return parseTimestamp(timestamp);
  if (scn) return /^[1-9]\d{0,18}$/.test(scn) ? { kind: 'scn', scn: BigInt(scn) } : undefined;
  return { kind: 'end' };
}

const validatePoint = (point: RestorePoint | undefined, path: string): Violation[] =>
  violationUnless(
    parseRestorePoint(point) !== undefined,
    path,
    `is ${JSON.stringify(point) ?? 'missing'}; set exactly one of: unlimited: true, a timestamp such as "2026-03-01T08:30:00Z", or an scn in digits`,
  );

function validateLocation(
  source: RestoreSource,
  field: 'archiveSource' | 'bakDataSource',
  at: string,
): Violation[] {
  const [location, path] = [source[field], `${at}.${field}`];
  if (source.sourceUri)
    return violationUnless(location === undefined, path, 'cannot be combined with sourceUri');
  return location
    ? validateDestination(location, path)
    : [{ path, message: 'is missing; copy the destination from the backup policy' }];
}

export const validateRestoreSource = (source: RestoreSource, at: string): Violation[] => [
  ...validateLocation(source, 'archiveSource', at),
  ...validateLocation(source, 'bakDataSource', at),
  ...rejectCredentials(source.sourceUri ?? '', `${at}.sourceUri`),
  ...validatePoint(source.until, `${at}.until`),
  ...(source.replayLogUntil ? validatePoint(source.replayLogUntil, `${at}.replayLogUntil`) : []),
];

/** A standby that stops at the end of the log by omission would lose every later write in a failover (F7.32). */
export const isReplayEnabled = ({ replayEnabled, until }: RestoreSource, role: string): boolean =>
  replayEnabled ?? (role.toUpperCase() === 'STANDBY' && until?.unlimited === true);

export const warnAboutRestoreSource = (source: RestoreSource, role: string, at: string): Warning[] => [
  ...warnUnless(
    'StandbyNotReplaying',
    role.toUpperCase() !== 'STANDBY' || isReplayEnabled(source, role),
    `${at}.replayEnabled`,
    'is not true, so the standby stays at the restored point and follows no primary',
  ),
  ...(['until', 'replayLogUntil'] as const).flatMap((field) =>
    warnUnless(
      'TimestampWithoutOffset',
      parseRestorePoint(source[field])?.kind !== 'time',
      `${at}.${field}.timestamp`,
      `has no offset, so it is in the database's time zone, which is +08:00 by default; add "Z" for UTC`,
    ),
  ),
];

export async function resolveRestoreSource(
  c: ReadContext,
  cluster: string,
  source: RestoreSource,
): Promise<StorageUri> {
  if (source.sourceUri) return { uri: source.sourceUri, secrets: [] };
  const both = await Promise.all(
    [source.bakDataSource, source.archiveSource].flatMap((one) =>
      one ? [resolveDestination(c, cluster, one)] : [],
    ),
  );
  return { uri: both.map(({ uri }) => uri).join(), secrets: both.flatMap(({ secrets }) => secrets) };
}
