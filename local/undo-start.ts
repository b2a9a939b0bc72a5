/** Stops what a failed or interrupted `up` started, in a data directory and in those of its additional clusters. */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { stopInOrder } from './down.js';
import { readKubeconfig, removeOwnKubeconfig } from './own-kubeconfig.js';
import type { DataPaths } from './data/paths.js';
import { listClusterFolders } from './placement/records.js';
import type { LocalProgress } from './progress.js';
import {
  isRecordedProcessAlive,
  processNames,
  readState,
  writeJson,
  type LocalState,
  type ProcessName,
} from './data/state.js';

/** The processes of one cluster before the start. */
interface Baseline {
  records: LocalState['processes'];
  alive: ProcessName[];
}

/** The content of the kubeconfig, and the paths of ephemeral data, before the start. */
interface Existing {
  kubeconfig: string | undefined;
  data: string[];
}

/**
 * Notes which processes are recorded now. The caller holds the data directory's lock.
 *
 * @returns a function that stops the processes that were added since, and returns their names. It keeps the
 *   replacement of a process that was running.
 */
export async function prepareUndo(
  paths: DataPaths,
  progress: LocalProgress,
): Promise<() => Promise<string[]>> {
  const before = new Map<string, Baseline>();
  for (const { file } of await listStateFiles(paths)) before.set(file, await readBaseline(file));
  const wasDown = [...before.values()].every(({ alive }) => alive.length === 0);
  const existing: Existing = {
    kubeconfig: await readKubeconfig(paths),
    data: (await listEphemeralData(paths)).filter((path) => existsSync(path)),
  };
  return async () => {
    const stopped: string[] = [];
    for (const { file, prefix } of await listStateFiles(paths)) {
      const report: LocalProgress = (event) => progress({ ...event, subject: prefix + event.subject });
      const names = await stopNewProcesses(file, before.get(file) ?? { records: {}, alive: [] }, report);
      stopped.push(...names.map((name) => prefix + name));
    }
    if (wasDown) await removeLeftovers(paths, progress, existing);
    return stopped;
  };
}

/** A user does not run `down` after a failed start, so credentials and ephemeral data would stay. The logs must stay. */
async function removeLeftovers(paths: DataPaths, progress: LocalProgress, existing: Existing): Promise<void> {
  const state = await readState(paths.state);
  if (state === undefined) return;
  if (existing.kubeconfig === undefined) await rm(paths.kubeconfig, { force: true });
  else if (state.mode.cluster !== 'embedded' && (await readKubeconfig(paths)) !== existing.kubeconfig)
    await removeOwnKubeconfig(paths, state, progress);
  if (!state.mode.ephemeral) return;
  for (const path of await listEphemeralData(paths))
    if (!existing.data.includes(path)) await rm(path, { recursive: true, force: true });
}

async function listEphemeralData(paths: DataPaths): Promise<string[]> {
  const clusters = (await listClusterFolders(paths)).map((cluster) => cluster.paths.etcdEphemeral);
  return [paths.etcdEphemeral, paths.server.storeEphemeral, paths.oceanbaseJournal, ...clusters];
}

async function readBaseline(file: string): Promise<Baseline> {
  const records = (await readState(file))?.processes ?? {};
  const isAlive = await Promise.all(processNames.map((name) => isRecordedProcessAlive(records[name])));
  return { records, alive: processNames.filter((_, index) => isAlive[index]) };
}

/** Additional clusters come first, because hubs use the main etcd. */
async function listStateFiles(paths: DataPaths): Promise<{ file: string; prefix: string }[]> {
  const clusters = await listClusterFolders(paths);
  return [
    ...clusters.map(({ name, paths: { state } }) => ({ file: state, prefix: `${name}: ` })),
    { file: paths.state, prefix: '' },
  ];
}

async function stopNewProcesses(
  file: string,
  { records, alive }: Baseline,
  progress: LocalProgress,
): Promise<string[]> {
  const state = await readState(file);
  if (state === undefined) return [];
  const { processes } = state;
  const names = processNames.filter(
    (name) =>
      !alive.includes(name) &&
      processes[name] !== undefined &&
      processes[name].startedAt !== records[name]?.startedAt,
  );
  await stopInOrder(Object.fromEntries(names.map((name) => [name, processes[name]])), { progress });
  // The record of a process that had died makes the next `up` restart it.
  for (const name of names) processes[name] = records[name];
  await writeJson(file, state);
  return names;
}
