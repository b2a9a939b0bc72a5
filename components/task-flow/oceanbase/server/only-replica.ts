/** The volumes of a server that is down may hold data that no other server has (F7.5). */
import { describeDeletionConsent, isTerminating, pending, PersistentVolumeClaim } from 'drover/operator';
import type { Pending, ReadContext } from 'drover/operator';
import { hostAndPort, SQL_PORT } from '../database/connection.js';
import { noneBeforeBootstrap } from '../database/session.js';
import { OBServer } from '../kinds/cluster.js';
import { allowsDeletion } from '../protection.js';
import { connectToOwnCluster, serverAddress } from '../relations.js';
import { listFullZones } from '../tenant/locality.js';

/** @param hasPod the database reports a lost server as active for some seconds */
export async function findOnlyReplica(
  c: ReadContext<typeof OBServer>,
  hasPod: boolean,
): Promise<Pending | undefined> {
  const address = serverAddress(c.object);
  if (
    allowsDeletion(c.object) ||
    address === '' ||
    (await c.children(PersistentVolumeClaim)).every(isTerminating)
  )
    return undefined;
  const db = await connectToOwnCluster(c);
  const servers = await noneBeforeBootstrap(db.read('servers'));
  const own = servers.find((row) => row.address === address && row.zone === c.spec.zone);
  // The database moves the replicas off a server that is up, and a deletion that has begun must finish.
  if (own === undefined || own.status === 'DELETING' || (hasPod && own.status === 'ACTIVE')) return undefined;
  const down = servers.filter((row) => row === own || row.status === 'INACTIVE');
  for (const { id, name, locality, isInRecycleBin } of await db.read('tenants')) {
    if (isInRecycleBin || name.startsWith('META$')) continue;
    const hosts = await db.read('access points', id);
    const lost = down.filter((row) => hosts.includes(hostAndPort(row.address, SQL_PORT)));
    if (lost.includes(own) && listFullZones(locality).every((zone) => lost.some((row) => row.zone === zone)))
      return pending(
        `the claims of this server stay, because tenant ${name} has no full replica on a server that is up; save the volumes, or restore the tenant from a backup. To delete them, ${describeDeletionConsent(OBServer, c.object)}`,
        { reason: 'OnlyReplica' },
      );
  }
  return undefined;
}
