/** The link from a standby to its primary. */
import { failed } from 'drover/operator';
import type { Attempt, ReadContext } from 'drover/operator';
import { hostAndPort, SQL_PORT } from '../database/connection.js';
import { readPassword } from '../database/login.js';
import type { LogSourceLogin } from '../database/statements/tenant.js';
import { canLogIn, hasGrant } from '../database/users.js';
import { MAX_SCN } from '../database/views/tenant.js';
import type { LogSource, TenantRow } from '../database/views/tenant.js';
import { ignoreFailures } from '../failures.js';
import { OBCluster, OBServer } from '../kinds/cluster.js';
import { serverAddress } from '../relations.js';
import type { FoundTenant } from './lookup.js';

type Standby = Pick<FoundTenant, 'db' | 'row'> & Partial<FoundTenant>;

export const STANDBY_USER = 'standbyro';
/** A standby that reads an archive is always a few minutes behind. */
const MAX_LAG_MS = 600_000;

/**
 * Returns the login that a standby uses to read a primary's log (F7.14). Users are replicated, so the password is in
 * the Secret of the tenant that was the primary first. After a switchover, that tenant is the standby.
 */
export async function buildLogSourceLogin(
  c: ReadContext,
  { object, db, row }: FoundTenant,
  standby: Standby['object'],
): Promise<LogSourceLogin> {
  const user = `${STANDBY_USER}@${row.name}`;
  const secrets = [object, standby].flatMap((one) => [
    one?.status?.credentials?.standbyRo,
    one?.spec.credentials?.standbyRo,
  ]);
  for (const secret of new Set(secrets.filter(Boolean))) {
    const session = await ignoreFailures(['SecretNotFound'], db.as(STANDBY_USER, row.name, secret));
    if (session === undefined || !(await canLogIn(session))) continue;
    if (!(await hasGrant(session, STANDBY_USER, 'views')))
      throw failed(
        'MissingGrant',
        `${user} cannot read the system views; in that tenant, run GRANT SELECT ON oceanbase.* TO ${STANDBY_USER}`,
      );
    const password = await readPassword(c, secret);
    if (/\s/.test(password))
      throw failed(
        'InvalidSecret',
        `the password in Secret "${secret}" has white space, which a log source cannot contain; change it there and for ${user}`,
      );
    return { addresses: await db.read('access points', row.id), user, password };
  }
  throw failed(
    'AccessDenied',
    `cannot log in as ${user}; spec.credentials.standbyRo of OBTenant "${object.metadata.name}" must name a Secret with that user's password`,
  );
}

/**
 * Returns the names of the OBClusters that a log source can refer to. Addresses go stale when servers are replaced, so
 * they only decide between clusters that have the same ID.
 */
export async function findSourceClusters(
  c: ReadContext,
  { clusterId, addresses }: LogSource,
): Promise<string[]> {
  const names = (await c.list(OBCluster))
    .filter(({ spec }) => spec.clusterId === clusterId)
    .map(({ metadata }) => metadata.name);
  if (names.length < 2) return names;
  for (const name of names) {
    const servers = await c.list(OBServer, { 'ref-obcluster': name });
    if (servers.some((server) => addresses.includes(hostAndPort(serverAddress(server), SQL_PORT))))
      return [name];
  }
  return names;
}

/** Whether the database reports that the first tenant reads the log of the second. */
export async function isStandbyOf(
  c: ReadContext,
  standby: Standby,
  { db, row }: FoundTenant,
): Promise<boolean> {
  const source = await standby.db.read('log source', standby.row.id);
  return (
    source?.tenantId === row.id &&
    source.tenant === row.name &&
    (await findSourceClusters(c, source)).includes(db.login.cluster)
  );
}

export async function ensureLogSource(c: Attempt, standby: Standby, primary: FoundTenant): Promise<void> {
  if (await isStandbyOf(c, standby, primary)) return;
  const source = await buildLogSourceLogin(c, primary, standby.object);
  await standby.db.run(c, 'set log source', { name: standby.row.name, source });
}

/** Returns the problem of a standby that should follow the log and is far behind the given time (F7.19). */
export function describeLag(
  { name, role, replaysUntil, syncedAt }: Pick<TenantRow, 'name' | 'role' | 'replaysUntil' | 'syncedAt'>,
  now: number,
): string | undefined {
  const isLagging = role === 'STANDBY' && replaysUntil === MAX_SCN && now - syncedAt > MAX_LAG_MS;
  return isLagging
    ? `tenant ${name} has the log only up to ${new Date(syncedAt).toISOString()}; check its primary, and V$OB_LS_LOG_RESTORE_STATUS for the cause`
    : undefined;
}
