import { existsSync } from 'node:fs';
import { readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { dataPaths, type DataPaths } from '../data/paths.js';
import { readState, writeJson, type ProcessRecord, type LocalState } from '../data/state.js';

/** The simulated managed clusters of the test environment. */
export const SIM_CLUSTERS = ['east', 'west'] as const;

/** The data directory of a managed cluster, inside its hub's. */
export const simClusterDir = (hub: DataPaths, name: string): string => join(hub.clusters, name);

/** Lists the folders that may hold an additional cluster. Those without a state file do not. */
export async function listClusterFolders(hub: DataPaths): Promise<{ name: string; paths: DataPaths }[]> {
  const names = existsSync(hub.clusters) ? await readdir(hub.clusters) : [];
  return names.map((name) => ({ name, paths: dataPaths(simClusterDir(hub, name)) }));
}

/** Whether a data directory has managed clusters that are running, or that died without being shut down. */
export async function hasSimClusters(hub: DataPaths): Promise<boolean> {
  const records = await listSimClusterProcesses(hub);
  return records.length > 0;
}

export interface SimClusterAddress {
  name: string;
  kubeconfig: string;
  /** URL at which the cluster's simulator settings are read and changed. */
  knobs: string;
}

/** Lists the running managed clusters of a data directory. */
export async function listSimClusterAddresses(hub: DataPaths): Promise<SimClusterAddress[]> {
  const found = await Promise.all(
    SIM_CLUSTERS.map(async (name): Promise<SimClusterAddress[]> => {
      const paths = dataPaths(simClusterDir(hub, name));
      const { processes, ports } = (await readState(paths.state)) ?? {};
      if (processes?.agents === undefined) return [];
      return [{ name, kubeconfig: paths.kubeconfig, knobs: `http://127.0.0.1:${ports?.agents}/knobs` }];
    }),
  );
  return found.flat();
}

/** Lists the processes of all managed clusters of a data directory. */
export async function listSimClusterProcesses(hub: DataPaths): Promise<ProcessRecord[]> {
  const states = await Promise.all(
    SIM_CLUSTERS.map((name) => readState(dataPaths(simClusterDir(hub, name)).state)),
  );
  return states.flatMap((state) => Object.values(state?.processes ?? {}));
}

/** Stops the managed clusters of a data directory by calling `stop`. */
export async function stopSimClusters(
  hub: DataPaths,
  stop: (processes: LocalState['processes'], site: string) => Promise<unknown>,
): Promise<void> {
  await Promise.all(
    (await listClusterFolders(hub)).map(async ({ name, paths }) => {
      const state = await readState(paths.state);
      if (state === undefined) return;
      await stop(state.processes, name);
      await writeJson(paths.state, { ...state, processes: {} } satisfies LocalState);
    }),
  );
}

/** Lists the additional clusters whose data is in a data directory, whether or not they are running. */
export async function listStoredClusters(hub: DataPaths): Promise<{ root: string; isDurable: boolean }[]> {
  const clusters = await Promise.all(
    (await listClusterFolders(hub)).map(async ({ paths: { root, state, etcd } }) => {
      if (existsSync(etcd)) return [{ root, isDurable: true }];
      return existsSync(state)
        ? [{ root, isDurable: (await readState(state))?.mode.ephemeral !== true }]
        : [];
    }),
  );
  return clusters.flat();
}

/** Deletes the data of ephemeral clusters. What clusters share is kept as long as one of them is durable. */
export async function removeEphemeralClusters(hub: DataPaths): Promise<void> {
  const clusters = await listStoredClusters(hub);
  if (clusters.length === 0) return;
  const folder = hub.clusters;
  const ephemeral = clusters.filter(({ isDurable }) => !isDurable).map(({ root }) => root);
  // Only managed clusters have shared storage. Without them, a folder of that name is the user's.
  const hasStorage = SIM_CLUSTERS.some((name) => ephemeral.includes(simClusterDir(hub, name)));
  const sharedNames = hasStorage ? ['shared', '.kafka'] : ['.kafka'];
  const shared = ephemeral.length === clusters.length ? sharedNames.map((name) => join(folder, name)) : [];
  for (const path of [...shared, ...ephemeral]) await rm(path, { recursive: true, force: true });
  if ((await readdir(folder)).length === 0) await rmdir(folder);
}
