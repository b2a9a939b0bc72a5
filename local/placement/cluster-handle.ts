/** A handle to a running simulated cluster, for tests, the demo and benchmarks. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { openLocalCluster } from '../open-cluster.js';
import { dataPaths } from '../data/paths.js';
import { stopProcess } from '../processes/processes.js';
import { isRecordedProcessAlive, readState, type ProcessName } from '../data/state.js';
import { s3ProfileNameOf } from './hub-objects.js';
import type { SimSettings } from './settings.js';
import { simClusterDir, type SIM_CLUSTERS } from './records.js';
import type { SimS3Profile } from './s3.js';
import { destinationFileOf, type SimDestination } from './volsync/mover.js';

export type SimClusterName = (typeof SIM_CLUSTERS)[number];
/** The processes of a managed cluster that can be killed. */
export type SimClusterProcess = Extract<ProcessName, 'etcd' | 'apiserver' | 's3' | 'agents'>;

export interface SimClusterHandle {
  name: SimClusterName;
  /** A client with administrator permissions. */
  kube: KubeClient;
  store: SimS3Profile;
  updateSettings(changes: Partial<SimSettings>): Promise<void>;
  /** Kills the given processes without a graceful shutdown. The default is all of them. */
  kill(...parts: SimClusterProcess[]): Promise<void>;
  /** Lists every image that was ever written or stored on this cluster. */
  images(): Promise<string[]>;
  /** Reads an image's content from disk, which also works while the cluster is down. */
  lines(image: string): Promise<string[]>;
  /** Every line that was ever written to an image on this cluster. */
  written(image: string): Promise<string[]>;
  /** The lines of the last complete VolSync transfer to this cluster. Empty if the claim has no snapshot here. */
  snapshot(namespace: string, claim: string): Promise<string[]>;
}

/**
 * Opens a managed cluster of a data directory.
 *
 * @throws Error if the cluster was never started
 */
export async function openSimCluster(dataDir: string, name: SimClusterName): Promise<SimClusterHandle> {
  const paths = dataPaths(simClusterDir(dataPaths(dataDir), name));
  const state = async () => {
    const found = await readState(paths.state);
    if (found === undefined) throw new Error(`${name} is not up`);
    return found;
  };
  const config = JSON.parse(await readFile(join(paths.data, 'agents.json'), 'utf8')) as {
    stores: Record<string, SimS3Profile>;
  };
  const store = config.stores[s3ProfileNameOf(name)];
  if (store === undefined) throw new Error(`${name} has no store`);
  const read = async (...path: string[]): Promise<string[]> => {
    const text = await readFile(join(paths.data, 'volumes', ...path), 'utf8').catch(() => '');
    return text.split('\n').slice(0, -1);
  };
  return {
    name,
    kube: await openLocalCluster(paths.kubeconfig),
    store,
    async updateSettings(changes) {
      const url = `http://127.0.0.1:${(await state()).ports.agents}/knobs`;
      const response = await fetch(url, { method: 'PUT', body: JSON.stringify(changes) });
      if (!response.ok) throw new Error(`cannot update the settings of ${name}: ${await response.text()}`);
    },
    async kill(...parts) {
      const { processes } = await state();
      const all: SimClusterProcess[] = ['agents', 'apiserver', 'etcd', 's3'];
      for (const part of parts.length > 0 ? parts : all) {
        const record = processes[part];
        if (record === undefined || !(await isRecordedProcessAlive(record)))
          throw new Error(`${part} of ${name} is not running`);
        await stopProcess(record, 0);
      }
    },
    async images() {
      const volumes = join(paths.data, 'volumes');
      const names = await Promise.all([readdir(volumes), readdir(join(volumes, 'journal'))]);
      return [...new Set(names.flat())];
    },
    lines: (image) => read(image, 'log'),
    written: (image) => read('journal', image),
    async snapshot(namespace, claim) {
      const file = join(paths.data, 'volsync', destinationFileOf({ namespace, name: claim }));
      const { snapshot } = JSON.parse(
        await readFile(file, 'utf8').catch(() => '{}'),
      ) as Partial<SimDestination>;
      return (snapshot?.content ?? '').split('\n').slice(0, -1);
    },
  };
}

/** Returns the lines that were written but are missing from the current content. */
export const findLostLines = (written: string[], now: string[]): string[] => {
  const present = new Set(now);
  return written.filter((line) => !present.has(line));
};
