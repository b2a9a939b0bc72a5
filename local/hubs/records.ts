/**
 * Locates the hubs in a data directory. Each hub has its own nested data directory, whose processes `down` stops with
 * the rest.
 */
import { join } from 'node:path';
import { dataPaths, type DataPaths } from '../data/paths.js';
import { readState, type ProcessRecord } from '../data/state.js';

export const hubPaths = (global: DataPaths, name: string): DataPaths =>
  dataPaths(join(global.clusters, name));

/** Lists the processes of all hubs. */
export async function listHubProcesses(global: DataPaths): Promise<ProcessRecord[]> {
  const names = (await readState(global.state))?.hubs?.names ?? [];
  const states = await Promise.all(names.map((name) => readState(hubPaths(global, name).state)));
  return states.flatMap((state) => Object.values(state?.processes ?? {}));
}
