/** Statements for resource pools. */
import type { Context } from '../context.js';
import { rejectUnless } from '../errors.js';
import type { Cluster, Pool } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { defineSysStatement, requireNormalTenant } from './define.js';
import {
  checkNoTenantJob,
  checkPoolIsFree,
  findPoolOwner,
  occupiedZones,
  requirePool,
  startTenantJob,
} from './placement.js';
import { listZoneServers, requireZone } from './topology.js';
import { checkUnitFits, requireUnit } from './units.js';

interface PoolArgs {
  name: string;
  unit?: string;
  unitNum?: number;
  zones?: string[];
}

function checkPool(cluster: Cluster, { zones, unitNum, unit }: Omit<Pool, 'id'>): void {
  rejectUnless(unitNum > 0, 'InvalidArgument', 'Incorrect arguments to unit_num');
  for (const zone of zones) {
    requireZone(cluster, zone);
    rejectUnless(
      unitNum <= listZoneServers(cluster, zone).length,
      'NotEnoughServers',
      'resource pool unit num is bigger than zone server count',
    );
  }
  checkUnitFits(unit);
}

function createPool({ cluster }: Context, args: PoolArgs): void {
  const { name, unit = '', unitNum = 0, zones = [...cluster.zones.keys()] } = args;
  rejectUnless(!cluster.pools.has(name), 'PoolExists', `resource pool '${name}' exist`);
  const pool = { name, zones, unitNum, unit: requireUnit(cluster, unit) };
  checkPool(cluster, pool);
  cluster.pools.set(name, { id: ++cluster.lastIds.pool, ...pool });
}

function checkZoneListChange(cluster: Cluster, pool: Pool, zones: string[]): void {
  const owner = findPoolOwner(cluster, pool.name);
  const removed = pool.zones.filter((zone) => !zones.includes(zone));
  const addsZones = zones.some((zone) => !pool.zones.includes(zone));
  rejectUnless(
    !addsZones || removed.length === 0,
    'NotSupported',
    'adding and removing zones at the same time not supported',
  );
  rejectUnless(
    owner === undefined || !occupiedZones(owner).some((zone) => removed.includes(zone)),
    'NotAllowed',
    'removing a zone that holds replicas from a resource pool not allowed',
  );
}

function alterPool({ cluster }: Context, { name, ...change }: PoolArgs): void {
  const pool = requirePool(cluster, name);
  rejectUnless(
    Object.keys(change).length === 1,
    'NotSupported',
    'altering several attributes of a resource pool at once not supported',
  );
  rejectUnless(
    change.unitNum === undefined || findPoolOwner(cluster, name) === undefined,
    'NotSupported',
    'altering unit_num of a resource pool that is granted to a tenant not supported',
  );
  const altered = { ...pool, ...change, unit: requireUnit(cluster, change.unit ?? pool.unit.name) };
  checkZoneListChange(cluster, pool, altered.zones);
  checkPool(cluster, altered);
  Object.assign(pool, altered);
}

/** Growing takes effect at once. Shrinking is a job, and the pools report the old count until it ends. */
function setUnitNum(c: Context, { name, unitNum }: { name: string; unitNum: number }): void {
  const tenant = requireNormalTenant(c, name);
  const pools = tenant.pools.map((pool) => requirePool(c.cluster, pool));
  checkNoTenantJob(c.cluster, tenant);
  for (const pool of pools) checkPool(c.cluster, { ...pool, unitNum });
  const apply = (): void => pools.forEach((pool) => (pool.unitNum = unitNum));
  if (pools.some((pool) => unitNum < pool.unitNum))
    startTenantJob(c, tenant, 'SHRINK_RESOURCE_TENANT_UNIT_NUM', apply);
  else apply();
}

export function dropPool({ cluster }: Context, name: string): Pool {
  const pool = requirePool(cluster, name);
  checkPoolIsFree(cluster, name);
  cluster.pools.delete(name);
  return pool;
}

const readPool = (sql: SqlReader): PoolArgs => ({
  name: sql.identifier(),
  ...sql.options<PoolArgs>({
    UNIT: () => ({ unit: sql.name() }),
    UNIT_NUM: () => ({ unitNum: Number(sql.integer()) }),
    ZONE_LIST: () => ({ zones: sql.stringList() }),
  }),
});

export const POOL_GRAMMAR: Grammar = {
  'CREATE RESOURCE POOL'(sql) {
    const mayExist = sql.accept('IF NOT EXISTS');
    return defineSysStatement('create pool', readPool(sql), (c, args) => {
      if (!mayExist || !c.cluster.pools.has(args.name)) createPool(c, args);
    });
  },
  'ALTER RESOURCE POOL': (sql) => defineSysStatement('alter pool', readPool(sql), alterPool),
  'ALTER RESOURCE TENANT'(sql) {
    const name = sql.identifier();
    sql.expect('UNIT_NUM =', 'UNIT_NUM');
    return defineSysStatement('alter pool', { name, unitNum: Number(sql.integer()) }, setUnitNum);
  },
  'DROP RESOURCE POOL'(sql) {
    const mayBeMissing = sql.accept('IF EXISTS');
    return defineSysStatement('drop pool', { name: sql.identifier() }, (c, { name }) => {
      if (!mayBeMissing || c.cluster.pools.has(name)) dropPool(c, name);
    });
  },
};
