import { Agent } from 'undici';
import { createEndpointClient, type KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { clusternetNames } from './labels.js';

/** Clients for real child clusters. */
export interface ChildClusters {
  /**
   * Returns a client built from the deployer Secret in a cluster's namespace, or undefined if the Secret does not
   * exist.
   */
  open(namespace: string): Promise<KubeClient | undefined>;
  /** Closes all connections. */
  close(): Promise<void>;
}

/** Reads the credentials of child clusters from Secrets in the parent cluster. */
export function createChildClusters(parent: KubeClient): ChildClusters {
  const agents: Agent[] = [];
  /** Keyed by address and token, so a changed Secret gets a new client. */
  const known = new Map<string, KubeClient>();
  return {
    async open(namespace) {
      const key = { apiVersion: 'v1', kind: 'Secret', namespace, name: clusternetNames.deployerSecret };
      const secret = await parent.get<KubeObject & { data?: Record<string, string> }>(key);
      if (secret === undefined) return undefined;
      const read = (field: string): string => Buffer.from(secret.data?.[field] ?? '', 'base64').toString();
      const [server, token, ca] = [read('apiserver-advertise-url'), read('token'), read('ca.crt')];
      const id = `${server} ${token}`;
      const present = known.get(id);
      if (present !== undefined) return present;
      const dispatcher = new Agent({ connect: { ca, timeout: 3000 } });
      const headers = { authorization: `Bearer ${token}` };
      const child = createEndpointClient({
        server,
        authenticate: () => Promise.resolve({ dispatcher, headers }),
      });
      agents.push(dispatcher);
      known.set(id, child);
      return child;
    },
    async close() {
      await Promise.all(agents.map((agent) => agent.destroy()));
    },
  };
}
