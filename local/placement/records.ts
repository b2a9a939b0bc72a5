import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { dataPaths, type DataPaths } from '../paths.js';
import { readState, writeJson, type ProcessRecord, type State } from '../state.js';

/** The managed clusters of a stand. */
export const SITES = ['east', 'west'] as const;

/** Data dir of a managed cluster, inside that of its hub. */
export const siteDir = (hub: DataPaths, name: string): string => join(hub.root, 'clusters', name);

/** Whether a data dir has managed clusters that run, or have died without being taken down. */
export async function hasStand(hub: DataPaths): Promise<boolean> {
  const records = await standRecords(hub);
  return records.length > 0;
}

/** How to reach a managed cluster. */
export interface SiteAddress {
  name: string;
  kubeconfig: string;
  /** Where its knobs are read and turned. */
  knobs: string;
}

/** The managed clusters of a data dir that run. */
export async function siteAddresses(hub: DataPaths): Promise<SiteAddress[]> {
  const found = await Promise.all(
    SITES.map(async (name): Promise<SiteAddress[]> => {
      const paths = dataPaths(siteDir(hub, name));
      const { processes, ports } = (await readState(paths.state)) ?? {};
      if (processes?.agents === undefined) return [];
      return [{ name, kubeconfig: paths.kubeconfig, knobs: `http://127.0.0.1:${ports?.agents}/knobs` }];
    }),
  );
  return found.flat();
}

/** All processes of the managed clusters of a data dir. */
export async function standRecords(hub: DataPaths): Promise<ProcessRecord[]> {
  const states = await Promise.all(SITES.map((name) => readState(dataPaths(siteDir(hub, name)).state)));
  return states.flatMap((state) => Object.values(state?.processes ?? {}));
}

/** Stops what runs of the managed clusters of a data dir, by `stop`; what an ephemeral one has written goes. */
export async function stopStand(
  hub: DataPaths,
  stop: (processes: State['processes'], site: string) => Promise<unknown>,
): Promise<void> {
  const folder = join(hub.root, 'clusters');
  if (!existsSync(folder)) return;
  const isEphemeral: boolean[] = [];
  await Promise.all(
    (await readdir(folder)).map(async (name) => {
      const paths = dataPaths(join(folder, name));
      const state = await readState(paths.state);
      if (state === undefined) return;
      await stop(state.processes, name);
      await writeJson(paths.state, { ...state, processes: {} } satisfies State);
      isEphemeral.push(state.mode.ephemeral);
    }),
  );
  if (isEphemeral.some(Boolean)) await rm(folder, { recursive: true, force: true });
}
