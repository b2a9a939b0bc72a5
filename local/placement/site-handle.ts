/** A handle on a simulated cluster that runs: for tests, the demo and benchmarks. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { openOwnCluster } from '../open-cluster.js';
import { dataPaths } from '../paths.js';
import { stopProcess } from '../processes.js';
import { isAlive, readState, type ProcessName } from '../state.js';
import { profileOf } from './hub-objects.js';
import type { Knobs } from './knobs.js';
import { siteDir, type SITES } from './records.js';
import type { StoreProfile } from './s3.js';

export type SiteName = (typeof SITES)[number];
/** What can be killed of a managed cluster. */
export type SitePart = Extract<ProcessName, 'etcd' | 'apiserver' | 's3' | 'agents'>;

/** A managed cluster of the stand. */
export interface SiteHandle {
  name: SiteName;
  /** As its administrator. */
  kube: KubeClient;
  store: StoreProfile;
  knobs(changes: Partial<Knobs>): Promise<void>;
  /** Kills parts, with no chance to say goodbye; all of them by default. */
  kill(...parts: SitePart[]): Promise<void>;
  /** All images that were ever written or held here. */
  images(): Promise<string[]>;
  /** What its volumes hold, by image, as the disk has it: also while the cluster is dead. */
  lines(image: string): Promise<string[]>;
  /** Every line that was ever written to an image here. */
  written(image: string): Promise<string[]>;
}

/** Opens a managed cluster of a data dir. @throws Error where it was never brought up */
export async function openSite(dataDir: string, name: SiteName): Promise<SiteHandle> {
  const paths = dataPaths(siteDir(dataPaths(dataDir), name));
  const state = async () => {
    const found = await readState(paths.state);
    if (found === undefined) throw new Error(`${name} is not up`);
    return found;
  };
  const config = JSON.parse(await readFile(join(paths.data, 'agents.json'), 'utf8')) as {
    stores: Record<string, StoreProfile>;
  };
  const store = config.stores[profileOf(name)];
  if (store === undefined) throw new Error(`${name} has no store`);
  const read = async (...path: string[]): Promise<string[]> => {
    const text = await readFile(join(paths.data, 'volumes', ...path), 'utf8').catch(() => '');
    return text.split('\n').slice(0, -1);
  };
  return {
    name,
    kube: await openOwnCluster(paths.kubeconfig),
    store,
    async knobs(changes) {
      const url = `http://127.0.0.1:${(await state()).ports.agents}/knobs`;
      const answer = await fetch(url, { method: 'PUT', body: JSON.stringify(changes) });
      if (!answer.ok) throw new Error(`knobs of ${name}: ${await answer.text()}`);
    },
    async kill(...parts) {
      const { processes } = await state();
      const all: SitePart[] = ['agents', 'apiserver', 'etcd', 's3'];
      for (const part of parts.length > 0 ? parts : all) {
        const record = processes[part];
        if (record === undefined || !(await isAlive(record)))
          throw new Error(`${part} of ${name} does not run`);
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
  };
}

/** Lines that were written somewhere and are not in what is there now. */
export const lost = (written: string[], now: string[]): string[] => {
  const present = new Set(now);
  return written.filter((line) => !present.has(line));
};
