/** Backup policies and the backups that they create. */
import { defineKind, z } from 'drover/operator';
import { API, column, passthroughObject, tenantNameField, textField } from './shared.js';

export const destination = z.object({
  type: textField('NFS, OSS, COS, S3 or S3_COMPATIBLE.').default('NFS'),
  path: textField(
    "For NFS, a directory in the cluster's `backupVolume`. Otherwise a URI such as `s3://bucket/directory?host=endpoint`.",
  ),
  ossAccessSecret: textField(
    'Secret with the keys `accessId` and `accessKey`. S3 also needs `s3Region`, and COS needs `appId`.',
  ).optional(),
});

export type Destination = z.infer<typeof destination>;

const obClusterName = textField('The OBCluster, in the same namespace.');
const tenantSecret = textField("Secret with the `password` of the tenant's root user.");
const encryptionSecret = textField('Secret with the `password` that a restore must give.').optional();
const job = (what: string, view: string): z.ZodOptional<ReturnType<typeof passthroughObject>> =>
  passthroughObject(`${what}, with the columns of \`${view}\`.`).optional();

export const OBTenantBackupPolicy = defineKind({
  ...API,
  kind: 'OBTenantBackupPolicy',
  plural: 'obtenantbackuppolicies',
  description: "Archives a tenant's log, and backs up its data on a schedule.",
  spec: z.object({
    obClusterName,
    tenantCRName: textField('The OBTenant, in the same namespace.').optional(),
    tenantName: textField("The tenant's name in the database, if there is no OBTenant.").optional(),
    tenantSecret: tenantSecret.optional(),
    jobKeepWindow: textField(
      'How long finished OBTenantBackups are kept, such as `7d`. Default: indefinitely.',
    ).optional(),
    suspend: z.boolean().describe('Suspends archiving, backups and cleanup.').optional(),
    logArchive: z
      .object({
        destination: destination.describe('Where the log is archived.'),
        switchPieceInterval: textField('The span of one archive piece, from `1d` to `7d`.').default('1d'),
        binding: textField('Optional, or Mandatory to block writes when archiving falls behind.').default(
          'Optional',
        ),
        destDisabled: z.boolean().describe('Not supported; use `suspend`.').optional(),
        concurrency: z
          .int()
          .min(0)
          .max(100)
          .describe('Number of archive threads; 0 is automatic.')
          .optional(),
      })
      .describe('Log archiving.'),
    dataBackup: z
      .object({
        destination: destination.describe('Where the data is backed up.'),
        fullCrontab: textField('Cron schedule of full backups, in UTC. The first starts at once.').optional(),
        incrementalCrontab: textField('Cron schedule of incremental backups, in UTC.').optional(),
        encryptionSecret,
      })
      .describe('Data backups.'),
    dataClean: z
      .object({
        name: textField('Accepted but ignored; OceanBase allows only `default`.').optional(),
        recoveryWindow: textField('How far back a restore must stay possible, such as `7d`.').optional(),
        disabled: textField('`true` keeps all backups.').optional(),
      })
      .describe('Retention. Without it, all backups are kept.')
      .optional(),
  }),
  status: z.object({
    tenantName: textField("The tenant's name in the database.").optional(),
    nextFull: textField('When the next full backup is due.').optional(),
    nextIncremental: textField('When the next incremental backup is due.').optional(),
    latestFullBackupJob: job('The latest full backup that ended', 'DBA_OB_BACKUP_JOB_HISTORY'),
    latestIncrementalJob: job('The latest incremental backup that ended', 'DBA_OB_BACKUP_JOB_HISTORY'),
    latestArchiveLogJob: job('The state of archiving', 'DBA_OB_ARCHIVELOG'),
    latestBackupCleanJob: job('The latest cleanup', 'DBA_OB_BACKUP_DELETE_JOBS'),
  }),
  statuses: [
    'PREPARING',
    'PREPARED',
    'RUNNING',
    'MAINTAINING',
    'PAUSING',
    'PAUSED',
    'RESUMING',
    'DELETING',
    'STOPPED',
    'FAILED',
  ],
  columns: [
    column('Ready', '.status.conditions[?(@.type=="Ready")].status'),
    column('TenantName', '.status.tenantName'),
    column('NextFull', '.status.nextFull'),
    column('NextIncremental', '.status.nextIncremental'),
  ],
});

export const OBTenantBackup = defineKind({
  ...API,
  kind: 'OBTenantBackup',
  description: 'One backup of a tenant that has an OBTenantBackupPolicy. Created by the policy or by a user.',
  spec: z.object({
    type: z
      .enum(['FULL', 'INC', 'ARCHIVE', 'CLEAN'])
      .describe('FULL and INC start a backup. ARCHIVE and CLEAN only report archiving and cleanup.'),
    obClusterName,
    tenantName: tenantNameField,
    tenantSecret,
    path: textField("If set, it must be the URI of the policy's destination.").optional(),
    encryptionSecret,
  }),
  status: z.object({
    startedAt: textField('When the job started.').optional(),
    endedAt: textField('When the job ended. For ARCHIVE, the end of the archived log.').optional(),
    backupJob: job('The backup', 'DBA_OB_BACKUP_JOBS'),
    archiveLogJob: job('The state of archiving', 'DBA_OB_ARCHIVELOG'),
    dataCleanJob: job('The latest cleanup', 'DBA_OB_BACKUP_DELETE_JOBS'),
  }),
  statuses: ['INITIALIZING', 'RUNNING', 'SUCCESSFUL', 'FAILED', 'CANCELED', 'STOPPED', 'SUSPEND'],
  columns: [
    column('Type', '.spec.type'),
    column('TenantName', '.spec.tenantName'),
    column('StartedAt', '.status.startedAt'),
    column('EndedAt', '.status.endedAt'),
  ],
});
