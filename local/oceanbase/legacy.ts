/**
 * Replays the JSON calls that the simulator's journals hold from before the MySQL protocol.
 * These calls take effect at once and bypass most of OceanBase's rules, so that every such journal can be replayed.
 */
import { ALL_PRIVILEGES, usersOf } from './access.js';
import { createSession, requireTenant } from './context.js';
import type { Context, SimulatorState, World } from './context.js';
import { reject, rejectUnless } from './errors.js';
import type { Pool, ServiceSource, Tenant, UnitSize } from './model.js';
import { bootstrapCluster, SYS_POOL } from './statements/bootstrap.js';
import { listAccessPoints } from './statements/log-source.js';
import { requirePool, zonesOf } from './statements/placement.js';
import type { Placement } from './statements/placement.js';
import { dropPool } from './statements/pools.js';
import { activateStandby, checkRole, switchToPrimary, switchToStandby } from './statements/standby.js';
import {
  addTenant,
  checkCharset,
  checkTenantIsNew,
  dropTenant,
  standbySettings,
} from './statements/tenants.js';
import * as topology from './statements/topology.js';
import { checkUnitFits, withUnitDefaults } from './statements/units.js';
import { createUser, setPassword } from './statements/users.js';

type Login = Record<'cluster' | 'tenant' | 'user' | 'password', string>;
type Named = { name: string };
type LegacyPool = Named & { zone: string; unitNum: number; unit: Partial<UnitSize> };
type Settings = Named & Placement & Pick<Tenant, 'charset'>;

export interface LegacyCall extends Login {
  statement: string;
  args: Record<string, unknown>;
  key?: string;
}

/** The calls have no GRANT, so the name of a user implies its privileges. */
const GRANTS = new Map<string, [string, string[]][]>([
  ['operator', [['*', ALL_PRIVILEGES]]],
  ['monitor', [['*', ['SELECT']]]],
  ['proxyro', [['*', ['SELECT']]]],
  ['standbyro', [['oceanbase', ['SELECT']]]],
]);

/** A change applies to the pool as it was written, without computed defaults. */
const writtenPools = new WeakMap<Pool, LegacyPool>();

function logIn({ clusters }: World, { user, password, ...login }: Login): ServiceSource {
  const cluster =
    clusters.get(login.cluster) ?? reject('NotFound', `cluster ${login.cluster} does not exist`);
  const tenant = requireTenant(cluster, login.tenant);
  rejectUnless(
    usersOf(tenant).get(user)?.password === password,
    'AccessDenied',
    `access denied for ${user}@${tenant.name}`,
  );
  return { cluster, tenant, user, addresses: listAccessPoints(cluster, tenant) };
}

function savePool({ cluster }: Context, written: LegacyPool): void {
  const { name, zone, unitNum } = written;
  const size = withUnitDefaults(
    Object.fromEntries(Object.entries(written.unit).filter(([, value]) => value > 0)),
  );
  const servers = topology.listZoneServers(cluster, zone).length;
  rejectUnless(
    unitNum <= servers,
    'NotEnoughServers',
    `unitNum is ${unitNum}; zone ${zone} has ${servers} servers`,
  );
  checkUnitFits(size);
  const unit = { ...size, id: ++cluster.lastIds.unit, name: name.replace(/^(pool_)?/, 'unitconfig_') };
  const pool = { id: ++cluster.lastIds.pool, name, zones: [zone], unitNum, unit };
  cluster.units.set(unit.name, unit);
  cluster.pools.set(name, pool);
  writtenPools.set(pool, written);
}

/** Checks a tenant's settings, and returns its locality in OceanBase's notation. */
function checkSettings({ cluster }: Context, { name, pools, charset, ...settings }: Settings): string {
  const locality = settings.locality.replace(/, ?/g, ', ');
  const zones =
    name === 'sys' ? [...cluster.zones.keys()] : pools.flatMap((pool) => requirePool(cluster, pool).zones);
  rejectUnless(
    zonesOf(locality).every((zone) => zones.includes(zone)),
    'InvalidArgument',
    `locality ${locality} names a zone without units`,
  );
  checkCharset({ charset });
  return locality;
}

