import { isDeepStrictEqual } from 'node:util';
import { builders, failed, goTo, pending, TaskError } from 'drover/operator';
import type { Attempt, Look, Task } from 'drover/operator';
import type { Login } from '../database/client.js';
import {
  canLogIn,
  connectAsSysRoot,
  ensureUser,
  readPassword,
  listRows,
  ignoreFailures,
} from '../database/session.js';
import type { PoolRow, TenantSettings } from '../database/statements.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { withSpecPath } from '../rules.js';
import {
  connectToTenant,
  findTenant,
  logSourceLogin,
  lookUpTenant,
  rejectForeignRow,
  STANDBY_USER,
} from './lookup.js';
import { isStandby, poolName, sourceTenantName, desiredPools, desiredSettings } from './desired.js';

type Context = Attempt<typeof OBTenant>;
/** Records the pools that already existed, so that a failed creation does not delete them. */
type Creation = { poolsBefore: string[] };
const { task, wait } = builders(OBTenant);

export async function planCreation(c: Look<typeof OBTenant>): Promise<Creation> {
  const db = await ignoreFailures(
    ['ClusterNotFound', 'SecretNotFound'],
    connectAsSysRoot(c, c.spec.obcluster),
  );
  const pools = db === undefined ? [] : await listRows(db, 'pools');
  return { poolsBefore: pools.flatMap(({ name, zone }) => (name === poolName(c.spec, zone) ? [name] : [])) };
}

const nameIsTaken = ({ spec }: Look<typeof OBTenant>): TaskError =>
  failed(
    'TenantExists',
    `spec.tenantName is "${spec.tenantName}", which already exists in the database; use another name, or reset the status to running to adopt it`,
  );

export const checkTenant = wait('check tenant', {
  async until(c) {
    if (c.status === 'creating' && isStandby(c.spec))
      return goTo('creating empty standby', { reason: 'Standby', message: 'spec.tenantRole is STANDBY' });
    const { obcluster, credentials = {} } = c.spec;
    const cluster = await c.get(OBCluster, obcluster);
    if (cluster === undefined)
      return pending(`spec.obcluster is "${obcluster}"; create that OBCluster in this namespace`, {
        reason: 'ClusterNotFound',
      });
    if (cluster.status?.status !== 'running') return pending(`OBCluster ${obcluster} is not running`);
    for (const [user, secret] of Object.entries(credentials)) {
      if ((await ignoreFailures(['SecretNotFound'], readPassword(c, secret))) === undefined)
        return pending(
          `spec.credentials.${user} is "${secret}"; create that Secret with the key "password"`,
          { reason: 'SecretNotFound' },
        );
    }
    const { row, isOwn } = await lookUpTenant(c, c.object);
    if (row !== undefined && !isOwn) throw nameIsTaken(c);
    return true;
  },
});

export const checkPools = wait('check pool and config', {
  async until(c) {
    const zones = (await (await connectAsSysRoot(c, c.spec.obcluster)).list('zones')).map(({ name }) => name);
    const index = c.spec.pools.findIndex(({ zone }) => !zones.includes(zone));
    return (
      index < 0 ||
      pending(
        `spec.pools[${index}].zone is "${c.spec.pools[index]?.zone ?? ''}"; the cluster has ${zones.join(', ')}`,
        { reason: 'ZoneNotFound' },
      )
    );
  },
});

export const checkPrimary = wait('check primary tenant ls integrity', {
  async until(c) {
    const name = sourceTenantName(c.spec);
    return (
      (await c.get(OBTenant, name))?.status?.status === 'running' ||
      pending(`spec.source.tenant is "${name}"; no OBTenant with that name is running`)
    );
  },
});

const pathOf = ({ spec }: Context, pool: PoolRow): string =>
  `spec.pools[${spec.pools.findIndex(({ zone }) => zone === pool.zone)}]`;

async function ensurePools(c: Context): Promise<void> {
  const found = await lookUpTenant(c, c.object);
  rejectForeignRow(found);
  const { db } = found;
  const present = await db.list('pools');
  for (const pool of desiredPools(c.spec))
    if (!present.some(({ name }) => name === pool.name))
      await withSpecPath(pathOf(c, pool), db.run(c, 'create pool', pool));
}

/** Drops the pools that are named after the tenant and are not in use. */
async function dropFreePools(c: Context, keep: readonly string[] = []): Promise<void> {
  const { db, row } = await lookUpTenant(c, c.object);
  for (const { name, zone } of await listRows(db, 'pools')) {
    if (name === poolName(c.spec, zone) && !keep.includes(name) && row?.pools.includes(name) !== true)
      await db.run(c, 'drop pool', { name });
  }
}

