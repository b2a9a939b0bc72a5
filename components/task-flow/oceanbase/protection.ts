/** The last copy of a tenant's data is deleted only with consent. It lies in the volumes of the tenant's cluster (F7.6). */
import { describeDeletionConsent, getLockHolder, isAbandoned, isTerminating } from 'drover/operator';
import type { DeletionContext, Kind, ObjectOf, Resource, Violation } from 'drover/operator';
import { OBCluster, OBServer, OBZone } from './kinds/cluster.js';
import { OBTenant, OBTenantOperation } from './kinds/tenant.js';
import { clusterNameOf, getOceanbaseAnnotation, oldestFirst } from './relations.js';
import { findSuccessor, listOtherCopies } from './tenant/lineage.js';
import { hasHadRow } from './tenant/lookup.js';

type Reader = Pick<DeletionContext, 'get' | 'list' | 'request'>;
type Tenant = ObjectOf<typeof OBTenant>;

const isProtected = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'ignore-deletion') === 'true';

export const allowsDeletion = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'ignore-deletion') === 'false';

/** Admission has no connection to the databases, so it relies on what the workers have reported. */
const OUTAGE_REASONS = ['PeerUnreachable', 'ReplicasDown', 'NotBootstrapped', 'TenantNotFound'];

/** An object whose deletion is held reports that instead of an outage. */
const mayBeDown = (object: ObjectOf<Kind>): boolean =>
  isTerminating(object) ||
  object.status?.conditions?.some(({ reason }) => OUTAGE_REASONS.includes(reason)) === true;

/**
 * Returns the primary of a standby if it is down and its data is still wanted. A teardown gives up the primary first, so
 * one that has consent or is gone does not count.
 */
async function findLostPrimary(
  c: Reader,
  standby: Tenant,
  all: readonly Tenant[],
): Promise<Tenant | undefined> {
  const primaries = listOtherCopies(standby, all).filter(
    (copy) => copy.status?.tenantRole === 'PRIMARY' && findSuccessor(copy, all) === undefined,
  );
  for (const primary of primaries) {
    const cluster = await c.get(OBCluster, primary.spec.obcluster);
    if (cluster === undefined || allowsDeletion(primary)) continue;
    if (allowsDeletion(cluster) && !isProtected(primary)) continue;
    if (mayBeDown(primary) || mayBeDown(cluster)) return primary;
  }
  return undefined;
}

/** An operation releases its lock before the tenant reports the new role. Until then, the status is the one that it recorded. */
async function isPromotionUnreported(c: Reader, standby: Tenant): Promise<boolean> {
  const roleChangedAt = standby.status?.roleChangedAt;
  // An installed CRD may prune the field.
  if (roleChangedAt === undefined) return false;
  return (await c.list(OBTenantOperation)).some((operation) => {
    const { spec, status } = operation;
    const before = (spec.type === 'FAILOVER' ? status?.primaryTenant : status?.secondaryTenant) as
      | Partial<Tenant>
      | undefined;
    return (
      status?.status === 'SUCCESSFUL' &&
      before?.metadata?.name === standby.metadata.name &&
      before.status?.roleChangedAt === roleChangedAt &&
      oldestFirst(standby, operation) <= 0
    );
  });
}

/** Returns what a tenant is, if it may have writes that no other live tenant has. */
async function describeOwnData(
  c: Reader,
  tenant: Tenant,
  all: readonly Tenant[],
): Promise<string | undefined> {
  const { tenantRole, supersededBy, fencedBy, roleChangedAt } = tenant.status ?? {};
  if (tenantRole === 'PRIMARY') return 'a primary';
  if (fencedBy || (supersededBy && roleChangedAt))
    return 'a former primary, whose last writes its successor may lack';
  if (getLockHolder(OBTenant, tenant)) return 'a standby that an operation may have promoted';
  if (tenantRole !== 'STANDBY') return undefined;
  if (await isPromotionUnreported(c, tenant)) return 'a primary';
  const lost = await findLostPrimary(c, tenant, all);
  return (
    lost &&
    `a standby that may be the last copy, because its primary "${lost.metadata.name}" is down or being deleted`
  );
}

const refuse = (message: string): Violation[] => [{ path: '', reason: 'Protected', message }];

export const describeTenantLoss = (tenant: Tenant, what: string): string =>
  `OBTenant "${tenant.metadata.name}" is ${what}; to delete the data of tenant ${tenant.spec.tenantName}, ${describeDeletionConsent(OBTenant, tenant)}`;

/** The consent of a cluster covers its primaries, but no tenant that is protected itself. */
async function listTenantsAtStake(
  c: Reader,
  name: string,
  cluster: Resource | undefined,
): Promise<{ tenant: Tenant; what: string }[]> {
  const all = await c.list(OBTenant);
  const describe = async (tenant: Tenant): Promise<string | undefined> => {
    if (isProtected(tenant)) return 'protected';
    // A cluster that is gone has passed this check, and has taken its consent with it.
    if (cluster === undefined || allowsDeletion(cluster) || allowsDeletion(tenant)) return undefined;
    return describeOwnData(c, tenant, all);
  };
  const stakes = all
    .filter(({ spec }) => spec.obcluster === name)
    .map(async (tenant) => {
      const what = await describe(tenant);
      return what === undefined ? [] : [{ tenant, what }];
    });
  return (await Promise.all(stakes)).flat();
}

export const refuseLossOfTenants = async (
  c: Reader,
  name: string,
  cluster: Resource | undefined,
): Promise<Violation[]> =>
  (await listTenantsAtStake(c, name, cluster)).flatMap(({ tenant, what }) =>
    refuse(
      isProtected(tenant)
        ? `OBCluster "${name}" holds the data of the protected OBTenant "${tenant.metadata.name}"; to delete both, ${describeDeletionConsent(OBTenant, tenant)}`
        : describeTenantLoss(tenant, what),
    ),
  );