const HANDLERS: Record<string, (c: Context, args: never) => unknown> = {
  'add zone': topology.addZone,
  'start zone': topology.startZone,
  'stop zone': topology.stopZone,
  'delete zone': topology.deleteZone,
  'add server': topology.addServer,
  'delete server'(c, { address }: topology.NewServer) {
    topology.requireDeletableServer(c, address);
    c.cluster.servers.delete(address);
  },
  'set parameter'({ cluster }, { name, value }: Named & { value: string }) {
    rejectUnless(cluster.parameters.has(name), 'NotFound', `parameter ${name} does not exist`);
    cluster.parameters.set(name, value.replace(/^true$/, 'True').replace(/^false$/, 'False'));
  },
  'create pool'(c, pool: LegacyPool) {
    rejectUnless(!c.cluster.pools.has(pool.name), 'AlreadyExists', `pool ${pool.name} already exists`);
    savePool(c, pool);
  },
  'alter pool': (c, change: LegacyPool) =>
    savePool(c, { ...writtenPools.get(requirePool(c.cluster, change.name)), ...change }),
  'drop pool': (c, { name }: Named) => void c.cluster.units.delete(dropPool(c, name).unit.name),
  'create tenant'(c, { source: login, ...settings }: Settings & { source?: Login }) {
    checkTenantIsNew(c, settings.name);
    const locality = checkSettings(c, settings);
    const source = login && logIn(c, login);
    addTenant(c, { ...(source && standbySettings(source.tenant)), ...settings, locality, source });
  },
  'alter tenant'(c, change: Named & Partial<Settings>) {
    const tenant = requireTenant(c.cluster, change.name);
    Object.assign(tenant, change, { locality: checkSettings(c, { ...tenant, ...change }) });
    if (tenant.name === 'sys') requirePool(c.cluster, SYS_POOL).zones = zonesOf(tenant.locality);
  },
  'drop tenant': (c, args: Named) => void dropTenant(c, args),
  'create user'(c, { user, password }: Login) {
    const exists = c.tenant.role === 'PRIMARY' && usersOf(c.tenant).has(user);
    rejectUnless(!exists, 'AlreadyExists', `user ${user} already exists`);
    createUser(c, user, { password, grants: new Map(GRANTS.get(user)) });
  },
  'set password': setPassword,
  'set log source'(c, { name, source }: Named & { source: Login }) {
    const tenant = requireTenant(c.cluster, name);
    checkRole(c, tenant, 'STANDBY');
    tenant.source = logIn(c, source);
  },
  'switchover to standby': (c, { name }: Named) => switchToStandby(c, requireTenant(c.cluster, name)),
  'switchover to primary': (c, { name }: Named) => switchToPrimary(c, requireTenant(c.cluster, name)),
  'activate standby': (c, { name }: Named) => activateStandby(c, requireTenant(c.cluster, name)),
};

/** @throws SqlError */
export function runLegacyCall(world: World, call: LegacyCall): unknown {
  const { statement, args, password } = call;
  const pod = { cluster: call.cluster, addresses: [], env: {} };
  const session = createSession({ pod, tenant: call.tenant, user: 'root' });
  if (statement === 'bootstrap') {
    bootstrapCluster(world, session, args.servers as topology.NewServer[]);
    return setPassword(
      { ...world, session, ...logIn(world, { ...call, ...session, password: '' }) },
      { user: 'root', password },
    );
  }
  const c = { ...world, session, ...logIn(world, call) };
  const isAllowed = call.tenant === 'sys' || ['create user', 'set password'].includes(statement);
  rejectUnless(isAllowed, 'AccessDenied', `access denied for ${call.user}@${call.tenant}`);
  rejectUnless(Object.hasOwn(HANDLERS, statement), 'NotFound', `statement ${statement} does not exist`);
  return HANDLERS[statement]?.(c, args as never);
}

export const redactLegacyArgs = (args: object): Record<string, unknown> =>
  JSON.parse(
    JSON.stringify(args, (key, value: unknown) => (key === 'password' ? undefined : value)),
  ) as Record<string, unknown>;

/** A legacy bootstrap does not record the name and the numeric id of its cluster, so they come from a live Pod. */
export function identifyLegacyClusters({ clusters }: SimulatorState, findPod: World['findPod']): void {
  for (const { id, servers, parameters } of clusters.values()) {
    if (parameters.get('cluster_id') !== '0') continue;
    const env = [...servers.keys()]
      .map((address) => findPod(address))
      .find((pod) => pod?.cluster === id)?.env;
    if (env?.CLUSTER_ID) parameters.set('cluster_id', env.CLUSTER_ID);
    if (env?.CLUSTER_NAME) parameters.set('cluster', env.CLUSTER_NAME);
  }
}
