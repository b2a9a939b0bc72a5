/** Creates, resizes and drops a tenant's resource pools. Each pool has a unit configuration of its own. */
import type { Attempt } from 'drover/operator';
import { noneBeforeBootstrap } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { PoolRow, TenantRow } from '../database/views/tenant.js';
import { withSpecPath } from '../failures.js';
import type { OBTenant } from '../kinds/tenant.js';
import { desiredPools, hasDesiredSize, isNamedAfter, withoutPoolNumber } from './desired.js';
import type { DesiredPool } from './desired.js';
import { lookUpTenant, rejectForeignRow } from './lookup.js';

type Context = Attempt<typeof OBTenant>;

/** Lists the pools that a tenant has in the database. */
export const listPoolsOf = async ({ db, row }: { db: Session; row: TenantRow }): Promise<PoolRow[]> =>
  (await db.read('pools'))
    .filter(({ tenantId }) => tenantId === row.id)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));

export async function resizeUnit(
  c: Context,
  db: Session,
  unit: PoolRow['unit'],
  pool: DesiredPool,
): Promise<void> {
  if (hasDesiredSize(unit.size, pool)) return;
  const size = { ...pool.size };
  // A bound that the spec omits keeps its value, unless the other bound crosses it.
  if ((size.maxIops ?? Infinity) < unit.size.minIops) size.minIops ??= size.maxIops;
  if ((size.minIops ?? 0) > unit.size.maxIops) size.maxIops ??= size.minIops;
  await withSpecPath(pool.path, db.run(c, 'alter unit', { name: unit.name, size }));
}

/** Returns the pool that the tenant has in a zone, or else the first name that no other tenant has. */
function namePool(pool: DesiredPool, own: readonly PoolRow[], foreign: readonly PoolRow[]): DesiredPool {
  let name = own.find((one) => withoutPoolNumber(one.name) === pool.name)?.name ?? pool.name;
  const taken = new Set(foreign.map((one) => one.name));
  for (let number = 2; taken.has(name); number += 1) name = `${pool.name}$${number}`;
  return { ...pool, name, unit: pool.unit + name.slice(pool.name.length) };
}

/** @returns the names of the pools */
export async function ensurePools(c: Context): Promise<string[]> {
  const found = await lookUpTenant(c, c.object);
  rejectForeignRow(found);
  const { db } = found;
  const present = await db.read('pools');
  // Read after the pools, so that it has a tenant that a lost attempt has just created with them.
  const tenants = await db.read('tenants');
  const holderOf = ({ tenantId }: PoolRow): string | undefined =>
    tenants.find(({ id }) => id === tenantId)?.name;
  const own = present.filter((pool) => holderOf(pool) === c.spec.tenantName);
  const foreign = present.filter((pool) => holderOf(pool) !== undefined && !own.includes(pool));
  const pools = desiredPools(c.spec).map((pool) => namePool(pool, own, foreign));
  // All pools of a tenant must have the same number of units. Another flow changes that number.
  const { unitNum } = own[0] ?? c.spec;
  for (const pool of pools) {
    if (present.some(({ name }) => name === pool.name)) continue;
    const unit = (await db.read('units')).find(({ name }) => name === pool.unit);
    if (unit === undefined)
      await withSpecPath(pool.path, db.run(c, 'create unit', { name: pool.unit, size: pool.size }));
    else await resizeUnit(c, db, unit, pool);
    await withSpecPath(pool.path, db.run(c, 'create pool', { ...pool, unitNum }));
  }
  return pools.map(({ name }) => name).toSorted();
}

/**
 * Drops the pools and unit configurations that are named after the tenant and are not in use.
 * @returns those of its pools that remain
 */
export async function dropFreePools(
  c: Context,
  db: Session,
  keep: readonly string[] = [],
): Promise<PoolRow[]> {
  const remaining = [];
  for (const pool of await noneBeforeBootstrap(db.read('pools'))) {
    const { name, tenantId } = pool;
    if (isNamedAfter(c.spec, name) && tenantId === undefined && !keep.includes(name))
      await db.run(c, 'drop pool', { name });
    else remaining.push(pool);
  }
  for (const { name } of await noneBeforeBootstrap(db.read('units'))) {
    if (isNamedAfter(c.spec, name) && !remaining.some(({ unit }) => unit.name === name))
      await db.run(c, 'drop unit', { name });
  }
  return remaining.filter(({ name }) => isNamedAfter(c.spec, name));
}
