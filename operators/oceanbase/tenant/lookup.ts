/** An OBTenant in its database. */
import { failed } from 'drover/operator';
import type { Look, ObjectOf } from 'drover/operator';
import type { Login } from '../database/client.js';
import { connect, passwordIn, rowsOf, sessionOf } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { TenantRow } from '../database/statements.js';
import { OBTenant } from '../kinds/tenant.js';

type Tenant = ObjectOf<typeof OBTenant>;

export interface Found {
  object: Tenant;
  /** As root of `sys`, in the tenant's own cluster. */
  db: Session;
  row: TenantRow;
}

export const STANDBY_USER = 'standbyro';

/** The row of that name, whoever has made it. */
export async function lookUp(c: Look, object: Tenant): Promise<Omit<Found, 'row'> & { row?: TenantRow }> {
  const db = await connect(c, object.spec.obcluster);
  return {
    object,
    db,
    row: (await rowsOf(db, 'tenants')).find(({ name }) => name === object.spec.tenantName),
  };
}

/** Whether a row is that of an OBTenant, and not another of the same name. */
export const isOwnRow = ({ metadata, status }: Tenant, row: TenantRow): boolean =>
  row.comment === metadata.uid || row.id === status?.tenantRecordInfo?.tenantID;

/** @throws the failure `TenantNotFound` unless both the OBTenant and its row exist */
export async function findTenant(c: Look, name: string): Promise<Found> {
  const object = await c.get(OBTenant, name);
  if (object === undefined)
    throw failed('TenantNotFound', `there is no OBTenant "${name}" in this namespace`);
  const { db, row } = await lookUp(c, object);
  if (row === undefined)
    throw failed('TenantNotFound', `the database has no tenant ${object.spec.tenantName}`);
  await refuseOthersRow(c, object, row);
  return { object, db, row };
}

/** @throws the failure `TenantExists` where another OBTenant looks after the row */
export async function refuseOthersRow(c: Look, object: Tenant, row: TenantRow): Promise<void> {
  if (isOwnRow(object, row)) return;
  const owner = (await c.list(OBTenant)).find(
    (other) =>
      other.metadata.uid !== object.metadata.uid &&
      other.spec.obcluster === object.spec.obcluster &&
      isOwnRow(other, row),
  );
  if (owner !== undefined)
    throw failed('TenantExists', `tenant ${row.name} belongs to OBTenant "${owner.metadata.name}"`);
}

/** The Secret with the present password of root. */
export const rootSecretOf = ({ spec, status }: Tenant): string | undefined =>
  status?.credentials?.root || spec.credentials?.root;

/** A session inside a tenant. */
export const enter = async (
  c: Look,
  { db, row }: Found,
  secret: string | undefined,
  user = 'root',
): Promise<Session> =>
  sessionOf(c, { cluster: db.login.cluster, tenant: row.name, user, password: await passwordIn(c, secret) });

/** How a standby reads the log of a primary. */
export const logSource = async (c: Look, primary: Found, standby: Tenant): Promise<Login> =>
  (
    await enter(
      c,
      primary,
      standby.spec.credentials?.standbyRo || primary.object.spec.credentials?.standbyRo,
      STANDBY_USER,
    )
  ).login;

/** Whether the database says that one tenant reads the log of another. */
export const follows = ({ row: { source } }: Found, { db, row }: Found): boolean =>
  source?.cluster === db.login.cluster && source.tenant === row.name;
