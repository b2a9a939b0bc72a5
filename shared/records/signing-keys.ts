import { randomBytes } from 'node:crypto';
import { createSigner, SEED_BYTES, type Signer } from '../../api/core/signature.js';
import type { KubeClient } from '../../kube/client.js';
import { ignoring, isAlreadyExists } from '../../kube/error.js';

/**
 * Reads Ed25519 keys from a Secret. Each entry is a seed. The entry `current` signs, and every entry verifies.
 *
 * @param options.create creates the Secret with a new key if it does not exist
 * @returns undefined if the Secret is missing or has no `current` entry
 */
export async function readSigningKeys(
  kube: Pick<KubeClient, 'get' | 'create'>,
  { namespace, name, create }: { namespace: string; name: string; create?: boolean },
): Promise<{ signer: Signer; publicKeys: string[] } | undefined> {
  const type = { apiVersion: 'v1', kind: 'Secret' };
  const metadata = { namespace, name };
  const secret = await kube.get<{ data?: Record<string, string> }>({ ...type, ...metadata });
  if (secret === undefined && create === true) {
    const data = { current: randomBytes(SEED_BYTES).toString('base64') };
    await kube.create({ ...type, metadata, data }).catch(ignoring(isAlreadyExists));
    return readSigningKeys(kube, metadata);
  }
  const { current, ...others } = secret?.data ?? {};
  if (current === undefined) return undefined;
  const signerOf = (entry: string): Signer => createSigner(Buffer.from(entry, 'base64'));
  const signer = signerOf(current);
  return {
    signer,
    publicKeys: [signer, ...Object.values(others).map(signerOf)].map(({ publicKey }) => publicKey),
  };
}
