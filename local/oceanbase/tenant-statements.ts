/** Statements for pools, tenants, users and roles. */
import { rejectUnless, findOrReject, zonesOf } from './model.js';
import type { SimulatedCluster, Pool, Statement, Tenant, SimulatorState } from './model.js';

type Named = { name: string };
type Login = { user: string; password: string };
type Source = { cluster: string; tenant: string } & Login;
type Settings = Pick<
  Tenant,
  'name' | 'pools' | 'locality' | 'primaryZone' | 'whiteList' | 'charset' | 'comment'
>;

const MAX_UNIT = { maxCpu: 16, memory: 64 * 2 ** 30 };

function checkPool({ servers }: SimulatedCluster, { zone, unitNum, unit }: Pool): void {
  const count = [...servers.values()].filter((serverZone) => serverZone === zone).length;
  rejectUnless(
    unitNum <= count,
    'NotEnoughServers',
    `unitNum is ${unitNum}; zone ${zone} has ${count} servers`,
  );
  rejectUnless(
    unit.maxCpu <= MAX_UNIT.maxCpu && unit.memory <= MAX_UNIT.memory,
    'UnitTooLarge',
    `a unit of ${unit.maxCpu} CPUs and ${unit.memory / 2 ** 30} GiB does not fit on any server; the maximum is 16 CPUs and 64 GiB`,
  );
}

function checkSettings(
  cluster: SimulatedCluster,
  { name, pools, locality, primaryZone, charset }: Settings,
): void {
  const zones =
    name === 'sys'
      ? [...cluster.servers.values()]
      : pools.map((pool) => findOrReject(cluster.pools, 'pool', pool).zone);
  rejectUnless(
    zonesOf(locality).every((zone) => zones.includes(zone)),
    'InvalidLocality',
    `locality ${locality} names a zone without units`,
  );
  rejectUnless(
    primaryZone === 'RANDOM' || primaryZone.split(/[,;]/).every((zone) => zonesOf(locality).includes(zone)),
    'InvalidPrimaryZone',
    `${primaryZone} is not within the locality`,
  );
  rejectUnless(
    ['utf8mb4', 'gbk', 'binary'].includes(charset),
    'UnknownCharset',
    `charset ${charset} is not one of utf8mb4, gbk, binary`,
  );
}

function logIn(world: SimulatorState, { cluster, tenant, user, password }: Source): Tenant {
  const source = findOrReject(findOrReject(world.clusters, 'cluster', cluster).tenants, 'tenant', tenant);
  rejectUnless(
    source.passwords.get(user) === password,
    'AccessDenied',
    `the log source denied access to ${user}`,
  );
  return source;
}

function requireSwitchable(
  world: SimulatorState,
  cluster: SimulatedCluster,
  name: string,
  role: Tenant['role'],
): Tenant {
  const tenant = findOrReject(cluster.tenants, 'tenant', name);
  rejectUnless(
    !world.has('stuck', cluster.id, name),
    'SwitchInProgress',
    `tenant ${name} is already switching`,
  );
  rejectUnless(tenant.role === role, 'WrongRole', `tenant ${name} is ${tenant.role}`);
  return tenant;
}

export const TENANT_STATEMENTS: Record<string, Statement> = {
  'list pools': ({ cluster }) => [...cluster.pools.values()],
  'list users': ({ session }) => [...session.passwords.keys()],
  'list tenants': ({ cluster, world }) =>
    [...cluster.tenants.values()].map(({ passwords: _, ...tenant }) => ({
      ...tenant,
      switchoverStatus: world.has('stuck', cluster.id, tenant.name) ? 'SWITCHING' : 'NORMAL',
    })),
  'create pool'({ cluster }, pool: Pool) {
    rejectUnless(!cluster.pools.has(pool.name), 'AlreadyExists', `pool ${pool.name} already exists`);
    checkPool(cluster, pool);
    cluster.pools.set(pool.name, pool);
  },
  'alter pool'({ cluster }, change: Named & Partial<Pool>) {
    const pool = { ...findOrReject(cluster.pools, 'pool', change.name), ...change };
    checkPool(cluster, pool);
    cluster.pools.set(pool.name, pool);
  },
  'drop pool'({ cluster }, { name }: Named) {
    findOrReject(cluster.pools, 'pool', name);
    rejectUnless(
      ![...cluster.tenants.values()].some(({ pools }) => pools.includes(name)),
      'PoolInUse',
      `pool ${name} belongs to a tenant`,
    );
    cluster.pools.delete(name);
  },
  'create tenant'({ cluster, world }, { source, ...settings }: Settings & { source?: Source }) {
    rejectUnless(
      !cluster.tenants.has(settings.name),
      'AlreadyExists',
      `tenant ${settings.name} already exists`,
    );
    checkSettings(cluster, settings);
    // Users are replicated data, so a standby shares the users of its primary.
    const passwords = source === undefined ? new Map([['root', '']]) : logIn(world, source).passwords;
    cluster.lastTenantId += 2;
    cluster.tenants.set(settings.name, {
      ...settings,
      id: cluster.lastTenantId,
      role: source === undefined ? 'PRIMARY' : 'STANDBY',
      source: source && { cluster: source.cluster, tenant: source.tenant },
      passwords,
    });
  },
  'alter tenant'({ cluster }, change: Named & Partial<Settings>) {
    const tenant = findOrReject(cluster.tenants, 'tenant', change.name);
    checkSettings(cluster, { ...tenant, ...change });
    Object.assign(tenant, change);
  },
  'drop tenant'({ cluster }, { name }: Named) {
    findOrReject(cluster.tenants, 'tenant', name);
    cluster.tenants.delete(name);
  },
  'create user'({ session }, { user, password }: Login) {
    rejectUnless(session.role === 'PRIMARY', 'ReadOnly', 'a standby does not accept writes');
    rejectUnless(!session.passwords.has(user), 'AlreadyExists', `user ${user} already exists`);
    session.passwords.set(user, password);
  },
  'set password'({ session }, { user, password }: Login) {
    rejectUnless(session.role === 'PRIMARY', 'ReadOnly', 'a standby does not accept writes');
    findOrReject(session.passwords, 'user', user);
    session.passwords.set(user, password);
  },
  'set log source'({ cluster, world }, { name, source }: Named & { source: Source }) {
    const tenant = requireSwitchable(world, cluster, name, 'STANDBY');
    logIn(world, source);
    tenant.source = { cluster: source.cluster, tenant: source.tenant };
  },
  'switchover to standby'({ cluster, world }, { name }: Named) {
    requireSwitchable(world, cluster, name, 'PRIMARY').role = 'STANDBY';
  },
  'switchover to primary'({ cluster, world }, { name }: Named) {
    const tenant = requireSwitchable(world, cluster, name, 'STANDBY');
    rejectUnless(
      !world.has('lag', cluster.id, name),
      'LogNotSynced',
      `tenant ${name} lags behind its primary`,
    );
    const copies = [...world.clusters.values()]
      .flatMap(({ tenants }) => [...tenants.values()])
      .filter(({ passwords }) => passwords === tenant.passwords);
    if (copies.some(({ role }) => role === 'PRIMARY'))
      world.violate(cluster.id, `two primaries: ${name} was promoted while another primary existed`);
    tenant.role = 'PRIMARY';
    delete tenant.source;
  },
  'activate standby'({ cluster, world }, { name }: Named) {
    const tenant = requireSwitchable(world, cluster, name, 'STANDBY');
    tenant.role = 'PRIMARY';
    tenant.passwords = new Map(tenant.passwords);
    delete tenant.source;
  },
};
