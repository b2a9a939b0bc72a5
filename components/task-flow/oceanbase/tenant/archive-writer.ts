/** Finds the primary of a standby that has no `source.tenant`, and follows an archive instead (F8.7). */
import type { ObjectOf, ReadContext } from 'drover/operator';
import { findTenantName } from '../backup-policy/target.js';
import { isSameLocation, locationOf } from '../backup/destination.js';
import { OBTenantBackupPolicy } from '../kinds/backup.js';
import { OBTenant } from '../kinds/tenant.js';
import { isReplayEnabled, parseRestorePoint } from '../restore/source.js';
import { sourceTenantName } from './desired.js';
import type { FoundTenant } from './lookup.js';

export interface ArchiveWriter {
  cluster: string;
  tenant: string;
  /** A policy can also back up a tenant that has none. */
  object: ObjectOf<typeof OBTenant> | undefined;
}

/** A replay that has an end makes a copy of an earlier state, which replaces no primary. */
function listFollowedLocations({ object, row }: FoundTenant): string[] {
  const spec = OBTenant.spec.safeParse(object.spec).data;
  const restore = spec?.source?.restore;
  if (row.role !== 'STANDBY' || spec === undefined || sourceTenantName(spec) !== '') return [];
  if (
    restore === undefined ||
    !isReplayEnabled(restore, spec.tenantRole) ||
    parseRestorePoint(restore.replayLogUntil ?? { unlimited: true })?.kind !== 'end'
  )
    return [];
  return restore.archiveSource ? [locationOf(restore.archiveSource)] : (restore.sourceUri?.split(',') ?? []);
}

export async function findArchiveWriter(
  c: ReadContext,
  standby: FoundTenant,
): Promise<ArchiveWriter | undefined> {
  const locations = listFollowedLocations(standby);
  if (locations.length === 0) return undefined;
  const { db, row } = standby;
  const job = (await db.read('restore jobs', row.name)).find((one) => one.restore_tenant_id === row.id);
  for (const policy of await c.list(OBTenantBackupPolicy)) {
    const spec = OBTenantBackupPolicy.spec.safeParse(policy.spec).data;
    if (!spec || !locations.some((one) => isSameLocation(one, locationOf(spec.logArchive.destination))))
      continue;
    const [cluster, tenant] = [spec.obClusterName, await findTenantName(c, spec)];
    // The backup volumes of two clusters can have the same path and different contents.
    if (!tenant || (job?.backup_tenant_name || tenant) !== tenant) continue;
    const object = (await c.list(OBTenant)).find(
      (one) => one.spec.obcluster === cluster && one.spec.tenantName === tenant && one.status?.origin,
    );
    return { cluster, tenant, object };
  }
  return undefined;
}
