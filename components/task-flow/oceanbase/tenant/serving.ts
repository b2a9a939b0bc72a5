/** Whether a tenant can serve, by the servers that hold its replicas (F7.25). */
import { hostAndPort, SQL_PORT } from '../database/connection.js';
import { listFullZones } from './locality.js';
import type { FoundTenant } from './lookup.js';

/** Returns the cause if no majority of the full replicas is up. */
export async function describeOutage({ db, row }: Omit<FoundTenant, 'object'>): Promise<string | undefined> {
  const down = (await db.read('servers')).filter(({ status }) => status === 'INACTIVE');
  if (down.length === 0) return undefined;
  const hosts = await db.read('access points', row.id);
  const zones = listFullZones(row.locality);
  const lost = down.filter(
    ({ address, zone }) => zones.includes(zone) && hosts.includes(hostAndPort(address, SQL_PORT)),
  );
  const remaining = zones.filter((zone) => !lost.some((server) => server.zone === zone));
  if (remaining.length * 2 > zones.length) return undefined;
  const servers = lost.map(({ address, zone }) => `${address} in ${zone}`).join(', ');
  return `tenant ${row.name} has ${remaining.length} of ${zones.length} full replicas, because these servers are down: ${servers}; check their OBServers`;
}
