/** Fault injection for the Terraform demo. It always uses SIGKILL, so that no process can shut down gracefully. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readEndpoints } from '../local/endpoints.js';
import type { DataPaths } from '../local/data/paths.js';
import { listSessionProcesses } from '../shared/terraform/operation/process-session.js';

/** Kills the worker of a data directory and returns its PID. */
export async function killWorker(paths: DataPaths): Promise<number> {
  const pid = (await readEndpoints(paths.endpoints))?.pids.worker;
  if (typeof pid !== 'number') throw new Error('no worker is running');
  process.kill(pid, 'SIGKILL');
  return pid;
}

/**
 * Kills the runner of an apply, its engine, and all of the engine's child processes.
 *
 * @returns the PIDs
 */
export async function killApply(paths: DataPaths, run: string): Promise<number[]> {
  const folder = join(paths.server.work, 'ops', `${run}-apply`);
  const lock = JSON.parse(await readFile(join(folder, 'runner.lock'), 'utf8')) as { pid: number };
  const pids = [lock.pid, ...(await listSessionProcesses(lock.pid))];
  for (const pid of new Set(pids)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
  return [...new Set(pids)];
}

/** Waits until the working directory of a run's apply exists, so that the demo can inject a fault. */
export async function waitForApplyDir(paths: DataPaths, run: string): Promise<void> {
  for (let tries = 0; tries < 300; tries += 1) {
    const names: string[] = await readdir(join(paths.server.work, 'ops')).catch(() => []);
    if (names.includes(`${run}-apply`)) return;
    await sleep(100);
  }
  throw new Error(`the apply of run ${run} did not start on this machine`);
}
