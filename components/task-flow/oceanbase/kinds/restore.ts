/** The restore of a tenant from its backups. */
import { defineKind, z } from 'drover/operator';
import { destination } from './backup.js';
import { API, column, passthroughObject, tenantNameField, textField } from './shared.js';

const restorePoint = z.object({
  timestamp: textField(
    "A time such as `2026-03-01T08:30:00Z`. Without `Z` or an offset, it is in the database's time zone.",
  ).optional(),
  scn: textField('A system change number.').optional(),
  unlimited: z.boolean().describe('The end of the log.').optional(),
});

export const restoreSource = z
  .object({
    archiveSource: destination.describe('The log archive.').optional(),
    bakDataSource: destination.describe('The data backups.').optional(),
    bakEncryptionSecret: textField(
      'Secret with the `password` of the backups. Separate several with commas.',
    ).optional(),
    sourceUri: textField('Both locations as `file://` URIs, separated by a comma. Deprecated.').optional(),
    until: restorePoint
      .describe('The point to restore to. Required, with exactly one of its fields.')
      .optional(),
    description: textField('A note for the restore history of the database.').optional(),
    replayEnabled: z
      .boolean()
      .describe('Whether a standby continues to replay the log. Default: true if `until` is `unlimited`.')
      .optional(),
    replayLogUntil: restorePoint.describe('Where the replay stops. Default: it does not stop.').optional(),
    cancel: z.boolean().describe('Cancels a restore in progress, and drops what it has restored.').optional(),
  })
  .describe('The backups to restore from.');

export type RestorePoint = z.infer<typeof restorePoint>;
export type RestoreSource = z.infer<typeof restoreSource>;

export const OBTenantRestore = defineKind({
  ...API,
  kind: 'OBTenantRestore',
  description:
    'Restores a tenant into existing resource pools. Created by an OBTenant that has `source.restore`.',
  spec: z.object({
    targetCluster: textField('The OBCluster, in the same namespace.'),
    targetTenant: tenantNameField,
    restoreRole: textField('PRIMARY or STANDBY.'),
    restoreOption: textField('The options of `ALTER SYSTEM RESTORE`, such as `pool_list=pool1`.'),
    primaryTenant: textField('The OBTenant whose log a standby replays. Default: the archive.').optional(),
    source: restoreSource,
  }),
  status: z.object({
    restoreProgress: passthroughObject('The job, with the columns of `CDB_OB_RESTORE_HISTORY`.').optional(),
  }),
  statuses: ['STARTING', 'RUNNING', 'ACTIVATING', 'REPLAYING', 'SUCCESSFUL', 'FAILED', 'CANCELED'],
  columns: [
    column('TargetTenant', '.spec.targetTenant'),
    column('TargetCluster', '.spec.targetCluster'),
    column('RestoreRole', '.spec.restoreRole'),
    column('StatusInDB', '.status.restoreProgress.status'),
  ],
});
