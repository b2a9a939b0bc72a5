/** A managed cluster's Lease on the hub, and the availability that the hub derives from it. */
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { toSortedJson } from './canonical.js';
import { SIM_KINDS, setSimCondition, type SimCondition } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

const NAME = 'managed-cluster-lease';
const TYPE = 'ManagedClusterConditionAvailable';
/** The conditions of a cluster whose agent has registered, which its first Lease stands for. */
const REGISTERED: Omit<SimCondition, 'lastTransitionTime'>[] = [
  {
    type: 'HubAcceptedManagedCluster',
    status: 'True',
    reason: 'HubClusterAdminAccepted',
    message: 'Accepted',
  },
  { type: 'ManagedClusterJoined', status: 'True', reason: 'ManagedClusterJoined', message: 'Joined' },
];

/** Lease timestamps need microsecond precision. */
const microTime = (): string => new Date().toISOString().replace('Z', '000Z');

/** Creates the agent that renews the Lease. */
export function createLeaseAgent(context: SimAgentContext): SimAgent {
  const { cluster, hub, own, link, settings, log, config } = context;
  const key = { ...SIM_KINDS.lease, namespace: cluster, name: NAME };
  const queue = createSimWorkQueue({
    name: 'lease',
    log,
    handle: async () => {
      if (link.cut || settings.now.leaseDead) return config.leaseMs;
      // A real agent goes down with its own cluster.
      await own.text({ method: 'GET', path: '/readyz', timeoutMs: 2000 }, 100);
      const spec = { holderIdentity: cluster, renewTime: microTime() };
      await hub.patch(key, { spec }, { kind: 'merge' }).catch(async (error: unknown) => {
        if (!(error instanceof KubeError) || error.code !== 404) throw error;
        await hub.create({ ...SIM_KINDS.lease, metadata: { name: NAME, namespace: cluster }, spec });
      });
      return config.leaseMs;
    },
  });
  return {
    run: (signal) => {
      queue.add('');
      return queue.run(signal);
    },
  };
}

interface ManagedCluster extends KubeObject {
  status?: { conditions?: SimCondition[] };
}

interface Lease extends KubeObject {
  spec?: { renewTime?: string };
}

/** Creates the hub controller that derives a cluster's availability from its Lease. */
export function createLeaseController(options: {
  hub: KubeClient;
  log: (line: string) => void;
  leaseMs: number;
}): SimAgent {
  const { hub, log, leaseMs } = options;
  const queue = createSimWorkQueue({
    name: 'managed cluster',
    log,
    handle: async (key) => {
      const { name } = splitCacheKey(key);
      const cluster = clusters.get(undefined, name);
      if (cluster === undefined) return undefined;
      const lease = await hub.get<Lease>({ ...SIM_KINDS.lease, namespace: name, name: NAME });
      const age = Date.now() - Date.parse(lease?.spec?.renewTime ?? '1970-01-01T00:00:00Z');
      const isAlive = age < leaseMs;
      const before = cluster.status?.conditions ?? [];
      const registered = isAlive ? REGISTERED.reduce<SimCondition[]>(setSimCondition, before) : before;
      const conditions = setSimCondition(registered, {
        type: TYPE,
        status: isAlive ? 'True' : 'Unknown',
        reason: isAlive ? 'ManagedClusterAvailable' : 'ManagedClusterLeaseUpdateStopped',
        message: isAlive ? 'Managed cluster is available' : 'Registration agent stopped updating its lease.',
      });
      const clusterClaims = [{ name: 'id.k8s.io', value: `id-${name}` }];
      if (toSortedJson(conditions) !== toSortedJson(before))
        await hub.patch(
          { ...SIM_KINDS.managedCluster, name },
          { status: { conditions, ...(isAlive && { clusterClaims }) } },
          { kind: 'merge', subresource: 'status' },
        );
      return Math.min(500, leaseMs / 4);
    },
  });
  const clusters = createSimCache<ManagedCluster>({
    ...SIM_KINDS.managedCluster,
    kube: hub,
    log,
    onKey: (key) => queue.add(key),
  });
  return { run: (signal) => Promise.all([clusters.run(signal), queue.run(signal)]) };
}
