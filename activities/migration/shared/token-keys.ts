import type { Signer } from '../../../api/core/signature.js';
import type { KubeClient } from '../../../kube/client.js';
import { readSigningKeys } from '../../../shared/records/signing-keys.js';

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
  const keys = await readSigningKeys(kube, { ...options, name: TOKEN_KEYS_SECRET });
  if (keys !== undefined) return keys;
  throw new Error(
    `Secret ${options.namespace}/${TOKEN_KEYS_SECRET} is missing or has no "current" entry; a bridge that serves migrations creates it`,
  );
}
