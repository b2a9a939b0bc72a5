import type { Session, World } from '../context.js';
import { rejectUnless } from '../errors.js';
import type { Cluster, ObserverPod } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { GIB } from '../sql/values.js';
import { initialClusterParameters } from './parameters.js';
import { fullLocality } from './placement.js';
import { buildTenant } from './tenants.js';
import { checkNewServer, readServerAddress } from './topology.js';
import type { NewServer } from './topology.js';
import { withUnitDefaults } from './units.js';

export const SYS_POOL = 'sys_pool';

function buildCluster({ cluster: id, env }: ObserverPod, servers: NewServer[], now: number): Cluster {
  const zones = [...new Set(servers.map(({ zone }) => zone))];
  const unit = { id: 1, name: 'sys_unit_config', ...withUnitDefaults({ maxCpu: 1, memory: 2 * GIB }) };
  const sys = buildTenant(1, now, {
    name: 'sys',
    pools: [SYS_POOL],
    locality: fullLocality(zones),
    primaryZone: 'RANDOM',
    whiteList: '%',
  });
  return {
    id,
    createdAt: now,
    zones: new Map(zones.map((zone) => [zone, 'ACTIVE'])),
    servers: new Map(
      servers.map(({ address, zone }, index) => [address, { id: index + 1, zone, isDeleting: false }]),
    ),
    parameters: initialClusterParameters(env),
    units: new Map([[unit.name, unit]]),
    pools: new Map([[SYS_POOL, { id: 1, name: SYS_POOL, zones, unitNum: 1, unit }]]),
    tenants: new Map([['sys', sys]]),
    tenantJobs: [],
    restores: [],
    lastIds: { tenant: 1000, server: servers.length, unit: 1000, pool: 1000 },
  };
}

export function bootstrapCluster(world: World, session: Session, servers: NewServer[]): void {
  const { pod } = session;
  rejectUnless(!world.clusters.has(pod.cluster), 'AlreadyBootstrapped', 'System error');
  for (const server of servers) checkNewServer(world, session, server);
  world.clusters.set(pod.cluster, buildCluster(pod, servers, world.now));
}

function readServer(sql: SqlReader): NewServer {
  sql.expect('ZONE =', 'ZONE');
  const zone = sql.name();
  sql.expect('SERVER =', 'SERVER');
  return { address: readServerAddress(sql), zone };
}

export const BOOTSTRAP_GRAMMAR: Grammar = {
  'ALTER SYSTEM BOOTSTRAP'(sql) {
    const servers = sql.list(() => readServer(sql));
    return {
      label: 'bootstrap',
      args: { servers },
      run: (world, session) => bootstrapCluster(world, session, servers),
    };
  },
};
