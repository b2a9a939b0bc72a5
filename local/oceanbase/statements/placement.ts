/** The rules for where a tenant's replicas are: its pools, its locality and its primary zone. */
import type { Context } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { Cluster, Pool, Tenant, TenantJob } from '../model.js';

export type Placement = Pick<Tenant, 'pools' | 'locality' | 'primaryZone'>;

export const requirePool = ({ pools }: Cluster, name: string): Pool =>
  pools.get(name) ?? reject('PoolNotFound', `resource pool '${name}' not exist`);

export const findPoolOwner = ({ tenants }: Cluster, pool: string): Tenant | undefined =>
  [...tenants.values()].find(({ pools }) => pools.includes(pool));

export function checkPoolIsFree(cluster: Cluster, name: string): void {
  rejectUnless(
    findPoolOwner(cluster, name) === undefined,
    'PoolInUse',
    `resource pool '${name}' has already been granted to a tenant`,
  );
}

/** The zones of a normalized locality, optionally only those with one type of replica. */
export const zonesOf = (locality: string, type = ''): string[] =>
  locality
    .split(', ')
    .filter((replica) => replica.startsWith(type))
    .map((replica) => replica.slice(replica.indexOf('@') + 1));

/** The zones in which a tenant has replicas, including those that a running job is still removing. */
export const occupiedZones = ({ locality, previousLocality = locality }: Tenant): string[] => [
  ...zonesOf(locality),
  ...zonesOf(previousLocality),
];

export const fullLocality = (zones: string[]): string =>
  zones
    .toSorted()
    .map((zone) => `FULL{1}@${zone}`)
    .join(', ');

function normalizeLocality(locality: string): string {
  const replicas = locality.split(',').map((replica) => {
    const [, type = '', zone = ''] =
      /^(F|FULL|R|READONLY)(?:\{1\})?@(.+)$/i.exec(replica.trim()) ??
      reject('InvalidArgument', 'Incorrect arguments to locality');
    return { type: /^F/i.test(type) ? 'FULL' : 'READONLY', zone };
  });
  return replicas
    .toSorted((a, b) => (a.zone < b.zone ? -1 : 1))
    .map(({ type, zone }) => `${type}{1}@${zone}`)
    .join(', ');
}

const normalizePrimaryZone = (text: string): string =>
  /^random$/i.test(text) ? 'RANDOM' : text.trim().replace(/\s*([,;])\s*/g, '$1');

const isUnique = (items: string[]): boolean => new Set(items).size === items.length;
const countMissing = (items: string[], from: string[]): number =>
  items.filter((item) => !from.includes(item)).length;
const majorityOf = (members: string[]): number => Math.floor(members.length / 2) + 1;

/** Returns the zones of the pools that a tenant is to own. */
function checkPools(cluster: Cluster, names: string[], tenant?: Tenant): string[] {
  const pools = names.map((name) => requirePool(cluster, name));
  const zones = pools.flatMap((pool) => pool.zones);
  for (const name of names) if (!tenant?.pools.includes(name)) checkPoolIsFree(cluster, name);
  rejectUnless(
    zones.length > 0 && isUnique(zones),
    'InvalidArgument',
    'Incorrect arguments to resource pool list',
  );
  rejectUnless(
    new Set(pools.map(({ unitNum }) => unitNum)).size === 1,
    'NotSupported',
    'pools with different unit_num in one tenant not supported',
  );
  return zones;
}

/** Validates and normalizes a placement. Omitted parts come from the existing tenant, or get their defaults. */
export function resolvePlacement(cluster: Cluster, given: Partial<Placement>, tenant?: Tenant): Placement {
  const pools = given.pools ?? tenant?.pools ?? [];
  const zones = checkPools(cluster, pools, tenant);
  const locality = normalizeLocality(given.locality ?? tenant?.locality ?? fullLocality(zones));
  const primaryZone = normalizePrimaryZone(given.primaryZone ?? tenant?.primaryZone ?? 'RANDOM');
  const fullZones = zonesOf(locality, 'FULL');
  if (tenant !== undefined)
    rejectUnless(
      countMissing(occupiedZones(tenant), zones) === 0,
      'NotAllowed',
      'revoking a resource pool that holds replicas not allowed',
    );
  rejectUnless(
    fullZones.length > 0 && isUnique(zonesOf(locality)) && countMissing(zonesOf(locality), zones) === 0,
    'InvalidArgument',
    'Incorrect arguments to locality, which needs a full replica and a resource pool for each zone',
  );
  rejectUnless(
    primaryZone === 'RANDOM' || countMissing(primaryZone.split(/[,;]/), zonesOf(locality)) === 0,
    'InvalidArgument',
    'Incorrect arguments to primary zone, which is not within the locality',
  );
  return { pools, locality, primaryZone };
}

/** The smaller Paxos group must be a majority of the larger one. Growing from 1 to 2 is the only exception. */
function checkLocalityChange(from: string, to: string): void {
  const [before, after] = [zonesOf(from, 'FULL'), zonesOf(to, 'FULL')];
  const [added, removed] = [countMissing(after, before), countMissing(before, after)];
  rejectUnless(added === 0 || removed === 0, 'NotAllowed', 'alter locality with multi task not allowed');
  const keepsMajority = before.length >= majorityOf(after) && after.length >= majorityOf(before);
  rejectUnless(
    keepsMajority || (before.length === 1 && added === 1),
    'NotAllowed',
    'violate locality principal not allowed',
  );
}

export function checkNoTenantJob({ tenantJobs }: Cluster, { id }: Tenant): void {
  const job = tenantJobs.find(({ tenantId, status }) => tenantId === id && status === 'INPROGRESS');
  if (job !== undefined) reject('NotAllowed', `alter tenant while ${job.type} is in progress not allowed`);
}

export function startTenantJob(
  c: Context,
  tenant: Tenant,
  type: TenantJob['type'],
  finish: () => void,
): void {
  const { tenantJobs } = c.cluster;
  const job: TenantJob = {
    id: tenantJobs.length + 1,
    tenantId: tenant.id,
    type,
    status: 'INPROGRESS',
    startedAt: c.now,
  };
  tenantJobs.push(job);
  scheduleJob(c, { tenant: tenant.name }, ({ now }) => {
    job.status = 'SUCCESS';
    job.endedAt = now;
    finish();
  });
}

export function changePlacement(c: Context, tenant: Tenant, change: Partial<Placement>): void {
  if ((change.pools ?? change.locality) !== undefined) checkNoTenantJob(c.cluster, tenant);
  const placement = resolvePlacement(c.cluster, change, tenant);
  const changedPools =
    countMissing(placement.pools, tenant.pools) + countMissing(tenant.pools, placement.pools);
  rejectUnless(changedPools <= 1, 'InvalidArgument', 'Incorrect arguments to resource pool list');
  if (placement.locality !== tenant.locality) {
    checkLocalityChange(tenant.locality, placement.locality);
    tenant.previousLocality = tenant.locality;
    startTenantJob(c, tenant, 'ALTER_TENANT_LOCALITY', () => delete tenant.previousLocality);
  }
  Object.assign(tenant, placement);
}
