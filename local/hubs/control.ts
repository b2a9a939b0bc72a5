/** Controls the simulated hubs in a data directory. Used by the CLI, the demo and tests. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '../../kube/client.js';
import { applyObject } from '../apply.js';
import { openOwnCluster } from '../open-cluster.js';
import { dataPaths } from '../paths.js';
import { readState } from '../state.js';
import { clusterObjects } from './objects.js';
import { hubPaths } from './records.js';
import { delayOf, KNOB_MAP, KNOBS, type Knobs } from './simulator/knobs.js';
import type { Oracle } from './simulator/run.js';
import { HUB_TYPES, type Thing } from './simulator/world.js';

/** A handle to the running hubs. The clients have administrator permissions. */
export interface HubControl {
  global: KubeClient;
  names: string[];
  /** @throws Error if there is no such hub */
  hub(name: string): KubeClient;
  oracle(): Promise<Oracle>;
  /**
   * Resolves once the clusters' klusterlets are running. A short lease speeds up rollbacks but costs one write per
   * period.
   */
  addClusters(hub: string, names: readonly string[], options?: { leaseSeconds?: number }): Promise<void>;
  /** Changes the delay settings of clusters or hubs, and resolves once the simulator has read them. */
  setKnobs(names: readonly string[], knobs: Knobs): Promise<void>;
}

const PATIENCE_MS = 180_000;
const AT_ONCE = 25;

/** @throws Error if the data directory has no hubs */
export async function openHubs(dataDir: string): Promise<HubControl> {
  const paths = dataPaths(dataDir);
  const state = await readState(paths.state);
  if (state?.hubs === undefined || state.processes.hubSimulator === undefined)
    throw new Error(`${paths.root} has no hubs; run "drover up --hubs hub-a,hub-b"`);
  const { names } = state.hubs;
  const global = await openOwnCluster(paths.kubeconfig);
  const clients = await Promise.all(names.map((name) => openOwnCluster(hubPaths(paths, name).kubeconfig)));
  const oracle = async (): Promise<Oracle> =>
    (
      await fetch(`http://127.0.0.1:${state.ports.hubSimulator}/`, { headers: { connection: 'close' } })
    ).json() as Promise<Oracle>;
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
      for (let from = 0; from < clusters.length; from += AT_ONCE)
        await Promise.all(
          clusters.slice(from, from + AT_ONCE).map((cluster) => addCluster(hub(name), cluster, leaseSeconds)),
        );
    },
    async setKnobs(owners, knobs) {
      checkKnobs(knobs);
      const before = (await oracle()).knobs;
      const data = Object.fromEntries(
        owners.map((name) => [
          name,
          JSON.stringify({ ...(JSON.parse(before[name] ?? '{}') as Knobs), ...knobs }),
        ]),
      );
      await global.patch(KNOB_MAP, { data }, { kind: 'merge' });
      await until('the simulator to read its settings', async () => {
        const now = (await oracle()).knobs;
        return owners.every((name) => now[name] === data[name]);
      });
    },
  };
}

function checkKnobs(knobs: Knobs): void {
  for (const [knob, value] of Object.entries(knobs)) {
    if (!Object.hasOwn(KNOBS, knob))
      throw new Error(`unknown setting "${knob}"; available settings: ${Object.keys(KNOBS).join(', ')}`);
    if (delayOf(value) === undefined)
      throw new Error(`${knob}="${value}" is neither a duration such as 5s nor "never"`);
  }
}

async function addCluster(hub: KubeClient, name: string, leaseSeconds: number): Promise<void> {
  for (const object of clusterObjects(name, leaseSeconds)) await applyObject(hub, object);
  await until(
    `the klusterlet of ${name}`,
    async () =>
      (await hub.get<Thing>({ ...HUB_TYPES.work, namespace: name, name: `${name}-klusterlet` }))?.status !==
      undefined,
  );
}

async function until(what: string, isReached: () => Promise<boolean>): Promise<void> {
  const end = Date.now() + PATIENCE_MS;
  while (!(await isReached())) {
    if (Date.now() > end)
      throw new Error(
        `timed out after ${PATIENCE_MS / 1000} s waiting for ${what}; see logs/hubs.log in the data directory`,
      );
    await sleep(150);
  }
}
