/**
 * Starts the whole stack as an operator would: a real control plane, real Temporal, and the bridge and worker as
 * processes.
 */
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { UpResult } from '../../local/index.js';
import { dataPaths } from '../../local/data/paths.js';
import { stopProcess } from '../../local/processes/processes.js';
import { isRecordedProcessAlive, readState } from '../../local/data/state.js';
import { upWithShippedRbac } from './shipped-rbac.js';

/** Environment variables that override the components' defaults. */
export interface StackSettings {
  bridge?: Record<string, string | undefined>;
  worker?: Record<string, string>;
}

// Make the API server, etcd and Temporal collect garbage less often. This trades memory for CPU, which the tests are
// short of.
process.env.GOGC ??= '300';

const COMPONENTS = ['bridge', 'worker'] as const;
/** A short wait is enough: when tests terminate a stage, its attempts have already ended or notice within a second. */
const SHORT_WAITS = { DROVER_LAST_ATTEMPT: '3s' };

/** The marker file that records that a component was started with non-default settings. */
const overrideMarker = (dataDir: string, component: (typeof COMPONENTS)[number]): string =>
  join(dataDir, `${component}-is-changed`);

/** Starts the data directory's processes that are not running, and leaves the others alone. */
export async function bringUp(
  dataDir: string,
  { bridge = {}, worker = {} }: StackSettings = {},
): Promise<UpResult> {
  const result = await upWithShippedRbac({
    dataDir,
    ephemeral: true,
    crdDir: 'deploy/crds',
    bridge: {
      command: process.execPath,
      args: ['dist/programs/crd-bridge.js'],
      env: { ...SHORT_WAITS, ...bridge },
    },
    worker: { command: process.execPath, args: ['dist/programs/worker.js'], env: worker },
    server: { command: process.execPath, args: ['dist/programs/drover-server.js'] },
    progress: () => undefined,
  });
  for (const [component, settings] of Object.entries({ bridge, worker }) as ['bridge' | 'worker', object][]) {
    if (!result.started.includes(component)) continue;
    if (Object.keys(settings).length > 0) await writeFile(overrideMarker(dataDir, component), '');
    else await rm(overrideMarker(dataDir, component), { force: true });
  }
  return result;
}

/**
 * Restores a stack to a healthy default state: resumes frozen processes, restarts dead ones, and restarts those with
 * overridden settings using the defaults.
 */
export async function resetStack(dataDir: string): Promise<void> {
  const processes = (await readState(dataPaths(dataDir).state))?.processes ?? {};
  for (const component of COMPONENTS) {
    if (existsSync(overrideMarker(dataDir, component))) await stopProcess(processes[component], 0);
  }
  const records = Object.values(processes);
  const alive = await Promise.all(records.map((record) => isRecordedProcessAlive(record)));
  for (const { pid } of records.filter((_, index) => alive[index])) process.kill(pid, 'SIGCONT');
  if (COMPONENTS.some((name) => processes[name] === undefined) || !alive.every(Boolean))
    await bringUp(dataDir);
}
