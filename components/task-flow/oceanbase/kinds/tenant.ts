/** Tenants and tenant operations. */
import { defineKind, z } from 'drover/operator';
import { restoreSource } from './restore.js';
import {
  API,
  tenantNameField,
  column,
  passthroughObject,
  quantity,
  nameValueSchema,
  textField,
} from './shared.js';

const count = (description: string): z.ZodInt => z.int().describe(description);

const unit = z
  .object({
    maxCPU: quantity('Maximum CPU.'),
    memorySize: quantity('Memory.'),
    minCPU: quantity('Minimum CPU. Default: the maximum.').optional(),
    maxIops: count('Maximum IOPS; at least 1024.').optional(),
    minIops: count('Minimum IOPS; at least 1024.').optional(),
    iopsWeight: count('Relative share of disk I/O.').optional(),
    logDiskSize: quantity('Size of the log disk.').optional(),
  })
  .describe('The size of a unit.');
const replicaType = z
  .object({
    name: textField('Full or Readonly.'),
    replica: count('Number of replicas.'),
    isActive: z.boolean().describe('Whether the zone holds a replica.'),
  })
  .describe('The replica in the zone.');
const credentials = z
  .object({
    root: textField(
      'Secret for root. Default for a new primary: the generated Secret `NAME-root`.',
    ).optional(),
    standbyRo: textField(
      'Secret for the user that standbys use to read the log. Default: generated for the first standby.',
    ).optional(),
  })
  .describe('Names of Secrets with the key `password`.')
  .optional();

export const OBTenant = defineKind({
  ...API,
  kind: 'OBTenant',
  description: 'A tenant of a cluster: a primary, or the standby of another tenant.',
  spec: z.object({
    obcluster: textField('The OBCluster, in the same namespace.'),
    tenantName: tenantNameField,
    unitNum: count('Number of units in each zone.').min(1),
    forceDelete: z.boolean().default(false).describe('Drop the tenant without using the recycle bin.'),
    charset: textField("The tenant's character set, which cannot be changed.").default('utf8mb4'),
    collate: textField("The tenant's collation; applies only at creation.").optional(),
    connectWhiteList: textField('Client addresses that are allowed to connect.').default('%'),
    pools: z
      .array(
        z.object({
          zone: textField('The zone.'),
          priority: count('Leaders are placed in the zones with the highest priority.').default(1),
          type: replicaType.optional(),
          resource: unit,
        }),
      )
      .min(1)
      .describe("The tenant's resource pools, by zone."),
    tenantRole: textField(
      'PRIMARY or STANDBY; applies only at creation. The status shows the current role.',
    ).default('PRIMARY'),
    source: z
      .object({
        tenant: textField('The OBTenant of the primary.').optional(),
        restore: restoreSource.optional(),
      })
      .describe('Where a standby or a restored tenant gets its data. Only the replay can be changed later.')
      .optional(),
    credentials,
    scenario: textField('Accepted but ignored.').optional(),
    parameters: z.array(nameValueSchema).describe('Not supported.').optional(),
    variables: z.array(nameValueSchema).describe('Not supported.').optional(),
  }),
  status: z.object({
    resourcePool: z
      .array(
        z.object({
          zoneList: textField('The zone.'),
          unitNum: count('Number of units.'),
          unitConfig: unit,
          type: replicaType,
          units: z.array(passthroughObject('A unit.')).describe('Always empty.'),
        }),
      )
      .default([])
      .describe("The tenant's resource pools in the database."),
    tenantRecordInfo: z
      .object({
        tenantID: count('Numeric ID of the tenant.'),
        primaryZone: textField("Zones that hold the tenant's leaders."),
        locality: textField("Placement of the tenant's replicas."),
        poolList: textField("The tenant's resource pools."),
        connectWhiteList: textField('Client addresses that are allowed to connect.').optional(),
        charset: textField("The tenant's character set.").optional(),
      })
      .describe('The tenant as reported by the database.')
      .optional(),
    tenantRole: textField("The tenant's current role in the database.").optional(),
    roleChangedAt: textField('When the role last changed, as the database reports it.').optional(),
    origin: textField('The uid of the first primary, which all copies of a tenant share.').optional(),
    supersededBy: textField(
      'The OBTenant that a failover has promoted, if it has left this one behind.',
    ).optional(),
    fencedBy: textField('The OBTenant whose promotion makes this former primary read-only.').optional(),
    credentials: credentials.describe('The Secrets whose passwords the database has accepted.'),
  }),
  statuses: [
    'creating',
    'creating empty standby',
    'restoring',
    'canceling restore',
    'restore canceled',
    'restore failed',
    'running',
    'switching role',
    'fencing',
    'unfencing',
    'adding resource pool',
    'deleting resource pool',
    'maintaining locality',
    'maintaining primary zone',
    'maintaining whitelist',
    'maintaining charset',
    'maintaining unit num',
    'maintaining unit config',
    'maintaining root password',
    'maintaining standby user',
    'maintaining log replay',
    'deleting',
    'finalizer finished',
    'failed',
  ],
  columns: [
    column('tenantName', '.spec.tenantName'),
    column('tenantRole', '.status.tenantRole'),
    column('clusterName', '.spec.obcluster'),
  ],
});

export const OBTenantOperation = defineKind({
  ...API,
  kind: 'OBTenantOperation',
  description: 'A one-time operation on tenants in the same namespace.',
  spec: z.object({
    type: textField('SWITCHOVER, FAILOVER or CHANGE_PASSWORD.'),
    switchover: z
      .object({
        primaryTenant: textField('The OBTenant to demote.'),
        standbyTenant: textField('The OBTenant to promote.'),
      })
      .describe('For SWITCHOVER.')
      .optional(),
    failover: z
      .object({ standbyTenant: textField('The OBTenant to activate.') })
      .describe('For FAILOVER.')
      .optional(),
    changePwd: z
      .object({
        tenant: textField('The OBTenant.'),
        secretRef: textField('The Secret with the new password.'),
      })
      .describe('For CHANGE_PASSWORD.')
      .optional(),
    force: z.boolean().describe('Fail over even if the primary is alive.').optional(),
  }),
  status: z.object({
    primaryTenant: passthroughObject('The first tenant, as it was at the start.').optional(),
    secondaryTenant: passthroughObject('The standby of a switchover, as it was at the start.').optional(),
    logEndsAt: textField(
      'For FAILOVER: the time up to which the standby had the log. Later writes are lost.',
    ).optional(),
  }),
  statuses: ['STARTING', 'RUNNING', 'REVERTING', 'SUCCESSFUL', 'FAILED'],
  columns: [column('Type', '.spec.type'), column('PrimaryTenant', '.status.primaryTenant.spec.tenantName')],
});
