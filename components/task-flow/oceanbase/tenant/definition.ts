import { isDeepStrictEqual } from 'node:util';
import { builders, defineResource, pending, Secret } from 'drover/operator';
import { FINALIZERS, isClusterGone, MAX_RETRY, NO_OP_TASK } from '../relations.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { requireUnchanged, violationUnless } from '../rules.js';
import { observe } from './observe.js';
import * as t from './tasks.js';
import { isStandby, sourceTenantName, validate, desiredPools, desiredSettings } from './desired.js';

const { task, flow } = builders(OBTenant);
const prepare = [t.checkTenant, t.checkPools, t.createPools];
const creation = { plan: t.planCreation, onFailure: { failureStatus: 'failed' } } as const;

export const tenant = defineResource(OBTenant, {
  initial: (spec) => (isStandby(spec) ? 'creating empty standby' : 'creating'),
  idle: ['running', 'switching role'],
  terminal: ['failed', 'finalizer finished'],
  startOver: ['failed'],
  reads: [Secret],
  watch: [
    {
      type: OBCluster,
      concerns: ({ metadata }, { spec, status }) =>
        metadata.name === spec.obcluster && status?.status !== 'running',
    },
    { type: OBTenant, concerns: ({ metadata }, { spec }) => metadata.name === sourceTenantName(spec) },
  ],
  lane: ({ spec }) => spec.obcluster,
  maxRetry: MAX_RETRY,
  admission: {
    validate,
    validateChange: (spec, old) => requireUnchanged(spec, old, ['obcluster', 'tenantName']),
    // A missing cluster is no error, because a folder of manifests can be applied in any order.
    warn: async ({ spec, get }) =>
      violationUnless(
        (await get(OBCluster, spec.obcluster)) !== undefined,
        'spec.obcluster',
        `is "${spec.obcluster}", but this namespace has no such OBCluster; the tenant waits until it is created`,
      ),
  },
  observe,
  select({ spec, facts }) {
    // The tenant is not re-created, because an empty replacement would hide the data loss.
    if (facts === undefined)
      return pending(
        `tenant ${spec.tenantName} no longer exists in the database; reset the status to creating to create an empty one`,
        { reason: 'TenantNotFound' },
      );
    const { row, pools } = facts;
    const wanted = desiredSettings(spec);
    if (wanted.pools.some((pool) => !row.pools.includes(pool))) return 'adding resource pool';
    if (row.pools.length > wanted.pools.length) return 'deleting resource pool';
    if (row.locality !== wanted.locality) return 'maintaining locality';
    if (row.primaryZone !== wanted.primaryZone) return 'maintaining primary zone';
    if (row.whiteList !== wanted.whiteList) return 'maintaining whitelist';
    if (row.charset !== wanted.charset) return 'maintaining charset';
    if (pools.some(({ unitNum }) => unitNum !== spec.unitNum)) return 'maintaining unit num';
    if (!desiredPools(spec).every((pool) => pools.some((present) => isDeepStrictEqual(present, pool))))
      return 'maintaining unit config';
    const ignored = (['parameters', 'variables'] as const).find((field) => (spec[field] ?? []).length > 0);
    return ignored === undefined
      ? 'running'
      : pending(`spec.${ignored} is not supported; remove it`, { reason: 'UnsupportedChange' });
  },
  flows: [
    flow('create tenant', {
      ...creation,
      on: 'creating',
      tasks: [...prepare, t.createTenant, t.createUsers, task('optimize tenant by scenario', NO_OP_TASK)],
    }),
    flow('create empty standby tenant', {
      ...creation,
      on: 'creating empty standby',
      tasks: [t.checkPrimary, ...prepare, t.createStandby, t.applyWhiteList],
    }),
    flow('add pool', {
      on: 'adding resource pool',
      tasks: [t.checkPools, t.addPools],
      onFailure: { strategy: 'retry from current' },
    }),
    flow('delete pool', { on: 'deleting resource pool', tasks: [t.deletePools] }),
    flow('maintain locality', { on: 'maintaining locality', tasks: [t.applyLocality] }),
    flow('maintain primary zone', { on: 'maintaining primary zone', tasks: [t.applyPrimaryZone] }),
    flow('maintain white list', { on: 'maintaining whitelist', tasks: [t.applyWhiteList] }),
    flow('maintain charset', { on: 'maintaining charset', tasks: [t.applyCharset] }),
    flow('maintain unit num', { on: 'maintaining unit num', tasks: [t.applyUnitNum] }),
    flow('maintain unit config', { on: 'maintaining unit config', tasks: [t.applyUnitConfig] }),
    flow('delete tenant', { on: 'deleting', to: 'finalizer finished', tasks: [t.deleteTenant] }),
  ],
  deletion: {
    finalizer: FINALIZERS.tenant,
    status: 'deleting',
    skip: (c) => isClusterGone(c, c.spec.obcluster),
  },
});
