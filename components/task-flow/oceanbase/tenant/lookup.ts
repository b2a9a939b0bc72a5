/** Looks up an OBTenant in its database. */
import { failed } from 'drover/operator';
import type { Look, ObjectOf } from 'drover/operator';
import type { Login } from '../database/client.js';
import { canLogIn, connectAsSysRoot, readPassword, listRows, createSession } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { TenantRow } from '../database/statements.js';
import { oldestFirst } from '../relations.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';

type Tenant = ObjectOf<typeof OBTenant>;

export interface FoundTenant {
  object: Tenant;
  /** A session as root of `sys` in the tenant's own cluster. */
  db: Session;
  row: TenantRow;
}

export const STANDBY_USER = 'standbyro';

/** The result of looking up a tenant's name in the database. */
export interface TenantLookup extends Omit<FoundTenant, 'row'> {
  /** The row with that name, regardless of who created it. */
  row?: TenantRow;
  isOwn: boolean;
  /** The name of another OBTenant that manages the row. */
  otherOwner?: string;
}

/** Finds the row with the tenant's name and determines which OBTenant owns it. */
export async function lookUpTenant(c: Look, object: Tenant): Promise<TenantLookup> {
  const db = await connectAsSysRoot(c, object.spec.obcluster);
  const row = (await listRows(db, 'tenants')).find(({ name }) => name === object.spec.tenantName);
  const owner = row && (await ownerOf(c, object, row))?.metadata;
  const isOwn = owner?.uid === object.metadata.uid;
  return { object, db, row, isOwn, otherOwner: isOwn ? undefined : owner?.name };
}

/**
 * Returns the OBTenant that created a row or, if there is none, the oldest one that adopted it. Tenant IDs start over
 * in each database, so the ID in an OBTenant that is older than its cluster proves nothing.
 */
async function ownerOf(c: Look, object: Tenant, row: TenantRow): Promise<Tenant | undefined> {
  if (row.comment === object.metadata.uid) return object;
  const { obcluster } = object.spec;
  const cluster = await c.get(OBCluster, obcluster);
  const namesakes = (await c.list(OBTenant))
    .filter(({ spec }) => spec.obcluster === obcluster && spec.tenantName === row.name)
    .toSorted(oldestFirst);
  const hasAdopted = (one: Tenant): boolean =>
    one.status?.tenantRecordInfo?.tenantID === row.id &&
    cluster !== undefined &&
    oldestFirst(cluster, one) <= 0;
  return namesakes.find(({ metadata }) => metadata.uid === row.comment) ?? namesakes.find(hasAdopted);
}

/** Whether an OBTenant has ever had a row. If so, it must not adopt another one. */
export const hasHadRow = ({ status }: Tenant): boolean => Boolean(status?.tenantRecordInfo?.tenantID);

/**
 * @throws a `TenantNotFound` failure unless both the OBTenant and its row exist, or `TenantExists` if another OBTenant
 *   manages the row
 */
export async function findTenant(c: Look, name: string): Promise<FoundTenant> {
  const object = await c.get(OBTenant, name);
  if (object === undefined) throw failed('TenantNotFound', `OBTenant "${name}" not found in this namespace`);
  const found = await lookUpTenant(c, object);
  rejectForeignRow(found);
  const { db, row, isOwn } = found;
  if (row === undefined || (!isOwn && hasHadRow(object)))
    throw failed(
      'TenantNotFound',
      `the database has no tenant ${object.spec.tenantName} for OBTenant "${name}"`,
    );
  return { object, db, row };
}

/** @throws a `TenantExists` failure if another OBTenant manages the row */
export function rejectForeignRow({ object, otherOwner }: TenantLookup): void {
  if (otherOwner !== undefined)
    throw failed('TenantExists', `tenant ${object.spec.tenantName} belongs to OBTenant "${otherOwner}"`);
}

/** The Secret with the current root password. */
export const rootSecretOf = ({ spec, status }: Tenant): string | undefined =>
  status?.credentials?.root || spec.credentials?.root;

/** Creates a session inside a tenant. */
export const connectToTenant = async (
  c: Look,
  { db, row }: FoundTenant,
  secret: string | undefined,
  user = 'root',
): Promise<Session> =>
  createSession(c, {
    cluster: db.login.cluster,
    tenant: row.name,
    user,
    password: await readPassword(c, secret),
  });

/**
 * Returns the login that a standby uses to read a primary's log (F7.14). Users are replicated, so the password is in
 * the Secret of the tenant that was the primary first. After a switchover, that tenant is the standby.
 */
export async function logSourceLogin(c: Look, primary: FoundTenant, standby: Tenant): Promise<Login> {
  const [first, second] = new Set(
    [primary.object, standby].flatMap(({ spec }) => spec.credentials?.standbyRo || []),
  );
  const session = await connectToTenant(c, primary, first, STANDBY_USER);
  if (second === undefined || (await canLogIn(session))) return session.login;
  return (await connectToTenant(c, primary, second, STANDBY_USER)).login;
}

/** Whether the database reports that the first tenant reads the log of the second. */
export const isStandbyOf = ({ row: { source } }: FoundTenant, { db, row }: FoundTenant): boolean =>
  source?.cluster === db.login.cluster && source.tenant === row.name;
