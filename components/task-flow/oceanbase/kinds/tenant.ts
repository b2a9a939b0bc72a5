/** Tenants, and operations on them. */
import { defineKind, z } from 'drover/operator';
import { API, column, open, quantity, setting, text } from './shared.js';

const count = (description: string): z.ZodInt => z.int().describe(description);

const unit = z
  .object({
    maxCPU: quantity('Most processors.'),
    memorySize: quantity('Memory.'),
    minCPU: quantity('Fewest processors.').optional(),
    maxIops: count('Most operations a second.').optional(),
    minIops: count('Fewest operations a second.').optional(),
    iopsWeight: count('Its share of the disk.').optional(),
    logDiskSize: quantity('Room for its log.').optional(),
  })
  .describe('The size of a unit.');
const replicaType = z
  .object({
    name: text('Full or Readonly.'),
    replica: count('How many replicas.'),
    isActive: z.boolean().describe('Whether the zone holds a replica.'),
  })
  .describe('The replica in the zone.');
const credentials = z
  .object({
    root: text('Of root.').optional(),
    standbyRo: text('Of the user that standbys read the log as.').optional(),
  })
  .describe('Secrets with the key `password`.')
  .optional();

export const OBTenant = defineKind({
  ...API,
  kind: 'OBTenant',
  description: 'A tenant of a cluster: a primary, or the standby of another tenant.',
  spec: z.object({
    obcluster: text('The OBCluster, in the same namespace.'),
    tenantName: text('Its name in the database.').regex(
      /^[_a-zA-Z][_a-zA-Z0-9]{0,127}$/,
      'must be letters, digits and "_", and not begin with a digit',
    ),
    unitNum: count('Units in each zone.').min(1),
    forceDelete: z.boolean().default(false).describe('Drop it without the recycle bin.'),
    charset: text('Its character set.').default('utf8mb4'),
    collate: text('Its collation, at its creation.').optional(),
    connectWhiteList: text('Who may connect.').default('%'),
    pools: z
      .array(
        z.object({
          zone: text('The zone.'),
          priority: count('Leaders are in the zones of the highest.').default(1),
          type: replicaType.optional(),
          resource: unit,
        }),
      )
      .min(1)
      .describe('Its resources, by zone.'),
    tenantRole: text('PRIMARY or STANDBY, at its creation. The status says what it is now.').default(
      'PRIMARY',
    ),
    source: z
      .object({
        tenant: text('The OBTenant of its primary.').optional(),
        restore: open('Not supported.').optional(),
      })
      .describe('Where a standby gets its data.')
      .optional(),
    credentials,
    scenario: text('Accepted, without effect.').optional(),
    parameters: z.array(setting).describe('Not supported.').optional(),
    variables: z.array(setting).describe('Not supported.').optional(),
  }),
  status: z.object({
    resourcePool: z
      .array(
        z.object({
          zoneList: text('The zone.'),
          unitNum: count('How many units.'),
          unitConfig: unit,
          type: replicaType,
          units: z.array(open('A unit.')).describe('Always empty.'),
        }),
      )
      .default([])
      .describe('Its pools in the database.'),
    tenantRecordInfo: z
      .object({
        tenantID: count('Its number.'),
        primaryZone: text('Where its leaders are.'),
        locality: text('Where its replicas are.'),
        poolList: text('Its pools.'),
        connectWhiteList: text('Who may connect.').optional(),
        charset: text('Its character set.').optional(),
      })
      .describe('What the database says of it.')
      .optional(),
    tenantRole: text('Its role in the database.').optional(),
    credentials,
  }),
  statuses: [
    'creating',
    'creating empty standby',
    'running',
    'switching role',
    'adding resource pool',
    'deleting resource pool',
    'maintaining locality',
    'maintaining primary zone',
    'maintaining whitelist',
    'maintaining charset',
    'maintaining unit num',
    'maintaining unit config',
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
  description: 'One operation on tenants of its namespace.',
  spec: z.object({
    type: text('SWITCHOVER, FAILOVER or CHANGE_PASSWORD.'),
    switchover: z
      .object({
        primaryTenant: text('The OBTenant to demote.'),
        standbyTenant: text('The OBTenant to promote.'),
      })
      .describe('For SWITCHOVER.')
      .optional(),
    failover: z
      .object({ standbyTenant: text('The OBTenant to activate.') })
      .describe('For FAILOVER.')
      .optional(),
    changePwd: z
      .object({ tenant: text('The OBTenant.'), secretRef: text('The Secret with the new password.') })
      .describe('For CHANGE_PASSWORD.')
      .optional(),
    force: z.boolean().describe('Fail over although the primary is alive.').optional(),
  }),
  status: z.object({
    primaryTenant: open('The first tenant, as it was at the start.').optional(),
    secondaryTenant: open('The standby of a switchover, as it was at the start.').optional(),
  }),
  statuses: ['STARTING', 'RUNNING', 'REVERTING', 'SUCCESSFUL', 'FAILED'],
  columns: [column('Type', '.spec.type'), column('PrimaryTenant', '.status.primaryTenant.spec.tenantName')],
});
