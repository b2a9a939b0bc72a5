/** Protection covers a tenant's data, which lies in the volumes of its cluster (F7.6). */
import { isTerminating } from 'drover/operator';
import type { AdmissionContext, ReadContext, Resource, Violation } from 'drover/operator';
import { OBCluster } from './kinds/cluster.js';
import { OBTenant } from './kinds/tenant.js';
import { clusterNameOf, getOceanbaseAnnotation } from './relations.js';

type Reader = Pick<AdmissionContext, 'get' | 'list'>;

export const isProtected = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'ignore-deletion') === 'true';

export const refuseLossOfTenants = async (c: Reader, cluster: string): Promise<Violation[]> =>
  (await c.list(OBTenant))
    .filter((tenant) => tenant.spec.obcluster === cluster && isProtected(tenant))
    .map(({ metadata: { name } }) => ({
      path: '',
      reason: 'Protected',
      message: `OBCluster "${cluster}" holds the data of the protected OBTenant "${name}"; to delete both, first run "drover flow protect obtenant/${name} --off"`,
    }));

/** A zone or server that follows its cluster is deleted without moving any data off it. */
export async function validateChildDelete(c: Reader & { object: Resource }): Promise<Violation[]> {
  const name = clusterNameOf(c.object);
  const cluster = await c.get(OBCluster, name);
  return cluster === undefined || isTerminating(cluster) ? refuseLossOfTenants(c, name) : [];
}

/** Whether the database is gone, so that there is nothing to clean up in it. */
export async function isClusterGone(c: ReadContext, name = clusterNameOf(c.object)): Promise<boolean> {
  const cluster = await c.get(OBCluster, name);
  if (cluster === undefined) return true;
  // A protected cluster keeps serving after its deletion was requested.
  return isTerminating(cluster) && !isProtected(cluster) && (await refuseLossOfTenants(c, name)).length === 0;
}
