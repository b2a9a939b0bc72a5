/** Statements for zones, servers and parameters. */
import { rejectUnless, findOrReject, zonesOf } from './model.js';
import type { SqlCall, Statement, Tenant, SimulatorState } from './model.js';

interface Server {
  address: string;
  zone: string;
}

const PARAMETERS = {
  __min_full_resource_pool_memory: '5368709120',
  cpu_count: '0',
  datafile_maxsize: '0M',
  datafile_next: '0M',
  enable_sql_audit: 'True',
  enable_syslog_recycle: 'False',
  max_syslog_file_count: '0',
  memory_limit: '0M',
  server_permanent_offline_time: '3600s',
  syslog_level: 'WDIAG',
  system_memory: '0M',
};

/** Creates a cluster from its initial servers. */
export function bootstrap(world: SimulatorState, { cluster: id, password, args }: SqlCall): void {
  const servers = args.servers as Server[];
  rejectUnless(!world.clusters.has(id), 'AlreadyExists', 'the cluster is already bootstrapped');
  rejectUnless(
    servers.length > 0 && servers.every(({ address }) => world.isAlive(address)),
    'ServerDown',
    'not all servers are responding',
  );
  const locality = servers.map(({ zone }) => `FULL{1}@${zone}`).join();
  const sys: Tenant = {
    name: 'sys',
    id: 1,
    comment: '',
    role: 'PRIMARY',
    pools: [],
    locality,
    primaryZone: 'RANDOM',
    whiteList: '%',
    charset: 'utf8mb4',
    passwords: new Map([['root', password]]),
  };
  world.clusters.set(id, {
    id,
    zones: new Map(servers.map(({ zone }) => [zone, 'ACTIVE'])),
    servers: new Map(servers.map(({ address, zone }) => [address, zone])),
    parameters: new Map(Object.entries(PARAMETERS)),
    pools: new Map(),
    tenants: new Map([['sys', sys]]),
    lastTenantId: 1000,
  });
}

const setZoneStatus =
  (status: 'ACTIVE' | 'INACTIVE'): Statement =>
  ({ cluster }, { zone }: { zone: string }) => {
    findOrReject(cluster.zones, 'zone', zone);
    cluster.zones.set(zone, status);
  };

export const CLUSTER_STATEMENTS: Record<string, Statement> = {
  'list zones': ({ cluster }) => [...cluster.zones].map(([name, status]) => ({ name, status })),
  'list servers': ({ cluster, world }) =>
    [...cluster.servers].map(([address, zone]) => ({
      address,
      zone,
      status: world.isAlive(address) ? 'ACTIVE' : 'INACTIVE',
    })),
  'list parameters': ({ cluster }) =>
    [...cluster.parameters].flatMap(([name, value]) =>
      [...cluster.servers].map(([server, zone]) => ({ name, value, zone, server })),
    ),
  'set parameter'({ cluster }, { name, value }: { name: string; value: string }) {
    findOrReject(cluster.parameters, 'parameter', name);
    cluster.parameters.set(name, value === 'true' ? 'True' : value === 'false' ? 'False' : value);
  },
  'add zone'({ cluster }, { zone }: { zone: string }) {
    rejectUnless(!cluster.zones.has(zone), 'AlreadyExists', `zone ${zone} already exists`);
    cluster.zones.set(zone, 'INACTIVE');
  },
  'start zone': setZoneStatus('ACTIVE'),
  'stop zone': setZoneStatus('INACTIVE'),
  'delete zone'({ cluster }, { zone }: { zone: string }) {
    rejectUnless(
      findOrReject(cluster.zones, 'zone', zone) === 'INACTIVE',
      'ZoneActive',
      `zone ${zone} is not stopped`,
    );
    rejectUnless(![...cluster.servers.values()].includes(zone), 'ZoneNotEmpty', `zone ${zone} has servers`);
    cluster.zones.delete(zone);
  },
  'add server'({ cluster, world }, { address, zone }: Server) {
    rejectUnless(!cluster.servers.has(address), 'AlreadyExists', `server ${address} already exists`);
    rejectUnless(
      findOrReject(cluster.zones, 'zone', zone) === 'ACTIVE',
      'ZoneInactive',
      `zone ${zone} is not started`,
    );
    rejectUnless(world.isAlive(address), 'ServerDown', `server ${address} is not responding`);
    cluster.servers.set(address, zone);
  },
  'delete server'({ cluster, world }, { address }: Server) {
    const zone = findOrReject(cluster.servers, 'server', address);
    const others = [...cluster.servers].filter(
      ([other, serverZone]) => other !== address && serverZone === zone && world.isAlive(other),
    );
    const hasReplicas = [...cluster.tenants.values()].some(({ locality }) =>
      zonesOf(locality).includes(zone),
    );
    const needed = Math.max(
      Number(hasReplicas),
      ...[...cluster.pools.values()].filter((pool) => pool.zone === zone).map(({ unitNum }) => unitNum),
    );
    rejectUnless(
      others.length >= needed,
      'UnitsCannotMove',
      `the units in zone ${zone} need ${needed} servers; ${others.length} would be left`,
    );
    cluster.servers.delete(address);
  },
};
