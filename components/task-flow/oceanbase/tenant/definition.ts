import { builders, defineResource, pending, Secret } from 'drover/operator';
import type { Pending, SpecOf, StatusOf } from 'drover/operator';
import { FINALIZERS, isClusterGone, MAX_RETRY, NO_OP_TASK } from '../relations.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { OBTenantRestore } from '../kinds/restore.js';
import * as admission from './admission.js';
import * as n from './creation-tasks.js';
import {
  creationStatusOf,
  desiredPlacement,
  desiredPools,
  hasDesiredSize,
  isOtherCharset,
  sourceTenantName,
} from './desired.js';
import { normalizeLocality, normalizePrimaryZone } from './locality.js';
import { observe } from './observe.js';
import type { TenantFacts } from './observe.js';
import * as r from './restore-tasks.js';
import * as t from './tasks.js';

type Spec = SpecOf<typeof OBTenant>;

const { task, flow } = builders(OBTenant);
const prepare = [n.checkTenant, n.checkPools, n.createPools];
const creation = { plan: n.planCreation, onFailure: { failureStatus: 'failed' } } as const;

/** Returns the status whose flow removes the first difference between the spec and the database. */
function selectChange(
  spec: Spec,
  { row, pools, whiteList }: TenantFacts,
): StatusOf<typeof OBTenant> | undefined {
  const wanted = desiredPlacement(spec);
  if (wanted.pools.some((name) => !pools.some((pool) => pool.name === name))) return 'adding resource pool';
  if (pools.length > wanted.pools.length) return 'deleting resource pool';
  if (row.isChangingLocality || normalizeLocality(row.locality) !== wanted.locality)
    return 'maintaining locality';
  if (normalizePrimaryZone(row) !== wanted.primaryZone) return 'maintaining primary zone';
  if (row.role === 'PRIMARY' && whiteList !== spec.connectWhiteList) return 'maintaining whitelist';
  if (pools.some(({ unitNum }) => unitNum !== spec.unitNum)) return 'maintaining unit num';
  const hasSizes = desiredPools(spec).every((pool) =>
    pools.some(({ name, unit }) => name === pool.name && hasDesiredSize(unit.size, pool)),
  );
  return hasSizes ? undefined : 'maintaining unit config';
}

function findProblem(spec: Spec, { charset, lag }: TenantFacts): Pending | undefined {
  if (lag !== undefined) return pending(lag, { reason: 'StandbyLagging' });
  const options = { reason: 'UnsupportedChange' };
  // A copy has the character set of its source.
  if (creationStatusOf(spec) === 'creating' && isOtherCharset(spec, charset))
    return pending(
      `spec.charset is "${spec.charset}", which cannot be changed; set it to "${charset}"`,
      options,
    );
  const ignored = (['parameters', 'variables'] as const).find((field) => (spec[field] ?? []).length > 0);
  return ignored && pending(`spec.${ignored} is not supported; remove it`, options);
}

export const tenant = defineResource(OBTenant, {
  initial: creationStatusOf,
  idle: ['running', 'switching role'],
  terminal: ['failed', 'restore failed', 'restore canceled', 'finalizer finished'],
  startOver: ['failed', 'restore failed', 'restore canceled'],
  owns: [OBTenantRestore],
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
  admission,
  observe,
  select({ spec, facts }) {
    // The tenant is not re-created, because an empty replacement would hide the data loss.
    if (facts === undefined)
      return pending(
        `tenant ${spec.tenantName} no longer exists in the database; reset the status to creating to create an empty one`,
        { reason: 'TenantNotFound' },
      );
    return selectChange(spec, facts) ?? findProblem(spec, facts) ?? 'running';
  },
  flows: [
    flow('create tenant', {
      ...creation,
      on: 'creating',
      tasks: [...prepare, n.createTenant, n.createUsers, task('optimize tenant by scenario', NO_OP_TASK)],
    }),
    flow('create empty standby tenant', {
      ...creation,
      on: 'creating empty standby',
      tasks: [n.checkPrimary, ...prepare, n.createStandby, t.applyWhiteList],
    }),
    flow('restore tenant', {
      on: 'restoring',
      plan: r.planRestore,
      tasks: [...prepare, r.createRestore, r.watchRestore, t.applyWhiteList, n.createUsers],
      onFailure: { failureStatus: 'restore failed' },
    }),
    flow('cancel restore', { on: 'canceling restore', to: 'restore canceled', tasks: [r.cancelRestore] }),
    flow('add pool', {
      on: 'adding resource pool',
      tasks: [n.checkPools, t.addPools],
      onFailure: { strategy: 'retry from current' },
    }),
    flow('delete pool', { on: 'deleting resource pool', tasks: [t.deletePools] }),
    flow('maintain locality', { on: 'maintaining locality', tasks: [t.applyLocality] }),
    flow('maintain primary zone', { on: 'maintaining primary zone', tasks: [t.applyPrimaryZone] }),
    flow('maintain white list', { on: 'maintaining whitelist', tasks: [t.applyWhiteList] }),
    // Nothing selects this status. A stored flow ends, and `select` then reports the difference.
    flow('maintain charset', {
      on: 'maintaining charset',
      tasks: [task('check and apply charset', NO_OP_TASK)],
    }),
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
