/** Tasks that change or delete an existing tenant. */
import { builders, pending } from 'drover/operator';
import type { Attempt, Pending } from 'drover/operator';
import { SLOW_STATEMENT } from '../database/session.js';
import { withSpecPath } from '../failures.js';
import { OBTenant } from '../kinds/tenant.js';
import { allowsDeletion, describeTenantLoss } from '../protection.js';
import { desiredPlacement, desiredPools, withoutPoolNumber } from './desired.js';
import { findTenant, lookUpTenant } from './lookup.js';
import { dropFreePools, ensurePools, listPoolsOf, resizeUnit } from './pools.js';
import { findTenantJob, moveReplicas, MOVES_DATA } from './replicas.js';
import { stopRestore } from './restore-tasks.js';

type Context = Attempt<typeof OBTenant>;
const { task, wait } = builders(OBTenant);

export const applyWhiteList = task('check and apply white list', {
  async run(c) {
    const { db, row } = await findTenant(c, c.name);
    const whiteList = c.spec.connectWhiteList;
    // A standby is read-only and has the variables of its primary.
    if (row.role === 'PRIMARY' && (await db.read('variables', row.id)).whiteList !== whiteList)
      await db.run(c, 'set white list', { name: row.name, whiteList });
  },
});

export const applyUnitNum = task('check and apply unit num', {
  ...MOVES_DATA,
  async run(c) {
    const tenant = await findTenant(c, c.name);
    const { unitNum } = c.spec;
    const job = await findTenantJob(tenant);
    if (job !== undefined || (await listPoolsOf(tenant)).every((pool) => pool.unitNum === unitNum))
      return job;
    await withSpecPath(
      'spec.unitNum',
      tenant.db.run(c, 'set unit number', { name: tenant.row.name, unitNum }),
    );
    return findTenantJob(tenant);
  },
});

export const applyUnitConfig = task('maintain unit config', {
  async run(c) {
    const tenant = await findTenant(c, c.name);
    for (const { name, unit } of await listPoolsOf(tenant)) {
      const wanted = desiredPools(c.spec).find((one) => one.name === withoutPoolNumber(name));
      if (wanted !== undefined) await resizeUnit(c, tenant.db, unit, wanted);
    }
  },
});

/** The database lets the list of a tenant's pools change by one pool at a time. */
async function attachPools(c: Context): Promise<Pending | undefined> {
  const wanted = await ensurePools(c);
  const tenant = await findTenant(c, c.name);
  const job = await findTenantJob(tenant);
  if (job !== undefined) return job;
  const pools = (await listPoolsOf(tenant)).map(({ name }) => name);
  for (const pool of wanted.filter((name) => !pools.includes(name))) {
    pools.push(pool);
    await tenant.db.run(c, 'alter tenant', { name: tenant.row.name, pools });
  }
  return undefined;
}

/** The spec may have gained a zone since the flow was selected, so its pools come first. */
const placeReplicas = async (c: Context): Promise<Pending | undefined> =>
  (await attachPools(c)) ??
  withSpecPath('spec.pools', moveReplicas(c, await findTenant(c, c.name), desiredPlacement(c.spec)));

export const addPools = task('add pool', { ...MOVES_DATA, run: attachPools });
export const applyLocality = task('check and apply locality', { ...MOVES_DATA, run: placeReplicas });
export const applyPrimaryZone = task('check and apply primary zone', { ...MOVES_DATA, run: placeReplicas });

export const deletePools = task('delete pool', {
  ...MOVES_DATA,
  async run(c) {
    const moving = await placeReplicas(c);
    if (moving !== undefined) return moving;
    const tenant = await findTenant(c, c.name);
    let pools = (await listPoolsOf(tenant)).map(({ name }) => name);
    const wanted = desiredPlacement(c.spec).pools;
    for (const surplus of pools.filter((name) => !wanted.includes(withoutPoolNumber(name)))) {
      pools = pools.filter((name) => name !== surplus);
      await tenant.db.run(c, 'alter tenant', { name: tenant.row.name, pools });
    }
    await dropFreePools(c, tenant.db);
    return undefined;
  },
});

/** Admission knows only the role in the status, which does not show a promotion at once. */
export const checkDeletion = wait('check tenant deletion', {
  async until(c) {
    if (allowsDeletion(c.object)) return true;
    const { row, isOwn } = await lookUpTenant(c, c.object);
    const isPromoted = isOwn && row?.role === 'PRIMARY' && row.roleChangedAt > 0;
    return !isPromoted || pending(describeTenantLoss(c.object, 'a primary'), { reason: 'Protected' });
  },
});

export const deleteTenant = task('delete tenant', {
  ...SLOW_STATEMENT,
  async run(c) {
    const restoring = await stopRestore(c);
    if (restoring !== undefined) return restoring;
    const { db, row, isOwn } = await lookUpTenant(c, c.object);
    // An OBTenant that failed because its name was taken must not drop the other tenant.
    if (row !== undefined && !isOwn) return undefined;
    // A tenant that was never complete can only be dropped by force.
    if (row !== undefined && row.status !== 'DROPPING')
      await db.run(c, 'drop tenant', {
        name: row.name,
        force: c.spec.forceDelete || row.status !== 'NORMAL',
      });
    const held = await dropFreePools(c, db);
    const tenants = held.length === 0 ? [] : await db.read('tenants');
    // A tenant in the recycle bin keeps its pools, and has the status NORMAL.
    return held.every(({ tenantId }) => tenants.find(({ id }) => id === tenantId)?.status === 'NORMAL')
      ? undefined
      : pending(`the database is still dropping tenant ${c.spec.tenantName}`);
  },
});
