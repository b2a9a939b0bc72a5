/** Stores the seal keys in a Secret of the installation (docs/operate/security.md#seals). */
import { newSealKey } from '../../api/core/seal.js';
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isNotFound } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';

/** Name of the Secret in the installation's namespace. */
export const SEAL_SECRET = 'drover-seal';

type Secret = KubeObject & { data?: Record<string, string> };

/**
 * Creates a reader for the keyring entries. Each entry maps a key ID to 32 bytes in base64.
 *
 * @param options.createIfMissing whether to create the Secret, as the first bridge does; other components wait for it
 * @returns the reader, which throws an Error with a user-facing message while the entries are unavailable
 */
export function createSealSecretReader(options: {
  kube: KubeClient;
  namespace: string;
  createIfMissing: boolean;
  now?: () => Date;
}): () => Promise<Record<string, string>> {
  const { kube, namespace, createIfMissing, now = () => new Date() } = options;
  const where = `Secret ${namespace}/${SEAL_SECRET}`;
  const read = (): Promise<Secret | undefined> =>
    kube.get<Secret>({ apiVersion: 'v1', kind: 'Secret', namespace, name: SEAL_SECRET });

  async function create(): Promise<void> {
    const { id, value } = newSealKey(now());
    const secret: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'Opaque',
      metadata: { namespace, name: SEAL_SECRET },
      data: { [id]: Buffer.from(value).toString('base64') },
    };
    try {
      await kube.create(secret);
    } catch (error) {
      // Another replica created the Secret first, and its key is equally valid.
      if (isAlreadyExists(error)) return;
      if (!isNotFound(error)) throw error;
      throw new Error(
        `cannot create ${where}: namespace ${namespace} does not exist; apply deploy/rbac/bridge.yaml from the Drover package, or set DROVER_NAMESPACE to the namespace of this installation`,
        { cause: error },
      );
    }
  }

  return async () => {
    let found = await read();
    if (found === undefined && createIfMissing) {
      await create();
      found = await read();
    }
    if (found === undefined) {
      throw new Error(
        `${where}, which holds the seal keys, does not exist; the bridge creates it at startup, so check that the bridge is running with the same DROVER_NAMESPACE`,
      );
    }
    return Object.fromEntries(
      Object.entries(found.data ?? {}).map(([id, value]) => [
        id,
        Buffer.from(value, 'base64').toString('utf8'),
      ]),
    );
  };
}

/** Base64-encoded keys by key ID. */
export type EncodedKeyringKeys = Record<string, string>;
