import { builders, defineResource, pending, Secret } from 'drover/operator';
import type { ObjectOf, Pending, SpecOf, StatusOf } from 'drover/operator';
import { FINALIZERS, MAX_RETRY, NO_OP_TASK } from '../relations.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { OBTenantRestore } from '../kinds/restore.js';
import { validate, validateChange, warn } from './admission.js';
import * as n from './creation-tasks.js';
import {
  creationStatusOf,
  desiredPlacement,
  desiredPools,
  hasDesiredSize,
  isOtherCharset,
  sourceTenantName,
  withoutPoolNumber,
} from './desired.js';
import { edits } from './edits.js';
import { fence, unfence } from './fence-tasks.js';
import * as l from './later-tasks.js';
import { normalizeLocality, normalizePrimaryZone } from './locality.js';
import { observe } from './observe.js';
import type { TenantFacts } from './observe.js';
import * as r from './restore-tasks.js';
import * as t from './tasks.js';
import { isClusterGone, validateTenantDelete } from '../protection.js';

type Tenant = ObjectOf<typeof OBTenant>;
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
  if (wanted.pools.some((name) => !pools.some((pool) => withoutPoolNumber(pool.name) === name)))
    return 'adding resource pool';
  if (pools.length > wanted.pools.length) return 'deleting resource pool';
  if (row.isChangingLocality || normalizeLocality(row.locality) !== wanted.locality)
    return 'maintaining locality';
  if (normalizePrimaryZone(row) !== wanted.primaryZone) return 'maintaining primary zone';
  if (row.role === 'PRIMARY' && whiteList !== spec.connectWhiteList) return 'maintaining whitelist';
  if (pools.some(({ unitNum }) => unitNum !== spec.unitNum)) return 'maintaining unit num';
  const hasSizes = desiredPools(spec).every((pool) =>
    pools.some(({ name, unit }) => withoutPoolNumber(name) === pool.name && hasDesiredSize(unit.size, pool)),
  );
  return hasSizes ? undefined : 'maintaining unit config';
}

/** The same for users and the log replay. */
function selectAddition({
  root,
  standbyUser,
  replay,
  isReplayRequested,
}: TenantFacts): StatusOf<typeof OBTenant> | undefined {
  if (root.isDue) return 'maintaining root password';
  if (standbyUser.isDue) return 'maintaining standby user';
  return replay.kind === 'differs' && isReplayRequested ? 'maintaining log replay' : undefined;
}

/** This comes before any other change, because the writes that a superseded primary takes are lost. */
function selectFence({ row, fencedBy, isFenceLifted }: TenantFacts): StatusOf<typeof OBTenant> | undefined {
  if (row.role === 'PRIMARY' && fencedBy !== undefined) return 'fencing';
  return isFenceLifted ? 'unfencing' : undefined;
}

function describeSuperseded({ successor, fencedBy }: TenantFacts): string | undefined {
  if (fencedBy === undefined)
    return (
      successor &&
      `OBTenant "${successor}" became the primary in a failover, and this standby does not get its log; save what you need, and create it again with that source`
    );
  return successor === undefined
    ? `this tenant is read-only since OBTenant "${fencedBy}" became the primary, and lacks the writes since then; to use it anyway, request a FAILOVER to it`
    : `OBTenant "${successor}" became the primary in a failover, so this tenant is read-only; save what you need, and create it again as a standby. If that was a test, annotate "${successor}" with oceanbase.oceanbase.com/independent=true instead`;
}

function findProblem(spec: Spec, facts: TenantFacts): Pending | undefined {
  const { charset, lag, outage } = facts;
  const superseded = describeSuperseded(facts);
  if (superseded !== undefined) return pending(superseded, { reason: 'Superseded' });
  if (outage !== undefined) return pending(outage, { reason: 'ReplicasDown' });
  const login = facts.root.problem ?? facts.standbyUser.problem;
  if (login !== undefined) return login;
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

const areRelated = (a: Tenant, b: Tenant): boolean =>
  a.metadata.name === sourceTenantName(b.spec) ||
  b.metadata.name === sourceTenantName(a.spec) ||
  a.metadata.name === b.status?.fencedBy ||
  (a.metadata.name !== b.metadata.name &&
    a.status?.origin !== undefined &&
    a.status.origin === b.status?.origin);

export const tenant = defineResource(OBTenant, {
  initial: creationStatusOf,
  idle: ['running', 'switching role'],
  terminal: ['failed', 'restore failed', 'restore canceled', 'finalizer finished'],
  startOver: ['failed', 'restore failed', 'restore canceled'],
  owns: [OBTenantRestore],
  writes: [Secret],
  watch: [
    {
      type: OBCluster,
      concerns: ({ metadata }, { spec, status }) =>
        metadata.name === spec.obcluster && status?.status !== 'running',
    },
    { type: OBTenant, concerns: (changed, tenant) => areRelated(changed as typeof tenant, tenant) },
  ],
  lane: ({ spec }) => spec.obcluster,
  maxRetry: MAX_RETRY,
  admission: { validate, validateChange, warn, validateDelete: validateTenantDelete },
  edits,
  observe,
  select({ spec, facts }) {
    // The tenant is not re-created, because an empty replacement would hide the data loss.
    if (facts === undefined)
      return pending(
        `tenant ${spec.tenantName} no longer exists in the database; reset the status to creating to create an empty one`,
        { reason: 'TenantNotFound' },
      );
    return (
      selectFence(facts) ??
      selectChange(spec, facts) ??
      selectAddition(facts) ??
      findProblem(spec, facts) ??
      'running'
    );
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
    flow('maintain root password', { on: 'maintaining root password', tasks: [l.setFirstPassword] }),
    flow('maintain standby user', { on: 'maintaining standby user', tasks: [l.createStandbyUser] }),
    flow('maintain log replay', { on: 'maintaining log replay', tasks: [l.applyReplay] }),
    flow('fence tenant', { on: 'fencing', tasks: [fence] }),
    flow('unfence tenant', { on: 'unfencing', tasks: [unfence] }),
    flow('delete tenant', {
      on: 'deleting',
      to: 'finalizer finished',
      tasks: [t.checkDeletion, t.deleteTenant],
    }),
  ],
  deletion: {
    finalizer: FINALIZERS.tenant,
    status: 'deleting',
    skip: (c) => isClusterGone(c, c.spec.obcluster),
  },
});
