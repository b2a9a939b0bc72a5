/** The key that signs reports, and the published keys that verify them (O7.3). */
import { errorMessage } from '../../../api/core/errors.js';
import { parsePemPublicKeys, toPemPublicKey } from '../../../api/core/signature.js';
import type { PemPublicKey, Signer } from '../../../api/core/signature.js';
import { REPORT_KEY_SECRET, REPORT_KEYS_CONFIG_MAP } from '../../../api/plan/report/names.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { retryOnConflict } from '../../../kube/retry-on-conflict.js';
import { readSigningKeys } from '../../../shared/records/signing-keys.js';

export interface ReportKeys {
  signer: Signer;
  keyId: string;
  /** Includes the signer's key. */
  published: PemPublicKey[];
}

type Kube = Pick<KubeClient, 'get' | 'create' | 'replace'>;
type ConfigMap = KubeObject & { data?: Record<string, string> };

const PUBLISH_ATTEMPTS = 3;

/**
 * Returns the signing key, which it creates on first use. The public key is published before anything is signed, so
 * every report can be verified. Nothing is cached, so deleting the Secret rotates the key.
 */
export async function ensureReportKeys(kube: Kube, namespace: string): Promise<ReportKeys> {
  const where = `Secret ${namespace}/${REPORT_KEY_SECRET}`;
  const keys = await readSigningKeys(kube, { namespace, name: REPORT_KEY_SECRET, create: true }).catch(
    (error: unknown) => {
      throw new Error(`cannot use ${where}: ${errorMessage(error)}`, { cause: error });
    },
  );
  if (keys === undefined)
    throw new Error(`${where} has no "current" entry; delete it, and the bridge creates a new key`);
  const key = toPemPublicKey(keys.signer.publicKey);
  // Another replica, or the report of another run, may be faster.
  const published = await retryOnConflict(() => publishKey(kube, namespace, key), {
    tries: PUBLISH_ATTEMPTS,
    creates: true,
  });
  return { signer: keys.signer, keyId: key.id, published };
}

async function publishKey(kube: Kube, namespace: string, { id, pem }: PemPublicKey): Promise<PemPublicKey[]> {
  const type = { apiVersion: 'v1', kind: 'ConfigMap' };
  const metadata = { namespace, name: REPORT_KEYS_CONFIG_MAP };
  const found = await kube.get<ConfigMap>({ ...type, ...metadata });
  const data = { ...found?.data, [id]: pem };
  if (found === undefined) await kube.create({ ...type, metadata, data });
  else if (found.data?.[id] !== pem) await kube.replace({ ...found, data });
  return Object.values(data).flatMap(parsePemPublicKeys);
}
