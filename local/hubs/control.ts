/** Controls the simulated hubs in a data directory. Used by the CLI, the demo and tests. */
import type { KubeClient } from '../../kube/client.js';
import { pollUntil } from '../../runtime/poll.js';
import { applyObject } from '../apply.js';
import { openLocalCluster } from '../open-cluster.js';
import { dataPaths } from '../data/paths.js';
import { readState } from '../data/state.js';
import { buildManagedClusterObjects } from './objects.js';
import { hubPaths } from './records.js';
import { parseDelay, DELAY_CONFIG_MAP, DELAY_SETTINGS, type DelaySettings } from './simulator/delays.js';
import type { HubSimulatorState } from './simulator/run.js';
import { HUB_TYPES, type SimulatedObject } from './simulator/world.js';

/** A handle to the running hubs. The clients have administrator permissions. */
export interface HubControl {
  global: KubeClient;
  names: string[];
  /** @throws Error if there is no such hub */
  hub(name: string): KubeClient;
  oracle(): Promise<HubSimulatorState>;
  /**
   * Resolves once the clusters' klusterlets are running. A short lease speeds up rollbacks but costs one write per
   * period.
   */
  addClusters(hub: string, names: readonly string[], options?: { leaseSeconds?: number }): Promise<void>;
  /** Changes the delay settings of clusters or hubs, and resolves once the simulator has read them. */
  setDelays(names: readonly string[], delays: DelaySettings): Promise<void>;
}

const WAIT_TIMEOUT_MS = 180_000;
const ADD_CONCURRENCY = 25;

/** @throws Error if the data directory has no hubs */
export async function openSimulatedHubs(dataDir: string): Promise<HubControl> {
  const paths = dataPaths(dataDir);
  const state = await readState(paths.state);
  if (state?.hubs === undefined || state.processes.hubSimulator === undefined)
    throw new Error(`${paths.root} has no hubs; run "drover up --hubs hub-a,hub-b"`);
  const { names } = state.hubs;
  const global = await openLocalCluster(paths.kubeconfig);
  const clients = await Promise.all(names.map((name) => openLocalCluster(hubPaths(paths, name).kubeconfig)));
  const oracle = async (): Promise<HubSimulatorState> =>
    (
      await fetch(`http://127.0.0.1:${state.ports.hubSimulator}/`, { headers: { connection: 'close' } })
    ).json() as Promise<HubSimulatorState>;
  function hub(name: string): KubeClient {
    const client = clients[names.indexOf(name)];
    if (client === undefined) throw new Error(`hub "${name}" not found; available hubs: ${names.join(', ')}`);
    return client;
  }
  return {
    global,
    names,
    hub,
    oracle,
    async addClusters(name, clusters, { leaseSeconds = 2 } = {}) {
      const { clusters: known } = await oracle();
      const elsewhere = clusters.find((cluster) => Object.hasOwn(known, cluster) && known[cluster] !== name);
      if (elsewhere !== undefined)
        throw new Error(`cluster ${elsewhere} already exists and is not on ${name}`);
      for (let from = 0; from < clusters.length; from += ADD_CONCURRENCY)
        await Promise.all(
          clusters
            .slice(from, from + ADD_CONCURRENCY)
            .map((cluster) => addCluster(hub(name), cluster, leaseSeconds)),
        );
    },
    async setDelays(owners, delays) {
      validateDelays(delays);
      const before = (await oracle()).knobs;
      const data = Object.fromEntries(
        owners.map((name) => [
          name,
          JSON.stringify({ ...(JSON.parse(before[name] ?? '{}') as DelaySettings), ...delays }),
        ]),
      );
      await global.patch(DELAY_CONFIG_MAP, { data }, { kind: 'merge' });
      await waitUntil('the simulator to read its settings', async () => {
        const now = (await oracle()).knobs;
        return owners.every((name) => now[name] === data[name]);
      });
    },
  };
}

function validateDelays(delays: DelaySettings): void {
  for (const [setting, value] of Object.entries(delays)) {
    if (!Object.hasOwn(DELAY_SETTINGS, setting))
      throw new Error(
        `unknown setting "${setting}"; available settings: ${Object.keys(DELAY_SETTINGS).join(', ')}`,
      );
    if (parseDelay(value) === undefined)
      throw new Error(`${setting}="${value}" is neither a duration such as 5s nor "never"`);
  }
}

async function addCluster(hub: KubeClient, name: string, leaseSeconds: number): Promise<void> {
  for (const object of buildManagedClusterObjects(name, leaseSeconds)) await applyObject(hub, object);
  await waitUntil(
    `the klusterlet of ${name}`,
    async () =>
      (await hub.get<SimulatedObject>({ ...HUB_TYPES.work, namespace: name, name: `${name}-klusterlet` }))
        ?.status !== undefined,
  );
}

async function waitUntil(what: string, isReached: () => Promise<boolean>): Promise<void> {
  if (await pollUntil(isReached, Boolean, { timeoutMs: WAIT_TIMEOUT_MS, everyMs: 150 })) return;
  throw new Error(
    `timed out after ${WAIT_TIMEOUT_MS / 1000} s waiting for ${what}; see logs/hubs.log in the data directory`,
  );
}
