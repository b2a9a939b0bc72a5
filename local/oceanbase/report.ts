/** The body of `GET /clusters`. Fields are copied one by one, so that no password can reach it. */
import { usersOf } from './access.js';
import type { Archive, ArchiveRound, Backup, Cluster, Pool, Tenant } from './model.js';
import { scnToDate } from './sql/values.js';

type PlainField =
  | 'name'
  | 'id'
  | 'comment'
  | 'role'
  | 'status'
  | 'inRecycleBin'
  | 'pools'
  | 'primaryZone'
  | 'whiteList'
  | 'charset'
  | 'retention';

interface TenantReport extends Pick<Tenant, PlainField> {
  /** For example, `FULL{1}@zone1,FULL{1}@zone2`. */
  locality: string;
  users: string[];
  source?: { cluster: string; tenant: string };
  archive: Pick<Archive, 'logMode' | 'state'> & { path?: string; status?: ArchiveRound['status'] };
  backupDestination?: string;
  backups: (Pick<Backup, 'id' | 'type' | 'status' | 'path' | 'description' | 'isDeleted'> & {
    isEncrypted: boolean;
  })[];
  restoredFrom?: { cluster: string; tenant: string; time: string; scn: string };
}

export interface ClusterReport {
  id: string;
  zones: Record<string, string>;
  /** The zone of each server, by address. */
  servers: Record<string, string>;
  parameters: Record<string, string>;
  units: string[];
  pools: Record<string, Pool & { zone: string }>;
  tenants: Record<string, TenantReport>;
}

const mapValues = <T, U>(entries: Map<string, T>, convert: (value: T) => U): Record<string, U> =>
  Object.fromEntries([...entries].map(([key, value]) => [key, convert(value)]));

const pick = <T, K extends keyof T>(object: T, ...keys: K[]): Pick<T, K> =>
  Object.fromEntries(keys.map((key) => [key, object[key]])) as Pick<T, K>;

function reportTenant({ restores }: Cluster, tenant: Tenant): TenantReport {
  const { source, archive } = tenant;
  const restore = restores.find((job) => job.tenant === tenant);
  return {
    ...pick(tenant, 'name', 'id', 'comment', 'role', 'status', 'inRecycleBin'),
    ...pick(tenant, 'pools', 'primaryZone', 'whiteList', 'charset', 'retention'),
    locality: tenant.locality.replaceAll(', ', ','),
    users: [...usersOf(tenant).keys()],
    source:
      source && 'tenant' in source ? { cluster: source.cluster.id, tenant: source.tenant.name } : undefined,
    archive: {
      ...pick(archive, 'logMode', 'state'),
      path: archive.destination?.path,
      status: archive.round?.status,
    },
    backupDestination: tenant.backupDestination?.path,
    backups: tenant.backups.map((backup) => ({
      ...pick(backup, 'id', 'type', 'status', 'path', 'description', 'isDeleted'),
      isEncrypted: backup.password !== undefined,
    })),
    restoredFrom: restore && {
      cluster: restore.origin.cluster.id,
      tenant: restore.origin.tenant.name,
      time: scnToDate(restore.scn).toISOString(),
      scn: String(restore.scn),
    },
  };
}

export const reportCluster = (cluster: Cluster): ClusterReport => ({
  id: cluster.id,
  zones: Object.fromEntries(cluster.zones),
  servers: mapValues(cluster.servers, ({ zone }) => zone),
  parameters: Object.fromEntries(cluster.parameters),
  units: [...cluster.units.keys()],
  pools: mapValues(cluster.pools, (pool) => ({ ...structuredClone(pool), zone: pool.zones.join(';') })),
  tenants: mapValues(cluster.tenants, (tenant) => reportTenant(cluster, tenant)),
});
