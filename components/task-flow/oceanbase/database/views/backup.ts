/**
 * Reads backups, in their tenant, and restores, in `sys`. A job moves from one view to its history view when it ends,
 * so the history is always read second. In the other order, both queries could miss the job.
 */
import type { z } from 'drover/operator';
import { archiveJob, backupJob, cleanJob, finishedRestoreJob, restoreJob } from '../../kinds/jobs.js';
import type { ArchiveJob, BackupJob, CleanJob, RestoreJob } from '../../kinds/jobs.js';
import type { Row } from '../connection.js';
import { identifier, joinSql, redactSecrets, sql } from '../sql.js';
import type { Sql } from '../sql.js';
import { SYS_TENANT_ID, valuesByName } from './view.js';
import type { View } from './view.js';

export interface BackupSettings {
  isArchiving: boolean;
  archive: { path?: string; binding?: string; pieceInterval?: string; isDeferred: boolean };
  concurrency: number;
  dataPath?: string;
  retention?: { name: string; window: string };
}

/** The latest job of each type. */
export interface LatestJobs {
  archive?: ArchiveJob;
  running?: BackupJob;
  full?: BackupJob;
  incremental?: BackupJob;
  /** The latest full backup that completed. */
  base?: BackupJob;
  clean?: CleanJob;
  /** The password hashes of `base` and of a later `incremental` that completed, which no status may show. */
  passwordHashes: string[];
}

/** Fields that ob-operator's CRDs require. The first is not in a tenant's views, and the second is a password hash. */
const NEVER_SHOWN = ['tenant_id', 'passwd'];
const NEWEST = sql`ORDER BY job_id DESC LIMIT 1`;

const select = ({ shape }: z.ZodObject): Sql =>
  sql`SELECT ${joinSql(
    Object.keys(shape)
      .filter((column) => !NEVER_SHOWN.includes(column))
      .map(identifier),
  )}`;

const RUNNING_BACKUPS = sql`${select(backupJob)} FROM oceanbase.DBA_OB_BACKUP_JOBS`;
const FINISHED_BACKUPS = sql`${select(backupJob)}, passwd FROM oceanbase.DBA_OB_BACKUP_JOB_HISTORY`;

function parseField(column: string, type: string, value = ''): string | number {
  if (type === 'string') return redactSecrets(value).replace(/^(\d{4}-\d\d-\d\d) ([\d:.]+)$/, '$1T$2Z');
  // An SCN counts nanoseconds and does not fit in a double. Rounded down to a microsecond, it is printed exactly.
  return column.endsWith('_scn') ? Number((BigInt(value) / 1000n) * 1000n) : Number(value) || 0;
}

const parseJob = <Schema extends z.ZodObject>({ shape }: Schema, row: Row): z.infer<Schema> =>
  Object.fromEntries(
    Object.entries<z.ZodType>(shape).map(([column, { type }]) => [
      column,
      parseField(column, type, column === 'passwd' ? '' : row[column]),
    ]),
  ) as z.infer<Schema>;

const parseFirst = <Schema extends z.ZodObject>(schema: Schema, [row]: Row[]): z.infer<Schema> | undefined =>
  row && parseJob(schema, row);

export const BACKUP_VIEWS = {
  'backup settings': (tenant: string): View<BackupSettings> => ({
    queries: [
      sql`SELECT log_mode FROM oceanbase.DBA_OB_TENANTS WHERE tenant_name = ${tenant}`,
      sql`SELECT name, value FROM oceanbase.DBA_OB_ARCHIVE_DEST`,
      sql`SELECT value FROM oceanbase.GV$OB_PARAMETERS WHERE name = 'log_archive_concurrency'`,
      sql`SELECT name, value FROM oceanbase.DBA_OB_BACKUP_PARAMETER`,
      sql`SELECT policy_name, recovery_window FROM oceanbase.DBA_OB_BACKUP_DELETE_POLICY`,
    ],
    parse([row], archive, [concurrency], data, [policy]) {
      const { path, binding, piece_switch_interval: pieceInterval, state } = valuesByName(archive);
      return {
        isArchiving: row?.log_mode === 'ARCHIVELOG',
        archive: { path, binding, pieceInterval, isDeferred: state === 'DEFER' },
        concurrency: Number(concurrency?.value ?? 0),
        dataPath: valuesByName(data).data_backup_dest,
        retention: policy && { name: policy.policy_name ?? '', window: policy.recovery_window ?? '' },
      };
    },
  }),
  'latest jobs': (): View<LatestJobs> => ({
    queries: [
      sql`${select(archiveJob)} FROM oceanbase.DBA_OB_ARCHIVELOG`,
      sql`${RUNNING_BACKUPS} ${NEWEST}`,
      sql`${FINISHED_BACKUPS} WHERE backup_type = 'FULL' ${NEWEST}`,
      sql`${FINISHED_BACKUPS} WHERE backup_type = 'INC' ${NEWEST}`,
      sql`${FINISHED_BACKUPS} WHERE backup_type = 'FULL' AND status = 'COMPLETED' ${NEWEST}`,
      sql`${select(cleanJob)} FROM oceanbase.DBA_OB_BACKUP_DELETE_JOBS ${NEWEST}`,
      sql`${select(cleanJob)} FROM oceanbase.DBA_OB_BACKUP_DELETE_JOB_HISTORY ${NEWEST}`,
    ],
    parse: (archive, running, full, incremental, base, ...cleanups) => ({
      archive: parseFirst(archiveJob, archive),
      running: parseFirst(backupJob, running),
      full: parseFirst(backupJob, full),
      incremental: parseFirst(backupJob, incremental),
      base: parseFirst(backupJob, base),
      clean: parseFirst(cleanJob, cleanups.flat()),
      passwordHashes: [...base, ...incremental]
        .filter(({ status, job_id: id }) => status === 'COMPLETED' && Number(id) >= Number(base[0]?.job_id))
        .map(({ passwd = '' }) => passwd),
    }),
  }),
  'backup job': (column: 'description' | 'job_id', value: string | number): View<BackupJob | undefined> => ({
    queries: [RUNNING_BACKUPS, FINISHED_BACKUPS].map(
      (jobs) => sql`${jobs} WHERE ${identifier(column)} = ${value} ${NEWEST}`,
    ),
    parse: (running, finished) => parseFirst(backupJob, [...finished, ...running]),
  }),
  /** Newest first. The row of `sys` has the outcome, and until the end only the new tenant's row has the progress. */
  'restore jobs': (tenant: string): View<RestoreJob[]> => ({
    queries: [
      sql`${select(restoreJob)}, tenant_id FROM oceanbase.CDB_OB_RESTORE_PROGRESS`,
      sql`${select(finishedRestoreJob)}, tenant_id FROM oceanbase.CDB_OB_RESTORE_HISTORY`,
    ].map((jobs) => sql`${jobs} WHERE restore_tenant_name = ${tenant}`),
    parse(running, finished) {
      const progressOf = (job: Row): Row => {
        const own = running.find((row) => row.tenant_id === job.restore_tenant_id) ?? {};
        return Object.fromEntries(Object.entries(own).filter(([column]) => column.includes('_bytes')));
      };
      return [...finished, ...running]
        .filter((row) => Number(row.tenant_id) === SYS_TENANT_ID)
        .map((row) => parseJob(finishedRestoreJob, { ...row, ...progressOf(row) }))
        .toSorted((a, b) => b.job_id - a.job_id);
    },
  }),
};
