/** The stand of a placement: the stack as the hub, and two managed clusters beside it. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '../../../kube/client.js';
import type { Knobs } from '../../../local/placement/knobs.js';
import { DEFAULT_KNOBS } from '../../../local/placement/knobs.js';
import { profileOf } from '../../../local/placement/hub-objects.js';
import type { StoreProfile } from '../../../local/placement/s3.js';
import { SITES, siteDir, standRecords } from '../../../local/placement/records.js';
import { dataPaths } from '../../../local/paths.js';
import { stopProcess } from '../../../local/processes.js';
import { isAlive, readState, type ProcessName } from '../../../local/state.js';
import { connect } from '../../support/attempts.js';
import { bringUp } from '../../support/bring-up.js';
import { servers } from '../../support/servers.js';

export type SiteName = (typeof SITES)[number];
/** What can be killed of a managed cluster. */
export type SitePart = Extract<ProcessName, 'etcd' | 'apiserver' | 's3' | 'agents'>;

/** A managed cluster of the stand. */
export interface TestSite {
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

export interface Stand {
  hub: KubeClient;
  east: TestSite;
  west: TestSite;
  /** Starts again what was killed. */
  heal(): Promise<void>;
}

/** A minute of the storage is a second, drift is repaired within seconds, a line is written every 50 ms. */
const KNOBS: Partial<Knobs> = { timeScale: 1 / 60, applyAgain: [3000, 5000], evictAfter: 20_000, write: 50 };
export const PLACEMENT = { knobs: KNOBS, leaseMs: 400 };

/** Brings the stand up, or finds it, with all knobs as they are by themselves. */
export async function openStand(): Promise<Stand> {
  const heal = async (): Promise<void> => void (await bringUp(servers.dataDir, { placement: PLACEMENT }));
  if (!(await isWhole())) await heal();
  const [east, west] = await Promise.all(SITES.map((name) => openSite(name)));
  if (east === undefined || west === undefined) throw new Error('no sites');
  await Promise.all([east, west].map((site) => site.knobs({ ...DEFAULT_KNOBS, ...KNOBS })));
  return {
    hub: connect(servers.kubeconfig),
    east,
    west,
    heal,
  };
}

/** Whether all of it runs: to bring it up anew would find the same, in a second. */
async function isWhole(): Promise<boolean> {
  const records = await standRecords(dataPaths(servers.dataDir));
  const alive = await Promise.all(records.map((record) => isAlive(record)));
  return alive.length > 0 && alive.every(Boolean);
}

async function openSite(name: SiteName): Promise<TestSite> {
  const paths = dataPaths(siteDir(dataPaths(servers.dataDir), name));
  const state = async () => {
    const found = await readState(paths.state);
    if (found === undefined) throw new Error(`${name} is not up`);
    return found;
  };
  const { agents: port } = (await state()).ports;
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
    kube: connect(paths.kubeconfig),
    store,
    async knobs(changes) {
      const url = `http://127.0.0.1:${port}/knobs`;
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
