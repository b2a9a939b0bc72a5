/** Backup storage. All clusters of a namespace share it, as they would share an NFS volume or a bucket. */
import type { Context } from './context.js';
import { rejectUnless, SqlError } from './errors.js';
import type { Backup, Destination, Directory, Tenant } from './model.js';

export const STORAGE_DOWN = new SqlError('DestinationUnreachable', 'can not connect to backup destination');

/** Discards the access key, so that it cannot reach a view or the log. */
export function parseDestination(uri: string): Destination {
  const base = uri.replace(/\/*(?:[?&].*)?$/s, '');
  const host = /[?&]host=([^&]+)/.exec(uri)?.[1];
  return {
    path: host === undefined ? base : `${base}?host=${host}`,
    accessId: /[?&]access_key=[^&]/.test(uri) ? /[?&]access_id=([^&]+)/.exec(uri)?.[1] : undefined,
  };
}

export const formatDestination = ({ path, accessId }: Destination): string =>
  accessId === undefined ? path : `${path}&access_id=${accessId}&encrypt_key=********`;

const storageKey = ({ cluster }: Context, path: string): string =>
  `${cluster.id.split('/')[0] ?? ''} ${path}`;

export const findDirectory = (c: Context, path: string): Directory | undefined =>
  c.storage.get(storageKey(c, path));

export function checkDestination(c: Context, tenant: string, { path, accessId }: Destination): void {
  const isBucket = /^(oss|cos|s3):\/\/.+\?host=/.test(path) && accessId !== undefined;
  rejectUnless(isBucket || path.startsWith('file:///'), 'InvalidDestination', `${path} is not a valid uri`);
  if (c.hasFault('storage-down', c.cluster.id, tenant)) throw STORAGE_DOWN;
}

/** OceanBase writes a format file that reserves a directory for one tenant and one purpose. */
export function claimDirectory(
  c: Context,
  tenant: Tenant,
  kind: Directory['kind'],
  destination: Destination,
): void {
  checkDestination(c, tenant.name, destination);
  const { path } = destination;
  const directory = findDirectory(c, path) ?? { kind, path, cluster: c.cluster, tenant, rounds: [] };
  rejectUnless(
    directory.tenant === tenant && directory.kind === kind,
    'DestinationInUse',
    'the content of the format file at the destination does not match',
  );
  c.storage.set(storageKey(c, path), directory);
}

/** The usable backup sets in a directory, oldest first. */
export const listBackupSets = ({ backups }: Tenant, path: string | undefined): Backup[] =>
  backups.filter((backup) => backup.path === path && backup.status === 'COMPLETED' && !backup.isDeleted);

/** The sets that a restore to a time reads: the last full backup before it, and the incremental ones in between. */
export function selectBackupChain(sets: Backup[], time: number): Backup[] {
  const earlier = sets.filter(({ endedAt = Infinity }) => endedAt <= time);
  const full = earlier.findLastIndex(({ type }) => type === 'FULL');
  return full < 0 ? [] : earlier.slice(full);
}
