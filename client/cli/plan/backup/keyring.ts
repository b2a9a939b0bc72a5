/** Reads and updates the seal keyring, which is a Secret or, in the local environment, a file. */
import { existsSync } from 'node:fs';
import type { KubeClient } from '../../../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { SEAL_SECRET, type EncodedKeyringKeys } from '../../../../shared/records/seal-secret.js';
import { writeJson } from '../../../../local/data/state.js';
import { readEntriesFile } from '../../../../runtime/entries-file.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';

export type KeyringLocation = { kind: 'file'; path: string } | { kind: 'secret'; namespace: string };

type Secret = KubeObject & { data?: Record<string, string> };

export function locateKeyring(
  { local }: Pick<ClusterConnection, 'local'>,
  namespace: string,
): KeyringLocation {
  return local !== undefined && existsSync(local.paths.sealKeyring)
    ? { kind: 'file', path: local.paths.sealKeyring }
    : { kind: 'secret', namespace };
}

export const describeKeyringLocation = (location: KeyringLocation): string =>
  location.kind === 'file' ? location.path : `Secret ${location.namespace}/${SEAL_SECRET}`;

/** Reads the keys, or returns undefined if there is no keyring yet. */
export async function readInstalledKeyring(
  kube: KubeClient,
  location: KeyringLocation,
): Promise<EncodedKeyringKeys | undefined> {
  if (location.kind === 'file') return readEntriesFile(location.path);
  const found = await kube.get<Secret>(keyOf(location.namespace));
  return found && decodeKeys(found);
}

/**
 * Adds keys to the keyring, creating it if needed. Existing keys are kept: the newest key signs, and all keys verify.
 *
 * @returns the IDs of the added keys
 * @throws CliError if a different key with the same ID exists
 */
export async function addKeysToKeyring(
  kube: KubeClient,
  location: KeyringLocation,
  keys: EncodedKeyringKeys,
): Promise<string[]> {
  for (;;) {
    const secret = location.kind === 'file' ? undefined : await kube.get<Secret>(keyOf(location.namespace));
    const existing =
      location.kind === 'file' ? await readEntriesFile(location.path) : secret && decodeKeys(secret);
    const added = findMissingKeys(existing ?? {}, keys, describeKeyringLocation(location));
    if (added.length === 0) return [];
    if (location.kind === 'file') {
      await writeJson(location.path, { ...existing, ...keys });
      return added;
    }
    const addedData = Object.fromEntries(added.map((id) => [id, encodeBase64(keys[id] ?? '')]));
    try {
      if (secret === undefined) await kube.create({ ...newSecret(location.namespace), data: addedData });
      else await kube.replace<Secret>({ ...secret, ...TYPE, data: { ...secret.data, ...addedData } });
      return added;
    } catch (error) {
      // Retry if a starting bridge just created the Secret, or the keys are being rotated.
      if (!isAlreadyExists(error) && !isConflict(error)) throw error;
    }
  }
}

/** @throws CliError if {@link addKeysToKeyring} would */
export async function assertKeysCompatible(
  kube: KubeClient,
  location: KeyringLocation,
  keys: EncodedKeyringKeys,
): Promise<void> {
  findMissingKeys(
    (await readInstalledKeyring(kube, location)) ?? {},
    keys,
    describeKeyringLocation(location),
  );
}

function findMissingKeys(existing: EncodedKeyringKeys, keys: EncodedKeyringKeys, where: string): string[] {
  const differing = Object.keys(keys).find(
    (id) => existing[id] !== undefined && existing[id].trim() !== keys[id]?.trim(),
  );
  if (differing !== undefined) {
    throw new CliError(
      `key "${differing}" in ${where} differs from the one to restore; nothing was restored`,
      {
        hints: [
          'if both were generated in the same second and nothing has run here yet, delete this keyring and restart Drover',
        ],
      },
    );
  }
  return Object.keys(keys).filter((id) => existing[id] === undefined);
}

const TYPE = { apiVersion: 'v1', kind: 'Secret' } as const;
const keyOf = (namespace: string) => ({ ...TYPE, namespace, name: SEAL_SECRET });
const newSecret = (namespace: string): Secret => ({
  ...TYPE,
  type: 'Opaque',
  metadata: { namespace, name: SEAL_SECRET },
});

const encodeBase64 = (text: string): string => Buffer.from(text).toString('base64');
const decodeKeys = ({ data = {} }: Secret): EncodedKeyringKeys =>
  Object.fromEntries(
    Object.entries(data).map(([id, value]) => [id, Buffer.from(value, 'base64').toString('utf8')]),
  );
