/** Statements for zones and servers. */
import { findObserver, isServerAlive } from '../context.js';
import type { Context, Session, World } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { Cluster, Server } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { defineSysStatement } from './define.js';

export interface NewServer {
  address: string;
  zone: string;
}

type InZone = { zone: string };

export const requireZone = ({ zones }: Cluster, zone: string): string =>
  zones.get(zone) ?? reject('ZoneNotFound', `Zone info '${zone}' not exist`);

/** The addresses of the servers in a zone that can hold units. */
export const listZoneServers = ({ servers }: Cluster, zone: string): string[] =>
  [...servers].filter(([, server]) => server.zone === zone && !server.isDeleting).map(([address]) => address);

export function addZone({ cluster }: Context, { zone }: InZone): void {
  rejectUnless(!cluster.zones.has(zone), 'AlreadyExists', `zone ${zone} already exists`);
  cluster.zones.set(zone, 'INACTIVE');
}

export function startZone({ cluster }: Context, { zone }: InZone): void {
  requireZone(cluster, zone);
  cluster.zones.set(zone, 'ACTIVE');
}

export function stopZone({ cluster }: Context, { zone }: InZone): void {
  requireZone(cluster, zone);
  cluster.zones.set(zone, 'INACTIVE');
}

export function deleteZone({ cluster }: Context, { zone }: InZone): void {
  rejectUnless(requireZone(cluster, zone) === 'INACTIVE', 'ZoneActive', 'zone status not match');
  const isEmpty = [...cluster.servers.values()].every((server) => server.zone !== zone);
  rejectUnless(isEmpty, 'ZoneNotEmpty', 'The zone is not empty and can not be deleted');
  cluster.zones.delete(zone);
}

export function checkNewServer(world: World, session: Session, { address, zone }: NewServer): void {
  const pod =
    findObserver(world, session, address) ??
    reject('ServerDown', `Timeout: server ${address} is not responding`);
  rejectUnless((pod.env.ZONE_NAME ?? zone) === zone, 'ZoneMismatch', 'server zone not match');
}

export function addServer(c: Context, { address, zone }: NewServer): void {
  const { cluster } = c;
  rejectUnless(!cluster.servers.has(address), 'AlreadyExists', `server ${address} already exists`);
  rejectUnless(requireZone(cluster, zone) === 'ACTIVE', 'ZoneInactive', 'zone not active');
  checkNewServer(c, c.session, { address, zone });
  cluster.servers.set(address, { id: ++cluster.lastIds.server, zone, isDeleting: false });
}

/** Returns a server if the other servers of its zone can take over its units. */
export function requireDeletableServer(c: Context, address: string): Server {
  const server = c.cluster.servers.get(address) ?? reject('NotFound', `server ${address} does not exist`);
  rejectUnless(!server.isDeleting, 'ServerAlreadyDeleted', 'server has already been deleted');
  const others = listZoneServers(c.cluster, server.zone).filter(
    (other) => other !== address && isServerAlive(c, other),
  );
  for (const { name, zones, unitNum } of c.cluster.pools.values())
    rejectUnless(
      !zones.includes(server.zone) || unitNum <= others.length,
      'UnitsCannotMove',
      `zone '${server.zone}' server not enough to hold ${unitNum} unit of resource pool '${name}'`,
    );
  return server;
}

function deleteServer(c: Context, { address, zone }: { address: string; zone?: string }): void {
  const server = requireDeletableServer(c, address);
  rejectUnless((zone ?? server.zone) === server.zone, 'ZoneMismatch', 'server zone not match');
  server.isDeleting = true;
  scheduleJob(c, {}, () => c.cluster.servers.delete(address));
}

/** Reads `'<ip>:2882'`. Servers are identified by their RPC port. */
export const readServerAddress = (sql: SqlReader): string =>
  /^(.+):2882$/.exec(sql.string())?.[1] ?? reject('InvalidArgument', 'Incorrect arguments to server address');

const readServer = (sql: SqlReader): { address: string; zone?: string } => ({
  address: readServerAddress(sql),
  zone: sql.acceptOption('ZONE') ? sql.name() : undefined,
});

export const TOPOLOGY_GRAMMAR: Grammar = {
  'ALTER SYSTEM ADD ZONE': (sql) => defineSysStatement('add zone', { zone: sql.name() }, addZone),
  'ALTER SYSTEM START ZONE': (sql) => defineSysStatement('start zone', { zone: sql.name() }, startZone),
  'ALTER SYSTEM STOP ZONE': (sql) => defineSysStatement('stop zone', { zone: sql.name() }, stopZone),
  'ALTER SYSTEM DELETE ZONE': (sql) => defineSysStatement('delete zone', { zone: sql.name() }, deleteZone),
  'ALTER SYSTEM ADD SERVER': (sql) =>
    defineSysStatement('add server', readServer(sql), (c, { address, zone }) =>
      addServer(c, { address, zone: zone ?? c.findPod(address)?.env.ZONE_NAME ?? '' }),
    ),
  'ALTER SYSTEM DELETE SERVER': (sql) => defineSysStatement('delete server', readServer(sql), deleteServer),
};
