/** Keeps one replica of the tenant `sys` in each zone. */
import { failed } from 'drover/operator';
import type { Attempt, Pending } from 'drover/operator';
import type { Session } from '../database/session.js';
import { SYS_TENANT_ID } from '../database/views/view.js';
import { formatLocality, normalizePrimaryZone } from '../tenant/locality.js';
import { moveReplicas } from '../tenant/replicas.js';

/** Widens the pool, moves the replicas zone by zone, and then narrows the pool (F7.15). */
export async function placeSysReplicas(
  c: Attempt,
  db: Session,
  zones: string[],
): Promise<Pending | undefined> {
  if (zones.length === 0)
    throw failed('LastZone', 'the last zone cannot be deleted; delete the OBCluster instead');
  const row = (await db.read('tenants')).find(({ id }) => id === SYS_TENANT_ID);
  const [pool, ...others] = (await db.read('pools')).filter(({ tenantId }) => tenantId === SYS_TENANT_ID);
  if (row === undefined || pool === undefined || others.length > 0)
    throw failed('UnsupportedChange', 'the tenant sys must have exactly one resource pool; merge its pools');
  const widened = [...new Set([...pool.zones, ...zones])];
  if (widened.length > pool.zones.length)
    await db.run(c, 'set pool zones', { name: pool.name, zones: widened });
  const locality = formatLocality(zones.map((zone) => ({ zone, type: 'FULL', count: 1 })));
  const primaryZone = normalizePrimaryZone({ ...row, locality });
  const moving = await moveReplicas(c, { db, row }, { locality, primaryZone });
  if (moving === undefined && widened.length > zones.length)
    await db.run(c, 'set pool zones', { name: pool.name, zones });
  return moving;
}
