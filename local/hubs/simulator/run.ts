import { setMaxListeners } from 'node:events';
import { createServer } from 'node:http';
import { KubeError } from '../../../kube/error.js';
import { createInformer } from '../../../kube/informer.js';
import { openLocalCluster } from '../../open-cluster.js';
import { createSimulatorQueue } from './work-queue.js';
import { createFleet } from './fleet.js';
import { DELAY_CONFIG_MAP, type DelaySettings } from './delays.js';
import { openRealHub } from './real-hub.js';
import { MANAGED_ACCOUNT, type SimulatedObject } from './world.js';

export interface SimulatorConfig {
  port: number;
  /** Kubeconfig paths of the global hub and of each hub. */
  global: string;
  hubs: Record<string, string>;
}

/** The simulator's HTTP response: the ground truth, as the clusters see it. */
export interface HubSimulatorState {
  /** The hub that each klusterlet is connected to, or null if there is none. */
  clusters: Record<string, string | null>;
  /** The first invariant violation of each cluster. */
  violations: Record<string, string>;
  /** The delay settings in effect, as stored in their ConfigMap. */
  knobs: Record<string, string>;
}

const CLOCK = {
  now: Date.now,
  after(ms: number, then: () => void): () => void {
    const timer = setTimeout(then, ms);
    return () => clearTimeout(timer);
  },
};
/** A change to one of these kinds may affect every cluster on its hub. */
const SHARED_KINDS = ['KlusterletConfig', 'ClusterManager', 'Secret'];

/** Starts the simulator against real API servers. It runs until the process exits. */
export async function startSimulator(config: SimulatorConfig, log: (line: string) => void): Promise<void> {
  const global = await openLocalCluster(config.global);
  const hubs = await Promise.all(Object.entries(config.hubs).map(([name, file]) => openRealHub(name, file)));
  const accounts = createInformer({ kube: global, ...MANAGED_ACCOUNT });
  const maps = createInformer<SimulatedObject>({
    kube: global,
    ...DELAY_CONFIG_MAP,
    labelSelector: DELAY_CONFIG_MAP.name,
  });
  const readDelays = (): HubSimulatorState['knobs'] =>
    maps.get(DELAY_CONFIG_MAP.namespace, DELAY_CONFIG_MAP.name)?.data ?? {};
  const violations: HubSimulatorState['violations'] = {};

  // A key is either a cluster name or the `hub/name` of a ManagedServiceAccount.
  const enqueue = createSimulatorQueue(async (key) => {
    const [first, account] = key.split('/');
    const hub = hubs.find(({ name }) => name === first);
    try {
      if (account === undefined) await fleet.reconcileCluster(key);
      else if (hub !== undefined && (await fleet.reconcileAccount(hub, account))) enqueue(key, 300);
    } catch (error) {
      if (!(error instanceof KubeError && error.code === 409)) log(`${key}: ${String(error)}`);
      throw error;
    }
  }, CLOCK);
  const fleet = createFleet({
    global,
    hubs,
    now: Date.now,
    requeueAfter: enqueue,
    delays: (name) => JSON.parse(readDelays()[name] ?? '{}') as DelaySettings,
    violation(cluster, description) {
      if (violations[cluster] === undefined) log(`violation: ${cluster}: ${description}`);
      violations[cluster] ??= description;
    },
  });

  const hubCaches = hubs.flatMap(({ caches }) => caches);
  const { signal } = new AbortController();
  setMaxListeners(0, signal);
  await Promise.all(
    [accounts, maps, ...hubCaches].map((cache) => Promise.race([cache.run(signal), cache.whenSynced()])),
  );
  const enqueueAll = (): void => {
    for (const cache of hubCaches.filter(({ kind }) => kind === 'ManagedCluster'))
      for (const { metadata } of cache.list()) enqueue(metadata.name);
  };
  maps.onChange(enqueueAll);
  accounts.onChange(({ object: { metadata } }) => enqueue(`${metadata.namespace}/${metadata.name}`));
  for (const cache of hubCaches)
    cache.onChange(
      SHARED_KINDS.includes(cache.kind)
        ? enqueueAll
        : ({ object: { metadata } }) => enqueue(metadata.namespace ?? metadata.name),
    );

  createServer((_, response) => {
    const clusters = Object.fromEntries(
      [...fleet.klusterlets].map(([name, { hub }]) => [name, hub?.name ?? null]),
    );
    response.end(JSON.stringify({ clusters, violations, knobs: readDelays() } satisfies HubSimulatorState));
  }).listen(config.port, '127.0.0.1');
}
