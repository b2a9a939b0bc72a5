import { randomBytes } from 'node:crypto';
import { createSigner, SEED_BYTES, type Signer } from '../../../api/core/signature.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists } from '../../../kube/error.js';

/** The Secret with the keys that sign migration tokens. The `current` entry signs, and every entry verifies. */
export const TOKEN_KEYS_SECRET = 'drover-voucher';

/** The keys that an installation uses to authorize work done by remote components. */
export interface MigrationTokenKeys {
  signer: Signer;
  publicKeys: string[];
}

/**
 * Reads the keys from the namespace that Drover is installed in.
 *
 * @param options.create creates the first key if the Secret does not exist
 * @throws Error if the Secret is missing or has no `current` entry
 */
export async function readMigrationTokenKeys(
  kube: Pick<KubeClient, 'get' | 'create'>,
  options: { namespace: string; create?: boolean },
): Promise<MigrationTokenKeys> {
  const { namespace } = options;
  const type = { apiVersion: 'v1', kind: 'Secret' };
  const metadata = { namespace, name: TOKEN_KEYS_SECRET };
  const secret = await kube.get<{ data?: Record<string, string> }>({ ...type, ...metadata });
  if (secret === undefined && options.create === true) {
    const data = { current: randomBytes(SEED_BYTES).toString('base64') };
    await kube.create({ ...type, metadata, data }).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
    return readMigrationTokenKeys(kube, { namespace });
  }
  const { current, ...others } = secret?.data ?? {};
  if (current === undefined)
    throw new Error(
      `Secret ${namespace}/${TOKEN_KEYS_SECRET} is missing or has no "current" entry; a bridge that serves migrations creates it`,
    );
  const signerOf = (entry: string): Signer => createSigner(Buffer.from(entry, 'base64'));
  const signer = signerOf(current);
  return {
    signer,
    publicKeys: [signer, ...Object.values(others).map(signerOf)].map(({ publicKey }) => publicKey),
  };
}