/** After a definite failure, drops the pools that the flow created. The original error is the one reported. */
const withCleanup =
  (work: (c: Context) => Promise<void>) => async (c: Attempt<typeof OBTenant, Creation>) => {
    try {
      await work(c);
    } catch (error) {
      if (error instanceof TaskError && error.kind === 'failed')
        await dropFreePools(c, c.plan.poolsBefore).catch((cleanupError: unknown) =>
          c.log.warn(
            `cannot drop the pools, so they remain until the tenant is deleted: ${String(cleanupError)}`,
          ),
        );
      throw error;
    }
  };

async function ensureTenant(c: Context, source?: Login): Promise<void> {
  const { db, row, isOwn } = await lookUpTenant(c, c.object);
  if (row === undefined) {
    await ensurePools(c);
    await db.run(c, 'create tenant', {
      ...desiredSettings(c.spec),
      name: c.spec.tenantName,
      collate: c.spec.collate,
      comment: c.object.metadata.uid ?? '',
      source,
    });
  } else if (!isOwn && !(c.takenUp && row.comment === '')) {
    // ob-operator sets no comment on the tenants that it creates.
    throw nameIsTaken(c);
  }
}

export const createPools = task('create resource pool and config', { run: withCleanup(ensurePools) });
export const createTenant = task('create tenant with clear', { run: withCleanup(ensureTenant) });
export const createStandby = task('create empty standby tenant', {
  run: withCleanup(async (c) =>
    ensureTenant(c, await logSourceLogin(c, await findTenant(c, sourceTenantName(c.spec)), c.object)),
  ),
});

export const createUsers = task('create user with credential secrets', {
  async run(c) {
    const tenant = await findTenant(c, c.name);
    const root = await connectToTenant(c, tenant, c.spec.credentials?.root);
    if (!(await canLogIn(root)))
      await (
        await connectToTenant(c, tenant, undefined)
      ).run(c, 'set password', { user: 'root', password: root.login.password });
    await ensureUser(c, root, STANDBY_USER, c.spec.credentials?.standbyRo);
  },
});

/** Updates the given settings to match the spec, in one statement. */
async function alter(c: Context, fields: readonly (keyof TenantSettings)[]): Promise<void> {
  const { db, row } = await findTenant(c, c.name);
  const wanted = desiredSettings(c.spec);
  const changes = fields
    .filter((field) => !isDeepStrictEqual(row[field], wanted[field]))
    .map((field) => [field, wanted[field]] as const);
  if (changes.length > 0) await db.run(c, 'alter tenant', { name: row.name, ...Object.fromEntries(changes) });
}

const tenantTask = (name: string, ...fields: (keyof TenantSettings)[]): Task<typeof OBTenant> =>
  task(name, { run: (c) => alter(c, fields) });

const poolTask = (name: string, field: 'unit' | 'unitNum'): Task<typeof OBTenant> =>
  task(name, {
    async run(c) {
      const { db } = await findTenant(c, c.name);
      for (const pool of await db.list('pools')) {
        const wanted = desiredPools(c.spec).find((one) => one.name === pool.name);
        if (wanted !== undefined && !isDeepStrictEqual(pool[field], wanted[field]))
          await withSpecPath(
            pathOf(c, pool),
            db.run(c, 'alter pool', { name: pool.name, [field]: wanted[field] }),
          );
      }
    },
  });

export const applyWhiteList = tenantTask('check and apply white list', 'whiteList');
export const applyCharset = tenantTask('check and apply charset', 'charset');
export const applyLocality = tenantTask('check and apply locality', 'locality', 'primaryZone');
export const applyPrimaryZone = tenantTask('check and apply primary zone', 'primaryZone');
export const applyUnitNum = poolTask('check and apply unit num', 'unitNum');
export const applyUnitConfig = poolTask('maintain unit config', 'unit');

export const addPools = task('add pool', {
  async run(c) {
    await ensurePools(c);
    const { db, row } = await findTenant(c, c.name);
    const pools = [...new Set([...row.pools, ...desiredSettings(c.spec).pools])].toSorted();
    if (pools.length > row.pools.length) await db.run(c, 'alter tenant', { name: row.name, pools });
  },
});

export const deletePools = task('delete pool', {
  async run(c) {
    await ensurePools(c);
    await alter(c, ['primaryZone', 'locality', 'pools']);
    await dropFreePools(c);
  },
});

export const deleteTenant = task('delete tenant', {
  async run(c) {
    const { db, row, isOwn } = await lookUpTenant(c, c.object);
    // An OBTenant that failed because its name was taken must not drop the other tenant.
    if (row !== undefined && !isOwn) return;
    if (row !== undefined) await db.run(c, 'drop tenant', { name: row.name, force: c.spec.forceDelete });
    await dropFreePools(c);
  },
});
