/** Stops what a failed or interrupted `up` started, in a data directory and in those of its additional clusters. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { stopInOrder } from './down.js';
import { dataPaths, type DataPaths } from './paths.js';
import type { LocalProgress } from './progress.js';
import { processNames, readState, writeJson, type LocalState } from './state.js';

/**
 * Notes which processes are recorded now. The caller holds the data directory's lock.
 *
 * @returns a function that stops all processes that were recorded since, and returns their names
 */
export async function prepareUndo(
  paths: DataPaths,
  progress: LocalProgress,
): Promise<() => Promise<string[]>> {
  const before = new Map<string, LocalState['processes'] | undefined>();
  for (const { file } of await listStateFiles(paths)) before.set(file, (await readState(file))?.processes);
  return async () => {
    const stopped: string[] = [];
    for (const { file, prefix } of await listStateFiles(paths)) {
      const report: LocalProgress = (event) => progress({ ...event, subject: prefix + event.subject });
      const names = await stopNewProcesses(file, before.get(file) ?? {}, report);
      stopped.push(...names.map((name) => prefix + name));
    }
    return stopped;
  };
}

/** Additional clusters come first, because hubs use the main etcd. */
async function listStateFiles(paths: DataPaths): Promise<{ file: string; prefix: string }[]> {
  const folder = join(paths.root, 'clusters');
  const clusters = existsSync(folder) ? await readdir(folder) : [];
  return [
    ...clusters.map((name) => ({ file: dataPaths(join(folder, name)).state, prefix: `${name}: ` })),
    { file: paths.state, prefix: '' },
  ];
}

async function stopNewProcesses(
  file: string,
  before: LocalState['processes'],
  progress: LocalProgress,
): Promise<string[]> {
  const state = await readState(file);
  if (state === undefined) return [];
  const { processes } = state;
  const names = processNames.filter(
    (name) => processes[name] !== undefined && processes[name].startedAt !== before[name]?.startedAt,
  );
  await stopInOrder(Object.fromEntries(names.map((name) => [name, processes[name]])), { progress });
  // The record of a process that had died makes the next `up` restart it.
  for (const name of names) processes[name] = before[name];
  await writeJson(file, state);
  return names;
}
