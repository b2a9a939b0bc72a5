/** A primary's data is deleted only with consent. It lies in the volumes of the tenant's cluster (F7.6). */
import { describeDeletionConsent, getLockHolder, isAbandoned, isTerminating } from 'drover/operator';
import type { AdmissionContext, ObjectOf, Resource, Violation } from 'drover/operator';
import { OBCluster } from './kinds/cluster.js';
import { OBTenant } from './kinds/tenant.js';
import { clusterNameOf, getOceanbaseAnnotation } from './relations.js';
import { hasHadRow } from './tenant/lookup.js';

type Reader = Pick<AdmissionContext, 'get' | 'list'>;
type Tenant = ObjectOf<typeof OBTenant>;

const isProtected = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'ignore-deletion') === 'true';

export const allowsDeletion = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'ignore-deletion') === 'false';

/** Returns what a tenant is, if it may have writes that no other tenant has. */
function describeOwnData(tenant: Tenant): string | undefined {
  const { tenantRole, supersededBy, fencedBy, roleChangedAt } = tenant.status ?? {};
  if (tenantRole === 'PRIMARY') return 'a primary';
  if (fencedBy || (supersededBy && roleChangedAt))
    return 'a former primary, whose last writes its successor may lack';
  return getLockHolder(OBTenant, tenant) && 'a standby that an operation may have promoted';
}

const refuse = (message: string): Violation[] => [{ path: '', reason: 'Protected', message }];

export const describeTenantLoss = (tenant: Tenant, what: string): string =>
  `OBTenant "${tenant.metadata.name}" is ${what}; to delete the data of tenant ${tenant.spec.tenantName}, ${describeDeletionConsent(OBTenant, tenant)}`;

/** The consent of a cluster covers its primaries, but no tenant that is protected itself. */
export async function refuseLossOfTenants(
  c: Reader,
  name: string,
  cluster: Resource | undefined,
): Promise<Violation[]> {
  const tenants = (await c.list(OBTenant)).filter(({ spec }) => spec.obcluster === name);
  return tenants.flatMap((tenant) => {
    if (isProtected(tenant))
      return refuse(
        `OBCluster "${name}" holds the data of the protected OBTenant "${tenant.metadata.name}"; to delete both, ${describeDeletionConsent(OBTenant, tenant)}`,
      );
    // A cluster that is gone has passed this check, and has taken its consent with it.
    if (cluster === undefined || allowsDeletion(cluster) || allowsDeletion(tenant)) return [];
    const what = describeOwnData(tenant);
    return what === undefined ? [] : refuse(describeTenantLoss(tenant, what));
  });
}

/** A zone or server that follows its cluster is deleted without moving any data off it. */
export async function validateChildDelete(c: Reader & { object: Resource }): Promise<Violation[]> {
  const name = clusterNameOf(c.object);
  const cluster = await c.get(OBCluster, name);
  return cluster === undefined || isTerminating(cluster) ? refuseLossOfTenants(c, name, cluster) : [];
}

export async function validateTenantDelete(c: Reader & { object: Tenant }): Promise<Violation[]> {
  const { object } = c;
  const { obcluster } = object.spec;
  // An abandoned tenant stays in the database. A deletion that has begun was checked, perhaps by an earlier release.
  const hasBegun = ['deleting', 'finalizer finished'].includes(object.status?.status ?? '');
  if (allowsDeletion(object) || isAbandoned(OBTenant, object) || hasBegun) return [];
  if (!hasHadRow(object) || (await isClusterGone(c, obcluster))) return [];
  const cluster = await c.get(OBCluster, obcluster);
  const what =
    describeOwnData(object) ??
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
