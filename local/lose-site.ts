/** The disasters that a takeover is for. */
import { rm } from 'node:fs/promises';
import { dataPaths } from './data/paths.js';
import { isRecordedProcessAlive, readState } from './data/state.js';
import { down } from './down.js';

/** Sends a signal to every process of a data directory at once. */
export async function signalEnvironment(dataDir: string, signal: NodeJS.Signals): Promise<void> {
  const records = Object.values((await readState(dataPaths(dataDir).state))?.processes ?? {});
  const alive = await Promise.all(records.map(isRecordedProcessAlive));
  for (const { pid } of records.filter((_, index) => alive[index])) process.kill(pid, signal);
}

export async function destroyEnvironment(dataDir: string): Promise<void> {
  await signalEnvironment(dataDir, 'SIGKILL');
  await down({ dataDir, progress: () => undefined });
  await rm(dataDir, { recursive: true, force: true });
}
