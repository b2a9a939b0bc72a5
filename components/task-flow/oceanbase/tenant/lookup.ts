/** Looks up an OBTenant in its database. */
import { failed } from 'drover/operator';
import type { ReadContext, ObjectOf } from 'drover/operator';
import { connectToCluster, noneBeforeBootstrap } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { TenantRow } from '../database/views/tenant.js';
import { isRestoreFor } from '../kinds/jobs.js';
import { oldestFirst } from '../relations.js';
import { OBCluster } from '../kinds/cluster.js';
import { OBTenant } from '../kinds/tenant.js';

type Tenant = ObjectOf<typeof OBTenant>;

export interface FoundTenant {
  object: Tenant;
  /** A session in `sys` of the tenant's own cluster. */
  db: Session;
  row: TenantRow;
}

/** The result of looking up a tenant's name in the database. */
export interface TenantLookup extends Omit<FoundTenant, 'row'> {
  /** The row with that name, regardless of who created it. */
  row?: TenantRow;
  isOwn: boolean;
  /** The name of another OBTenant that manages the row. */
  otherOwner?: string;
}

/** Finds the row with the tenant's name and determines which OBTenant owns it. */
export async function lookUpTenant(c: ReadContext, object: Tenant): Promise<TenantLookup> {
  const db = await connectToCluster(c, object.spec.obcluster);
  const row = (await noneBeforeBootstrap(db.read('tenants'))).find(
    ({ name }) => name === object.spec.tenantName,
  );
  const owner = row && (await ownerOf(c, { object, db, row }))?.metadata;
  const isOwn = owner?.uid === object.metadata.uid;
  return { object, db, row, isOwn, otherOwner: isOwn ? undefined : owner?.name };
}

/**
 * Returns the OBTenant that created or restored a row or, if there is none, the oldest one that adopted it. Tenant IDs
 * start over in each database, so the ID in an OBTenant that is older than its cluster proves nothing.
 */
async function ownerOf(c: ReadContext, { object, db, row }: FoundTenant): Promise<Tenant | undefined> {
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
  const owner = namesakes.find(({ metadata }) => metadata.uid === row.comment) ?? namesakes.find(hasAdopted);
  if (owner !== undefined) return owner;
  // A restore takes no comment.
  const job = (await db.read('restore jobs', row.name)).find((one) => one.restore_tenant_id === row.id);
  return job && namesakes.find((one) => isRestoreFor(job, one));
}

/** Whether an OBTenant has ever had a row. If so, it must not adopt another one. */
export const hasHadRow = ({ status }: Tenant): boolean => Boolean(status?.tenantRecordInfo?.tenantID);

/**
 * @throws a `TenantNotFound` failure unless both the OBTenant and its row exist, or `TenantExists` if another OBTenant
 *   manages the row
 */
export async function findTenant(c: ReadContext, name: string): Promise<FoundTenant> {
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

/** The Secret with the current root password. Undefined stands for the empty password. */
export const rootSecretOf = ({ spec, status }: Tenant): string | undefined =>
  (status?.credentials ?? spec.credentials)?.root || undefined;
