/** Validates backup destinations and turns them into the URIs that the database takes. */
import { posix } from 'node:path';
import { failed, Secret } from 'drover/operator';
import type { ReadContext, Violation } from 'drover/operator';
import { readSecretKey, requireCluster } from '../database/login.js';
import type { StorageUri } from '../database/statements/backup.js';
import type { Destination } from '../kinds/backup.js';
import { violationUnless } from '../rules.js';
import { BACKUP_MOUNT_PATH } from '../server/manifests.js';

/** The schemes of each object store, and the further URI parameters that come from the Secret, by key. */
const OBJECT_STORES = new Map<string, { schemes: string[]; keys?: Record<string, string> }>([
  ['OSS', { schemes: ['oss', 's3'] }],
  ['COS', { schemes: ['cos'], keys: { appId: 'appid' } }],
  ['S3', { schemes: ['s3'], keys: { s3Region: 's3_region' } }],
  ['S3_COMPATIBLE', { schemes: ['s3'] }],
]);

const storeOf = ({ type }: Destination): ReturnType<typeof OBJECT_STORES.get> =>
  OBJECT_STORES.get(type.toUpperCase());

export const rejectCredentials = (uri: string, path: string): Violation[] =>
  violationUnless(!/access_(id|key)=/i.test(uri), path, 'contains credentials; use ossAccessSecret instead');

/** The database splits its settings at white space and commas, and has no way to quote them. */
export function validateDestination(destination: Destination, at: string): Violation[] {
  const { type, path, ossAccessSecret } = destination;
  const exposed = rejectCredentials(path, `${at}.path`);
  if (exposed.length > 0) return exposed;
  const store = storeOf(destination);
  if (store !== undefined)
    return [
      ...violationUnless(
        new RegExp(`^(${store.schemes.join('|')})://[^/?]+/[^/?][^?]*\\?host=.+$`).test(path) &&
          !/[\s,]/.test(path),
        `${at}.path`,
        `is "${path}"; it must have the form ${store.schemes[0]}://BUCKET/DIRECTORY?host=ENDPOINT, without spaces or commas`,
      ),
      ...violationUnless(
        Boolean(ossAccessSecret),
        `${at}.ossAccessSecret`,
        `is missing; ${type} needs a Secret with accessId and accessKey`,
      ),
    ];
  if (!/^(nfs)?$/i.test(type))
    return [
      { path: `${at}.type`, message: `is "${type}"; allowed: NFS, ${[...OBJECT_STORES.keys()].join(', ')}` },
    ];
  return violationUnless(
    !/[\s,?]|:\/\//.test(path) && locationOf(destination).startsWith(`file://${BACKUP_MOUNT_PATH}/`),
    `${at}.path`,
    `is "${path}"; for the type NFS, it must be a directory in the backup volume, without spaces, commas or "?"`,
  );
}

/** The URI of a destination, without credentials. */
export const locationOf = (destination: Destination): string =>
  storeOf(destination) === undefined
    ? `file://${posix.join(BACKUP_MOUNT_PATH, destination.path).replace(/\/$/, '')}`
    : destination.path.replace(/\/+\?/, '?');

/** The database reorders the parameters of a URI, encrypts the key, and omits parameters in some views. */
export function isSameLocation(reported: string | undefined, wanted: string): boolean {
  if (!reported) return false;
  const directoryOf = (uri: string): string => uri.replace(/\/*(\?.*)?$/, '');
  const agree = (name: string): boolean =>
    new Set([reported, wanted].flatMap((uri) => new URLSearchParams(uri.split('?')[1]).getAll(name))).size <
    2;
  return directoryOf(reported) === directoryOf(wanted) && agree('host') && agree('access_id');
}

/** Returns the URI of a destination with its credentials, as the servers of a cluster use it. */
export async function resolveDestination(
  c: ReadContext,
  cluster: string,
  destination: Destination,
): Promise<StorageUri> {
  const store = storeOf(destination);
  if (store === undefined) {
    // The backup would succeed, and be lost with the container.
    if ((await requireCluster(c, cluster)).spec.backupVolume === undefined)
      throw failed(
        'NoBackupVolume',
        `OBCluster "${cluster}" has no spec.backupVolume, which the type NFS needs; use an object store`,
      );
    return { uri: locationOf(destination), secrets: [] };
  }
  const secret = destination.ossAccessSecret ?? '';
  const keys = {
    accessId: 'access_id',
    accessKey: 'access_key',
    ...store.keys,
    ...((await c.get(Secret, secret))?.data?.addressingModel !== undefined && {
      addressingModel: 'addressing_model',
    }),
  };
  const values = new Map<string, string>();
  for (const [key, parameter] of Object.entries(keys)) {
    const value = await readSecretKey(c, secret, key);
    if (/[\s,&]/.test(value))
      throw failed(
        'InvalidSecret',
        `the key "${key}" of Secret "${secret}" has white space, "," or "&", which a destination cannot contain; check for a final line break`,
      );
    values.set(parameter, value);
  }
  return {
    uri: [locationOf(destination), ...[...values].map((pair) => pair.join('='))].join('&'),
    secrets: [values.get('access_key') ?? ''],
  };
}
