/**
 * What all runs and checks of a worker share of one cluster (S3.82). Hundreds of applications have an account each on the
 * same two clusters, and would otherwise each pay for handshakes and discovery at the moment of a disaster.
 */
import { LRUCache } from 'lru-cache';
import { Agent, type Dispatcher } from 'undici';
import { KEEP_ALIVE_MS } from '../../../kube/certificate-endpoint.js';
import type { DiscoveredGroups } from '../../../kube/discovery.js';
import type { TargetCluster } from '../../../kube/target-kubeconfig.js';
import type { EgressPolicy } from '../../core/egress.js';

export interface ClusterLink {
  getDispatcher: () => Dispatcher;
  /** Closes the connections once their requests have ended. The next request opens another. */
  disconnect: () => void;
  groups: DiscoveredGroups;
}

const MAX_LINKS = 1024;

/** A worker has one egress policy, whichever activity connects. */
const linksByPolicy = new WeakMap<EgressPolicy, LRUCache<string, ClusterLink>>();

/** A token goes with each request. A client certificate belongs to the connection, so it gets a link of its own. */
export function findClusterLink({ server, tls }: TargetCluster, egress: EgressPolicy): ClusterLink {
  const links =
    linksByPolicy.get(egress) ?? new LRUCache({ max: MAX_LINKS, dispose: (link) => link.disconnect() });
  linksByPolicy.set(egress, links);
  const key = JSON.stringify([server.href, tls]);
  const link = links.get(key) ?? createClusterLink(tls, egress);
  links.set(key, link);
  return link;
}

function createClusterLink(tls: TargetCluster['tls'], egress: EgressPolicy): ClusterLink {
  // The address is checked on every connection, because a name may resolve differently later.
  const connect = egress.connector({ insecure: false, onConnect: () => undefined, tls });
  let agent: Agent | undefined;
  return {
    // The number of connections has no limit, which watches would use up. The worker's slots bound it.
    getDispatcher: () => (agent ??= new Agent({ connect, keepAliveTimeout: KEEP_ALIVE_MS })),
    disconnect() {
      agent?.close().catch(() => undefined);
      agent = undefined;
    },
    groups: new Map(),
  };
}
