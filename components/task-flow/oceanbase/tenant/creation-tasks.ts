/** Tasks that create a tenant. */
import { builders, failed, goTo, pending } from 'drover/operator';
import type { Attempt, ReadContext, Pending, TaskError } from 'drover/operator';
import { readPassword } from '../database/login.js';
import { connectToCluster, noneBeforeBootstrap, SLOW_STATEMENT } from '../database/session.js';
import { canLogIn, ensurePassword, ensureUser } from '../database/users.js';
import { ignoreFailures, isDefiniteFailure, waitOnFailure } from '../failures.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';
import { ensureGeneratedSecret } from './credentials.js';
import { creationStatusOf, desiredPlacement, isNamedAfter, sourceTenantName } from './desired.js';
import { buildLogSourceLogin, STANDBY_USER } from './log-source.js';
import { findTenant, lookUpTenant } from './lookup.js';
import { dropFreePools, ensurePools } from './pools.js';

type Context = Attempt<typeof OBTenant>;
/** Records the pools that already existed, so that a failed creation does not delete them. */
export type Creation = { poolsBefore: string[] };
const { task, wait } = builders(OBTenant);

export async function planCreation(c: ReadContext<typeof OBTenant>): Promise<Creation> {
  const db = await ignoreFailures(
    ['ClusterNotFound', 'SecretNotFound'],
    connectToCluster(c, c.spec.obcluster),
  );
  const pools = db === undefined ? [] : await noneBeforeBootstrap(db.read('pools'));
  return { poolsBefore: pools.map(({ name }) => name).filter((name) => isNamedAfter(c.spec, name)) };
}

const nameIsTaken = ({ spec }: ReadContext<typeof OBTenant>): TaskError =>
  failed(
    'TenantExists',
    `spec.tenantName is "${spec.tenantName}", which already exists in the database; use another name, or reset the status to running to adopt it`,
  );

export const checkTenant = wait('check tenant', {
  async until(c) {
    const status = creationStatusOf(c.spec);
    if (c.status === 'creating' && status !== 'creating')
      return goTo(status, {
        reason: status === 'restoring' ? 'Restore' : 'Standby',
        message: 'the tenant gets its data from spec.source',
      });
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
    const zones = (await (await connectToCluster(c, c.spec.obcluster)).read('zones')).map(({ name }) => name);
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
  until: waitOnFailure(async (c: ReadContext<typeof OBTenant>) => {
    const name = sourceTenantName(c.spec);
    if ((await c.get(OBTenant, name))?.status?.status !== 'running')
      return pending(`spec.source.tenant is "${name}"; no OBTenant with that name is running`);
    await buildLogSourceLogin(c, await findTenant(c, name), c.object);
    return true;
  }),
});

/** After a definite failure, drops the pools that the flow created. The original error is the one reported. */
const withCleanup =
  <Result>(work: (c: Context) => Promise<Result>) =>
  async (c: Attempt<typeof OBTenant, Creation>): Promise<Result> => {
    try {
      return await work(c);
    } catch (error) {
      if (isDefiniteFailure(error))
        await connectToCluster(c, c.spec.obcluster)
          .then((db) => dropFreePools(c, db, c.plan.poolsBefore))
          .catch((cleanupError: unknown) =>
            c.log.warn(
              `cannot drop the pools, so they remain until the tenant is deleted: ${String(cleanupError)}`,
            ),
          );
      throw error;
    }
  };

async function ensureTenant(c: Context): Promise<Pending | void> {
  const { db, row, isOwn } = await lookUpTenant(c, c.object);
  if (row !== undefined) {
    // ob-operator sets no comment on the tenants that it creates.
    if (!isOwn && !(c.inherited && row.comment === '')) throw nameIsTaken(c);
    return row.status === 'NORMAL'
      ? undefined
      : pending(
          `the database reports the tenant as ${row.status}; if it stays so, delete the OBTenant and create it again`,
        );
  }
  const pools = await ensurePools(c);
  const { tenantName: name, charset, collate, connectWhiteList: whiteList } = c.spec;
  const tenant = { ...desiredPlacement(c.spec), pools, name, comment: c.object.metadata.uid ?? '' };
  if (c.status === 'creating')
    return db.run(c, 'create tenant', { ...tenant, charset, collate: collate || undefined, whiteList });
  const source = await buildLogSourceLogin(c, await findTenant(c, sourceTenantName(c.spec)), c.object);
  return db.run(c, 'create standby tenant', { ...tenant, source });
}

const creation = { ...SLOW_STATEMENT, run: withCleanup(ensureTenant) };

export const createPools = task('create resource pool and config', {
  run: withCleanup(async (c) => void (await ensurePools(c))),
});
export const createTenant = task('create tenant with clear', creation);
export const createStandby = task('create empty standby tenant', creation);

/** A restored tenant has the passwords of its backup. If the Secret differs, that must not fail the restore. */
export const createUsers = task('create user with credential secrets', {
  deadline: '24h',
  run: waitOnFailure(async (c: Context) => {
    const { db, row } = await findTenant(c, c.name);
    const { root: given, standbyRo } = c.spec.credentials ?? {};
    // The clients of a restored tenant have the password of its backup.
    const secret = given || (c.status === 'creating' ? await ensureGeneratedSecret(c, 'root') : undefined);
    const isPrimary = row.role === 'PRIMARY';
    // A standby is read-only. Its Secret is verified now rather than in a failover, unless its primary has one.
    if (!(secret || standbyRo) || (!isPrimary && sourceTenantName(c.spec))) return;
    const withoutPassword = await db.as('root', row.name, undefined);
    if (isPrimary && (await canLogIn(withoutPassword)))
      await ensurePassword(c, withoutPassword, { user: 'root', tenant: row.name, secret });
    const root = await db.as('root', row.name, secret);
    await root.read('login');
    if (isPrimary && standbyRo)
      await ensureUser(c, root, { user: STANDBY_USER, secret: standbyRo, grant: 'views' });
  }),
});
