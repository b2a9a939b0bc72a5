/** Keeps a failover from creating a second primary (F8.7). */
import { failed, getLockHolder } from 'drover/operator';
import type { ReadContext, TaskError } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import type { TenantRow } from '../database/views/tenant.js';
import { ignoreFailures } from '../failures.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { findArchiveWriter } from '../tenant/archive-writer.js';
import { findSuccessor, listOtherCopies } from '../tenant/lineage.js';
import { describeOutage } from '../tenant/serving.js';
import { findSourceClusters } from '../tenant/log-source.js';
import { findTenant } from '../tenant/lookup.js';
import type { FoundTenant } from '../tenant/lookup.js';

const NOT_SERVING = [
  'PeerUnreachable',
  'ClusterNotFound',
  'NotBootstrapped',
  'TenantNotFound',
  'TenantExists',
];

const primaryAlive = (tenant: string, cluster: string): TaskError =>
  failed(
    'PrimaryAlive',
    `tenant ${tenant} of OBCluster "${cluster}" is still responding as the primary; use SWITCHOVER, or set spec.force, which makes that tenant read-only. For a test that leaves it writable, annotate the standby with oceanbase.oceanbase.com/independent=true`,
  );

const isServingPrimary = async (tenant: Omit<FoundTenant, 'object'>): Promise<boolean> =>
  tenant.row.role === 'PRIMARY' && !tenant.row.isInRecycleBin && (await describeOutage(tenant)) === undefined;

async function checkCluster(
  c: ReadContext,
  cluster: string,
  isSource: (row: TenantRow) => boolean,
): Promise<void> {
  const db = await ignoreFailures(NOT_SERVING, connectToCluster(c, cluster));
  const row = (db && (await ignoreFailures(NOT_SERVING, db.read('tenants'))))?.find(isSource);
  if (db && row && (await isServingPrimary({ db, row }))) throw primaryAlive(row.name, cluster);
}

/** Checks the source that the database reports, which need not have an OBTenant. */
async function checkLogSource(c: ReadContext, { db, row }: FoundTenant): Promise<void> {
  const source = await db.read('log source', row.id);
  if (source === undefined) return;
  const clusters = await findSourceClusters(c, source);
  await Promise.all(clusters.map((cluster) => checkCluster(c, cluster, ({ id }) => id === source.tenantId)));
}

async function checkArchiveWriter(c: ReadContext, standby: FoundTenant): Promise<void> {
  const writer = await findArchiveWriter(c, standby);
  if (writer !== undefined) await checkCluster(c, writer.cluster, ({ name }) => name === writer.tenant);
}

/** Checks every other copy of the same tenant, because another standby may have become the primary. */
async function checkCopies(c: ReadContext, { object }: FoundTenant): Promise<void> {
  const all = await c.list(OBTenant);
  const checkCopy = async ({ metadata }: FoundTenant['object']): Promise<void> => {
    const copy = await ignoreFailures(NOT_SERVING, findTenant(c, metadata.name));
    if (copy && (await isServingPrimary(copy))) throw primaryAlive(copy.row.name, copy.db.login.cluster);
  };
  // A primary that an earlier failover left behind is no reason to stop this one.
  const copies = listOtherCopies(object, all).filter((copy) => findSuccessor(copy, all) === undefined);
  await Promise.all(copies.map(checkCopy));
}

/**
 * A forced failover takes the lock of a switchover to its standby (F8.9). While the primary responds, that switchover
 * can still end without losing data.
 */
export async function checkSwitchoverIsStranded(
  c: ReadContext<typeof OBTenantOperation>,
  { object }: FoundTenant,
): Promise<void> {
  const holder = await c.get(OBTenantOperation, getLockHolder(OBTenant, object)?.name ?? '');
  const switchover = holder?.spec.type === 'SWITCHOVER' ? holder.spec.switchover : undefined;
  if (switchover?.standbyTenant !== object.metadata.name) return;
  const busy = (advice: string): TaskError =>
    failed(
      'OBTenantBusy',
      `OBTenant "${object.metadata.name}" is locked by the switchover "${holder?.metadata.name}"; ${advice}`,
    );
  if (c.spec.force !== true) throw busy('if its primary is lost, set spec.force to take over');
  const primary = await ignoreFailures(NOT_SERVING, findTenant(c, switchover.primaryTenant));
  if (primary !== undefined && (await describeOutage(primary)) === undefined)
    throw busy('its primary still responds, so wait for it or cancel it');
}

/** On a tenant that has been a primary, the annotation may be left from that promotion. */
const isMeantToSplit = ({ object, row }: FoundTenant): boolean =>
  getOceanbaseAnnotation(object, 'independent') === 'true' && row.roleChangedAt === 0;

/** The checks run together, because each waits for a timeout if its cluster is lost. */
export async function checkPrimaryIsDown(
  c: ReadContext<typeof OBTenantOperation>,
  standby: FoundTenant,
  isForced = c.spec.force === true,
): Promise<void> {
  if (isForced || standby.row.role === 'PRIMARY' || isMeantToSplit(standby)) return;
  await Promise.all([checkLogSource(c, standby), checkArchiveWriter(c, standby), checkCopies(c, standby)]);
}
