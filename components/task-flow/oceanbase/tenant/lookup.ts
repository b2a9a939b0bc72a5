/** Looks up an OBTenant in its database. */
import { failed } from 'drover/operator';
import type { Look, ObjectOf } from 'drover/operator';
import type { Login } from '../database/client.js';
import { connect, passwordIn, rowsOf, sessionOf } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { TenantRow } from '../database/statements.js';
import { oldestFirst } from '../family.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';

type Tenant = ObjectOf<typeof OBTenant>;

export interface Found {
  object: Tenant;
  /** A session as root of `sys` in the tenant's own cluster. */
  db: Session;
  row: TenantRow;
}

export const STANDBY_USER = 'standbyro';

/** The result of looking up a tenant's name in the database. */
export interface LookedUp extends Omit<Found, 'row'> {
  /** The row with that name, regardless of who created it. */
  row?: TenantRow;
  isOwn: boolean;
  /** The name of another OBTenant that manages the row. */
  rival?: string;
}

/** Finds the row with the tenant's name and determines which OBTenant owns it. */
export async function lookUp(c: Look, object: Tenant): Promise<LookedUp> {
  const db = await connect(c, object.spec.obcluster);
  const row = (await rowsOf(db, 'tenants')).find(({ name }) => name === object.spec.tenantName);
  const owner = row && (await ownerOf(c, object, row))?.metadata;
  const isOwn = owner?.uid === object.metadata.uid;
  return { object, db, row, isOwn, rival: isOwn ? undefined : owner?.name };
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
export async function findTenant(c: Look, name: string): Promise<Found> {
  const object = await c.get(OBTenant, name);
  if (object === undefined) throw failed('TenantNotFound', `OBTenant "${name}" not found in this namespace`);
  const found = await lookUp(c, object);
  refuseOthersRow(found);
  const { db, row, isOwn } = found;
  if (row === undefined || (!isOwn && hasHadRow(object)))
    throw failed(
      'TenantNotFound',
      `the database has no tenant ${object.spec.tenantName} for OBTenant "${name}"`,
    );
  return { object, db, row };
}

/** @throws a `TenantExists` failure if another OBTenant manages the row */
export function refuseOthersRow({ object, rival }: LookedUp): void {
  if (rival !== undefined)
    throw failed('TenantExists', `tenant ${object.spec.tenantName} belongs to OBTenant "${rival}"`);
}

/** The Secret with the current root password. */
export const rootSecretOf = ({ spec, status }: Tenant): string | undefined =>
  status?.credentials?.root || spec.credentials?.root;

/** Creates a session inside a tenant. */
export const enter = async (
  c: Look,
  { db, row }: Found,
  secret: string | undefined,
  user = 'root',
): Promise<Session> =>
  sessionOf(c, { cluster: db.login.cluster, tenant: row.name, user, password: await passwordIn(c, secret) });

/** Returns the login that a standby uses to read a primary's log. */
export const logSource = async (c: Look, primary: Found, standby: Tenant): Promise<Login> =>
  (
    await enter(
      c,
      primary,
      standby.spec.credentials?.standbyRo || primary.object.spec.credentials?.standbyRo,
      STANDBY_USER,
    )
  ).login;

/** Whether the database reports that the first tenant reads the log of the second. */
export const follows = ({ row: { source } }: Found, { db, row }: Found): boolean =>
  source?.cluster === db.login.cluster && source.tenant === row.name;
