/** Kills and restarts components of the stack, to simulate a crash and an operator's recovery. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Endpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { stopProcess } from '../../local/processes/processes.js';
import { isRecordedProcessAlive, readState } from '../../local/data/state.js';
import { bringUp, resetStack } from './bring-up.js';
import { poll } from './poll.js';
import { servers } from './servers.js';

/**
 * Restarts dead components with the same call that an operator would make.
 *
 * @param bridge settings for the bridge, if it is restarted
 * @param worker settings for the worker, if it is restarted
 */
export async function restartDeadComponents(
  bridge: Record<string, string | undefined> = {},
  worker: Record<string, string> = {},
): Promise<void> {
  await bringUp(servers.dataDir, { bridge, worker });
}

/** Use in `afterEach` of tests that kill components, so that one failed test does not fail the next. */
export const repairStack = (): Promise<void> => resetStack(servers.dataDir);

type Component = 'apiserver' | 'bridge' | 'worker';

/** @returns the IDs of the components' processes */
async function sendSignal(signal: NodeJS.Signals, names: Component[]): Promise<number[]> {
  const file = join(servers.dataDir, 'endpoints.json');
  const { pids } = JSON.parse(await readFile(file, 'utf8')) as Endpoints;
  return names.map((name) => {
    const pid = pids[name];
    if (pid === null || pid === undefined) throw new Error(`${name} is not running`);
    process.kill(pid, signal);
    return pid;
  });
}

/** Kills components of the stack with SIGKILL, and waits, because a repair leaves a process that is still dying. */
export async function kill(...names: Component[]): Promise<void> {
  const pids = await sendSignal('SIGKILL', names);
  const records = Object.values((await readState(dataPaths(servers.dataDir).state))?.processes ?? {});
  for (const record of records.filter(({ pid }) => pids.includes(pid)))
    await poll(async () => !(await isRecordedProcessAlive(record)));
}

/** Suspends a component, whose connections stay open. */
export async function freeze(name: Component): Promise<void> {
  await sendSignal('SIGSTOP', [name]);
}

/** Stops a component of the stack and waits for it to exit. */
export async function stop(name: 'bridge' | 'worker' | 'server'): Promise<void> {
  await stopProcess((await readState(dataPaths(servers.dataDir).state))?.processes[name], 0);
}
