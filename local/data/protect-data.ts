/** Refuses a start that, alone or with the `down` after it, would destroy what the user means to keep. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import type { UpOptions } from '../options.js';
import { dataPaths, type DataPaths } from './paths.js';
import { listStoredClusters, SIM_CLUSTERS, simClusterDir } from '../placement/records.js';
import { readState, writePrivateFileAtomically, type LocalMode } from './state.js';

type Request = Pick<UpOptions, 'ephemeral' | 'placement' | 'hubs'>;

export async function refuseDataLoss(paths: DataPaths, request: Request): Promise<void> {
  const foreign = [...findForeignFiles(paths), ...(await findForeignClusterFolders(paths, request))];
  if (foreign.length > 0)
    throw new Error(
      `Drover would replace ${foreign.join(', ')}, which it did not create; move the files, or use another data dir`,
    );
  const durable = request.ephemeral === true ? await findDurableData(paths) : [];
  if (durable.length > 0)
    throw new Error(
      `${paths.root} has durable data that an ephemeral environment would delete (${durable.join(', ')}); omit --ephemeral, use another data dir, or run "drover down" and delete that data`,
    );
}

/** Call it before `mode` is stored. In a directory of a release up to 0.2.0, only the stored mode shows what to keep. */
export async function markDataToKeep(paths: DataPaths, mode: LocalMode): Promise<void> {
  const previous = (await readState(paths.state))?.mode ?? mode;
  if ((!mode.ephemeral || !previous.ephemeral) && !existsSync(paths.durableMarker))
    await writePrivateFileAtomically(paths.durableMarker, '');
}

function findForeignFiles({ state, sealKeyring, kubeconfig, endpoints }: DataPaths): string[] {
  const wasStarted = existsSync(state) || existsSync(sealKeyring);
  return wasStarted ? [] : [kubeconfig, endpoints].filter((path) => existsSync(path));
}

/** A GitOps repository that is used as the data directory may have `clusters/east` too. */
async function findForeignClusterFolders(paths: DataPaths, { placement, hubs }: Request): Promise<string[]> {
  const names = [...(placement === undefined ? [] : SIM_CLUSTERS), ...(hubs?.names ?? [])];
  const hasOwnStorage = SIM_CLUSTERS.some((name) => isDataDir(simClusterDir(paths, name)));
  if (placement !== undefined && !hasOwnStorage) names.push('shared');
  const folders = names.map((name) => simClusterDir(paths, name));
  const isForeign = await Promise.all(folders.map(holdsForeignFiles));
  return folders.filter((_, index) => isForeign[index]);
}

function isDataDir(folder: string): boolean {
  const { state, pki } = dataPaths(folder);
  return existsSync(state) || existsSync(pki);
}

async function holdsForeignFiles(folder: string): Promise<boolean> {
  if (!existsSync(folder) || isDataDir(folder)) return false;
  return (await readdir(folder, { recursive: true, withFileTypes: true })).some(
    (entry) => !entry.isDirectory(),
  );
}

/** Unlike etcd and the state store, these have one place for both modes. Data of an unknown mode counts as durable. */
async function findDurableData(paths: DataPaths): Promise<string[]> {
  const clusters = (await listStoredClusters(paths)).filter(({ isDurable }) => isDurable);
  const hasJournal =
    existsSync(paths.oceanbaseJournal) && (await readState(paths.state))?.mode.ephemeral !== true;
  return [...clusters.map(({ root }) => root), ...(hasJournal ? [paths.oceanbaseJournal] : [])];
}
