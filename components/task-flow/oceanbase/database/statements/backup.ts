/** Statements for backups, which run in the tenant, and for restores, which run in `sys`. */
import type { Statement } from '../driver.js';
import { DONE, final, RETRY } from '../errors.js';
import type { ErrorClasses } from '../errors.js';
import { identifier, joinSql, secretLiteral, sql } from '../sql.js';
import type { Sql } from '../sql.js';

/** A location with its credentials. */
export interface StorageUri {
  uri: string;
  secrets: readonly string[];
}

/** A position in the log. A `time` is in the time zone of the database. */
export type LogPosition = { kind: 'end' } | { kind: 'scn'; scn: bigint } | { kind: 'time'; time: string };

interface Restore {
  name: string;
  from: StorageUri;
  until: LogPosition;
  option: string;
  description: string;
  passwords: readonly string[];
}

const UNREACHABLE = final(
  'DestinationUnreachable',
  'check the path and its access Secret, and that every server can reach the storage',
);
/** I/O errors, errors of each object store, and a destination that is invalid or denies access. */
const STORAGE_ERRORS: ErrorClasses = {
  ...Object.fromEntries(
    [4009, 9003, 9026, 9060, 9070, 9071, 9080, 9105, 9117].map((errno) => [errno, UNREACHABLE]),
  ),
  9081: final('DestinationInUse', 'use an empty directory for each tenant and purpose'),
  9082: final('DestinationFull', 'free some space, or use another destination'),
};
const OUTSIDE_ARCHIVE = final(
  'RestorePointUnavailable',
  'check both source paths, and set "until" to a point between the end of a full backup and the end of the log archive',
);

function formatPosition(position: LogPosition): Sql {
  if (position.kind === 'end') return sql`UNLIMITED`;
  return position.kind === 'scn' ? sql`SCN = ${position.scn}` : sql`TIME = ${position.time}`;
}

export const BACKUP_STATEMENTS = {
  'set archive destination': (to: StorageUri & { binding: string; pieceInterval: string }): Statement => ({
    sql: sql`ALTER SYSTEM SET LOG_ARCHIVE_DEST = ${secretLiteral(
      `LOCATION=${to.uri} BINDING=${to.binding} PIECE_SWITCH_INTERVAL=${to.pieceInterval}`,
      to.secrets,
    )}`,
    errors: STORAGE_ERRORS,
  }),
  'set backup destination': ({ uri, secrets }: StorageUri): Statement => ({
    sql: sql`ALTER SYSTEM SET DATA_BACKUP_DEST = ${secretLiteral(uri, secrets)}`,
    errors: STORAGE_ERRORS,
  }),
  'set archive state': (state: 'ENABLE' | 'DEFER'): Statement => ({
    sql: sql`ALTER SYSTEM SET LOG_ARCHIVE_DEST_STATE = ${state}`,
  }),
  'start archiving': (): Statement => ({
    sql: sql`ALTER SYSTEM ARCHIVELOG`,
    errors: { ...STORAGE_ERRORS, 9091: DONE },
  }),
  'stop archiving': (): Statement => ({ sql: sql`ALTER SYSTEM NOARCHIVELOG`, errors: { 9092: DONE } }),
  backup: (job: { isIncremental: boolean; description: string; password?: string }): Statement => ({
    before: job.password
      ? sql`SET ENCRYPTION ON IDENTIFIED BY ${secretLiteral(job.password)} ONLY`
      : undefined,
    sql: sql`ALTER SYSTEM BACKUP ${job.isIncremental ? sql`INCREMENTAL DATABASE` : sql`DATABASE`} DESCRIPTION = ${job.description}`,
    errors: STORAGE_ERRORS,
  }),
  'cancel backup': (): Statement => ({ sql: sql`ALTER SYSTEM CANCEL BACKUP`, errors: { 9049: DONE } }),
  'add retention': (window: string): Statement => ({
    sql: sql`ALTER SYSTEM ADD DELETE BACKUP POLICY 'default' RECOVERY_WINDOW ${window}`,
    errors: { 4017: RETRY },
  }),
  'drop retention': (name: string): Statement => ({
    sql: sql`ALTER SYSTEM DROP DELETE BACKUP POLICY ${name}`,
    errors: { 4018: DONE },
  }),
  'cancel cleanup': (): Statement => ({ sql: sql`ALTER SYSTEM CANCEL DELETE BACKUP` }),
  restore: ({ name, from, until, option, description, passwords }: Restore): Statement => ({
    before:
      passwords.length === 0
        ? undefined
        : sql`SET DECRYPTION IDENTIFIED BY ${joinSql(passwords.map((one) => secretLiteral(one)))}`,
    sql: joinSql(
      [
        sql`ALTER SYSTEM RESTORE ${identifier(name)} FROM ${secretLiteral(from.uri, from.secrets)}`,
        until.kind === 'end' ? undefined : sql`UNTIL ${formatPosition(until)}`,
        sql`WITH ${option} DESCRIPTION = ${description}`,
      ],
      ' ',
    ),
    timeout: 'tenant',
    errors: {
      ...STORAGE_ERRORS,
      4018: OUTSIDE_ARCHIVE,
      9011: final('BackupNotFound', 'check both source paths'),
      9047: final(
        'WrongBackupPassword',
        'name a Secret in bakEncryptionSecret that has the password of each backup, separated by commas',
      ),
      9064: OUTSIDE_ARCHIVE,
      9077: OUTSIDE_ARCHIVE,
    },
  }),
  'cancel restore': (name: string): Statement => ({
    sql: sql`ALTER SYSTEM CANCEL RESTORE ${identifier(name)}`,
    timeout: 'tenant',
  }),
  'recover standby': ({ name, until }: Pick<Restore, 'name' | 'until'>): Statement => ({
    sql: sql`ALTER SYSTEM RECOVER STANDBY TENANT = ${identifier(name)} UNTIL ${formatPosition(until)}`,
  }),
};