/** Returns why a cluster may not be deleted, if it may not. */
async function describeClusterStake(c: Reader, cluster: Resource): Promise<string | undefined> {
  const { name } = cluster.metadata;
  const [first] = await listTenantsAtStake(c, name, cluster);
  if (first !== undefined) return `OBTenant "${first.tenant.metadata.name}" is ${first.what}`;
  return isProtected(cluster) ? `OBCluster "${name}" is protected` : undefined;
}

/**
 * The deletion flow of a zone or server moves the data off it. That flow is skipped if the cluster is deleted, and comes
 * too late in the foreground, so both cases are checked like the deletion of the cluster. Replicas on other servers do
 * not count: their deletions can be admitted at the same moment.
 */
async function validateChildDelete(c: Reader & { object: Resource }, kind: Kind): Promise<Violation[]> {
  const { object } = c;
  const name = clusterNameOf(object);
  const cluster = await c.get(OBCluster, name);
  if (
    cluster === undefined ||
    (isTerminating(cluster) && !(c.request === 'foreground' && isProtected(cluster)))
  )
    return refuseLossOfTenants(c, name, cluster);
  if (c.request !== 'foreground' || allowsDeletion(object)) return [];
  const stake = await describeClusterStake(c, cluster);
  return stake === undefined
    ? []
    : refuse(
        `${kind.kind} "${object.metadata.name}" would lose its volumes before their data is moved, because the deletion is in the foreground, and ${stake}; delete it with --cascade=background. To give up those volumes, ${describeDeletionConsent(kind, object)}`,
      );
}

export async function validateZoneDelete(c: DeletionContext<typeof OBZone>): Promise<Violation[]> {
  const refusals = await validateChildDelete(c, OBZone);
  return refusals.length === 0 && c.request === 'object' ? refuseZoneInUse(c) : refusals;
}

/** The flow would keep the data, but the zone would stay terminating, and a deletion cannot be taken back. */
async function refuseZoneInUse(c: DeletionContext<typeof OBZone>): Promise<Violation[]> {
  const { object, name } = c;
  const { zone } = object.spec.topology;
  const clusterName = clusterNameOf(object);
  const cluster = await c.get(OBCluster, clusterName);
  if (cluster === undefined || allowsDeletion(object) || isAbandoned(OBZone, object) || isTerminating(object))
    return [];
  const { topology } = cluster.spec;
  // The operator deletes only zones that have left the topology.
  if (!topology.some((one) => one.zone === zone)) return [];
  const hasTwin = (await c.list(OBZone)).some(
    (other) =>
      other.metadata.name !== name &&
      clusterNameOf(other) === clusterName &&
      other.spec.topology.zone === zone &&
      !isTerminating(other),
  );
  const user = (await c.list(OBTenant)).find(
    ({ spec, status }) =>
      spec.obcluster === clusterName &&
      status?.resourcePool?.some(({ zoneList }) => zoneList.split(';').includes(zone)),
  );
  if (hasTwin || (user === undefined && topology.length > 1)) return [];
  // A teardown deletes the zones and the cluster in any order.
  if ((await describeClusterStake(c, cluster)) === undefined) return [];
  const cause = user === undefined ? 'is the only zone' : `has a pool of OBTenant "${user.metadata.name}"`;
  return refuse(
    `OBZone "${name}" ${cause}, so its deletion could not finish; to remove zone ${zone}, move the pools to other zones, and then take it out of spec.topology of OBCluster "${clusterName}"`,
  );
}

export async function validateServerDelete(c: DeletionContext<typeof OBServer>): Promise<Violation[]> {
  // The garbage collector passes the foreground deletion of a zone on to its servers.
  const zoneName = c.request === 'foreground' ? c.object.metadata.labels?.['ref-obzone'] : undefined;
  const zone = zoneName === undefined ? undefined : await c.get(OBZone, zoneName);
  const hasConsent = zone !== undefined && isTerminating(zone) && allowsDeletion(zone);
  return validateChildDelete(hasConsent ? { ...c, request: 'object' } : c, OBServer);
}

export async function validateTenantDelete(c: Reader & { object: Tenant }): Promise<Violation[]> {
  const { object } = c;
  const { obcluster } = object.spec;
  // An abandoned tenant stays in the database. A deletion that has begun was checked, perhaps by an earlier release.
  const hasBegun = ['deleting', 'finalizer finished'].includes(object.status?.status ?? '');
  if (allowsDeletion(object) || isAbandoned(OBTenant, object) || hasBegun) return [];
  if (!hasHadRow(object) || (await isClusterGone(c, obcluster))) return [];
  const cluster = await c.get(OBCluster, obcluster);
  // A namespace takes the cluster with it, whose consent covers its primaries.
  if (c.request === 'namespace' && cluster !== undefined && allowsDeletion(cluster)) return [];
  const what =
    (await describeOwnData(c, object, await c.list(OBTenant))) ??
    (cluster && isProtected(cluster) ? `in the protected OBCluster "${obcluster}"` : undefined);
  return what === undefined ? [] : refuse(describeTenantLoss(object, what));
}

/** Whether the database is gone, so that there is nothing to clean up in it. */
export async function isClusterGone(
  c: Reader & { object: Resource },
  name = clusterNameOf(c.object),
): Promise<boolean> {
  const cluster = await c.get(OBCluster, name);
  if (cluster === undefined) return true;
  // A protected cluster keeps serving after its deletion was requested.
  return (
    isTerminating(cluster) &&
    !isProtected(cluster) &&
    (await refuseLossOfTenants(c, name, cluster)).length === 0
  );
}
