import { readFile } from 'node:fs/promises';
import { Agent } from 'undici';
import { createEndpointClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { createInformer, type Informer } from '../../../kube/informer.js';
import { parseKubeconfig } from '../../kubeconfig.js';
import { openLocalCluster } from '../../open-cluster.js';
import { HUB_TYPES, type SimulatedHub, type SimulatedObjects } from './world.js';

/**
 * Opens a simulated hub on a real API server, and returns the caches that the caller must run. Tokens are issued and
 * verified by the API server.
 */
export async function openRealHub(
  name: string,
  kubeconfig: string,
): Promise<SimulatedHub & { caches: Informer[] }> {
  const kube = await openLocalCluster(kubeconfig);
  const { server, ca } = parseKubeconfig(await readFile(kubeconfig, 'utf8'));
  const dispatcher = new Agent({ connect: { ca } });
  const caches = Object.values(HUB_TYPES).map((type) =>
    createInformer({ kube, ...type, backoff: { minMs: 200, maxMs: 1000 } }),
  );
  const cacheOf = (kind: string | undefined): Informer | undefined =>
    caches.find((cache) => cache.kind === kind);
  const cacheWrite = async <T>(write: Promise<SimulatedObjects['secret'] & { kind: string }>): Promise<T> => {
    const written = await write;
    cacheOf(written.kind)?.learn(written);
    return written as T;
  };
  return {
    name,
    url: server,
    caches,
    api: {
      ...kube,
      create: (object) => cacheWrite(kube.create(object)),
      replace: (object, options) => cacheWrite(kube.replace(object, options)),
    },
    cached<K extends keyof SimulatedObjects>(type: K, object: string, namespace?: string) {
      return cacheOf(HUB_TYPES[type].kind)?.get(namespace, object) as SimulatedObjects[K] | undefined;
    },
    async issueToken(account) {
      const path = `/api/v1/namespaces/${account.namespace}/serviceaccounts/${account.name}/token`;
      const { status } = await kube.raw<{ status: { token: string } }>({
        method: 'POST',
        path,
        body: { spec: { expirationSeconds: 86_400 } },
      });
      return { token: status.token, ca };
    },
    async authenticate(token, cluster) {
      const bearer = createEndpointClient({
        server,
        authenticate: () => Promise.resolve({ headers: { authorization: `Bearer ${token}` }, dispatcher }),
      });
      try {
        await bearer.raw({
          method: 'GET',
          path: `/apis/${HUB_TYPES.cluster.apiVersion}/managedclusters/${cluster}`,
        });
      } catch (error) {
        if (!(error instanceof KubeError) || ![401, 403, 404].includes(error.code)) throw error;
        // An API server that has just started rejects every request until it has loaded its RBAC rules.
        await kube.text({ method: 'GET', path: '/readyz' }, 100);
        if (error.code !== 404) return undefined;
      }
      const { sub } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as {
        sub: string;
      };
      // The API server caches a valid token for a few seconds after its ServiceAccount is deleted.
      const [, , namespace, account = ''] = sub.split(':');
      return (await kube.get({ apiVersion: 'v1', kind: 'ServiceAccount', namespace, name: account })) && sub;
    },
  };
}
