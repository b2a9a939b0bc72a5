/** Where the hubs of a data dir are. Each has a data dir of its own inside it, which `down` stops with the rest. */
import { join } from 'node:path';
import { dataPaths, type DataPaths } from '../paths.js';
import { readState, type ProcessRecord } from '../state.js';

/** The files of a hub. */
export const hubPaths = (global: DataPaths, name: string): DataPaths =>
  dataPaths(join(global.root, 'clusters', name));

/** The processes of all hubs. */
export async function hubRecords(global: DataPaths): Promise<ProcessRecord[]> {
  const names = (await readState(global.state))?.hubs?.names ?? [];
  const states = await Promise.all(names.map((name) => readState(hubPaths(global, name).state)));
  return states.flatMap((state) => Object.values(state?.processes ?? {}));
}
