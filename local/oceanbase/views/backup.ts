/** A tenant's views of its archive, backups and retention. There is no data, so all byte counts are zero. */
import { createHash } from 'node:crypto';
import type { Context } from '../context.js';
import type { Backup, Cleanup, JobRecord, Tenant } from '../model.js';
import { formatTime, parseDuration, timeToScn } from '../sql/values.js';
import { formatDestination } from '../storage.js';
import { defineView, toDate } from './view.js';
import type { Columns, View } from './view.js';

const DEST_ID = 1001;

const sha1 = (data: string | Buffer): Buffer => createHash('sha1').update(data).digest();

function listArchiveSettings({ tenant }: Context): [string, string][] {
  const { destination, state } = tenant.archive;
  if (destination === undefined) return [];
  return Object.entries({
    binding: destination.binding,
    dest_id: String(DEST_ID),
    path: formatDestination(destination),
    piece_switch_interval: destination.pieceSwitchInterval,
    state,
  });
}

const archiveDestination = defineView({
  name: 'oceanbase.DBA_OB_ARCHIVE_DEST',
  label: 'list archives',
  inEveryTenant: true,
  items: listArchiveSettings,
  columns: { DEST_NO: 0, NAME: ([name]) => name, VALUE: ([, value]) => value },
});

const archiveLog = defineView({
  name: 'oceanbase.DBA_OB_ARCHIVELOG',
  label: 'list archives',
  inEveryTenant: true,
  items: ({ tenant: { archive } }) => (archive.round ? [archive.round] : []),
  columns: {
    DEST_ID,
    ROUND_ID: ({ id }) => id,
    INCARNATION: 1,
    DEST_NO: 0,
    STATUS: ({ status }) => status,
    START_SCN: ({ startedAt }) => timeToScn(startedAt),
    START_SCN_DISPLAY: ({ startedAt }) => toDate(startedAt),
    CHECKPOINT_SCN: ({ checkpointAt }, { now }) => timeToScn(checkpointAt ?? now),
    CHECKPOINT_SCN_DISPLAY: ({ checkpointAt }, { now }) => toDate(checkpointAt ?? now),
    COMPATIBLE: 1,
    BASE_PIECE_ID: ({ id }) => id,
    USED_PIECE_ID: ({ id }) => id,
    PIECE_SWITCH_INTERVAL: (_, { tenant }) =>
      parseDuration(tenant.archive.destination?.pieceSwitchInterval ?? '1d') * 1000,
    INPUT_BYTES: 0,
    INPUT_BYTES_DISPLAY: '0.00MB',
    OUTPUT_BYTES: 0,
    OUTPUT_BYTES_DISPLAY: '0.00MB',
    COMPRESSION_RATIO: '1.00',
    DELETED_INPUT_BYTES: 0,
    DELETED_INPUT_BYTES_DISPLAY: '0.00MB',
    DELETED_OUTPUT_BYTES: 0,
    DELETED_OUTPUT_BYTES_DISPLAY: '0.00MB',
    COMMENT: '',
    PATH: ({ path }) => path,
  },
});

const backupParameters = defineView({
  name: 'oceanbase.DBA_OB_BACKUP_PARAMETER',
  label: 'list backups',
  inEveryTenant: true,
  items: ({ tenant }) => (tenant.backupDestination ? [tenant.backupDestination] : []),
  columns: { NAME: 'data_backup_dest', VALUE: (destination) => formatDestination(destination) },
});

const deletePolicy = defineView({
  name: 'oceanbase.DBA_OB_BACKUP_DELETE_POLICY',
  label: 'list backups',
  inEveryTenant: true,
  items: ({ tenant }) => (tenant.retention ? [tenant.retention] : []),
  columns: { POLICY_NAME: 'default', RECOVERY_WINDOW: (window) => window },
});

const JOB_COLUMNS: Columns<JobRecord<string>> = {
  JOB_ID: ({ id }) => id,
  INCARNATION: 1,
  EXECUTOR_TENANT_ID: (_, { tenant }) => String(tenant.id),
  JOB_LEVEL: 'USER_TENANT',
  START_TIMESTAMP: ({ startedAt }) => toDate(startedAt),
  END_TIMESTAMP: ({ endedAt }) => toDate(endedAt),
  STATUS: ({ status }) => status,
  RESULT: ({ error }) => (error ? -error.errno : 0),
  COMMENT: ({ error }) => error?.message ?? '',
};

/** A job moves from `<prefix>_JOBS` to `<prefix>_JOB_HISTORY` when it ends. */
function defineJobViews<T extends JobRecord<string>>(
  prefix: string,
  jobsOf: (tenant: Tenant) => T[],
  columns: Columns<T>,
): View[] {
  return [false, true].map((hasEnded) =>
    defineView<T>({
      name: `oceanbase.${prefix}_${hasEnded ? 'JOB_HISTORY' : 'JOBS'}`,
      label: 'list backups',
      inEveryTenant: true,
      items: ({ tenant }) => jobsOf(tenant).filter(({ endedAt }) => (endedAt !== undefined) === hasEnded),
      columns: { ...JOB_COLUMNS, ...columns },
    }),
  );
}

const backupJobs = defineJobViews<Backup>('DBA_OB_BACKUP', ({ backups }) => backups, {
  BACKUP_SET_ID: ({ id }) => id,
  PLUS_ARCHIVELOG: 'OFF',
  BACKUP_TYPE: ({ type }) => type,
  ENCRYPTION_MODE: ({ password }) => (password ? 'PASSWORD' : 'NONE'),
  PASSWD: ({ password }) => (password ? `*${sha1(sha1(password)).toString('hex')}` : ''),
  DESCRIPTION: ({ description }) => description,
  PATH: ({ path }) => path,
});

const cleanupJobs = defineJobViews<Cleanup>('DBA_OB_BACKUP_DELETE', ({ cleanups }) => cleanups, {
  TYPE: 'DELETE OBSOLETE BACKUP',
  PARAMETER: ({ expiredAt }, { session }) => formatTime(new Date(expiredAt), session.utcOffsetMinutes),
  TASK_COUNT: ({ sets }) => sets.length,
  SUCCESS_TASK_COUNT: ({ sets, status }) => (status === 'COMPLETED' ? sets.length : 0),
});

export const BACKUP_VIEWS: View[] = [
  archiveDestination,
  archiveLog,
  backupParameters,
  deletePolicy,
  ...backupJobs,
  ...cleanupJobs,
];
