import type { KubeClient } from '../kube/client.js';
import { KubeError } from '../kube/error.js';
import type { ObjectKey } from '../kube/object.js';
import { readObjects } from './apply.js';
import { openCluster } from './open-cluster.js';
import { webhookConfigurations } from './control-plane/system-namespace.js';

/** The status of something that `up` or the bridge installs in the cluster. `problem` is undefined if it exists. */
export interface InstalledStatus {
  name: 'kinds' | 'webhooks';
  problem?: string;
}

const REQUEST_TIMEOUT_MS = 5000;

/**
 * Checks that the CRDs and webhook configurations still exist. An uninstall removes them while the processes stay
 * healthy. Objects that cannot be read are not reported.
 *
 * @param options.own - true for a kubeconfig of the local control plane, false for a user's.
 * @param options.crdDir - the CRDs that `up` installs
 * @param options.webhooks - whether the bridge registers webhooks
 */
export async function inspectInstalled(options: {
  kubeconfigFile: string;
  own: boolean;
  crdDir: string;
  webhooks: boolean;
}): Promise<InstalledStatus[]> {
  const { kubeconfigFile, own, crdDir, webhooks } = options;
  const crds = (await readObjects(crdDir)).map(({ apiVersion, kind, metadata }) => ({
    apiVersion,
    kind,
    name: metadata.name,
  }));
  const kube = await openCluster(kubeconfigFile, own);
  const [kinds, registrations] = await Promise.all([
    findMissing(kube, crds),
    findMissing(kube, webhooks ? webhookConfigurations : []),
  ]);
  const missingCrds = kinds.map(({ name }) => name).join(', ');
  const missingWebhooks = registrations.map(({ plural, name }) => `${plural}/${name}`).join(', ');
  return [
    { name: 'kinds', ...(missingCrds !== '' && { problem: `not installed: ${missingCrds}` }) },
    ...(webhooks
      ? [
          {
            name: 'webhooks' as const,
            ...(missingWebhooks !== '' && {
              problem: `not registered: ${missingWebhooks}; new objects are not validated`,
            }),
          },
        ]
      : []),
  ];
}

/**
 * Returns the keys of the objects that do not exist.
 * @throws KubeError if the server does not respond
 */
async function findMissing<K extends ObjectKey>(kube: KubeClient, keys: readonly K[]): Promise<K[]> {
  const exists = async (key: K): Promise<boolean> => {
    try {
      return (await kube.get(key, { timeoutMs: REQUEST_TIMEOUT_MS })) !== undefined;
    } catch (error) {
      if (error instanceof KubeError && error.code !== 0) return true;
      throw error;
    }
  };
  const found = await Promise.all(keys.map(exists));
  return keys.filter((_, index) => found[index] === false);
}
