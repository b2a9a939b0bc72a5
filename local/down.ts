import { rm } from 'node:fs/promises';
import { withLock } from '../runtime/file-lock.js';
import { removeOwnKubeconfig } from './own-kubeconfig.js';
import { dataPaths, type DataPaths } from './data/paths.js';
import { removeEphemeralClusters, simClusterDir, stopSimClusters } from './placement/records.js';
import { stopProcess, type StopOutcome } from './processes/processes.js';
import type { LocalProgress } from './progress.js';
import { readState, writeJson, type ProcessName, type LocalState } from './data/state.js';
import { SITE_NAMES } from './sites/names.js';

export interface DownOptions {
  dataDir: string;
  progress: LocalProgress;
  /** Stops only this cluster of `up --sites`, and keeps its data. */
  site?: string | undefined;
  /** How long a process may take to exit before it is killed. Defaults to 10000 ms. */
  graceMs?: number;
}

/** The outcome for each process of the data directory. */
export interface DownResult {
  /** False if this data directory was never started. */
  known: boolean;
  processes: Partial<Record<ProcessName, StopOutcome>>;
}

/** Each process stops before its dependencies. Processes in the same group stop concurrently. */
const STOP_ORDER: readonly (readonly ProcessName[])[] = [
  ['console', 'operatorWorker', 'operatorBridge'],
  ['oceanbase'],
  ['worker', 'bridge'],
  ['agents', 'ocmHub', 'hubAgent', 'hubSimulator', 'gateway'],
  ['server', 's3', 'kafka'],
  ['temporal', 'clusternet', 'kwok', 'scheduler', 'controllerManager'],
  ['apiserver'],
  ['etcd'],
];

/**
 * Stops exactly the processes that `up` started for a data directory, and waits for them to exit. The data is kept for
 * the next `up`, unless the environment is ephemeral.
 *
 * @throws Error if a process cannot be stopped
 */
export async function down(options: DownOptions): Promise<DownResult> {
  const paths = dataPaths(options.dataDir);
  if ((await readState(paths.state)) === undefined) return { known: false, processes: {} };
  const onWait = (pid: number): void =>
    options.progress({
      kind: 'notice',
      subject: paths.root,
      message: `process ${pid} is working on this data dir; waiting for it`,
    });
  return withLock(paths.lock, { timeoutMs: 10 * 60 * 1000, onWait }, async () => {
    const state = await readState(paths.state);
    if (state === undefined) return { known: false, processes: {} };
    const stopSite = (records: LocalState['processes'], site: string): Promise<DownResult['processes']> =>
      stopInOrder(records, {
        ...options,
        progress: (event) => options.progress({ ...event, subject: `${site}: ${event.subject}` }),
      });
    if (options.site !== undefined) return stopOneSite(paths, options.site, stopSite);
    await stopSimClusters(paths, stopSite);
    const processes = await stopInOrder(state.processes, options);
    const stopped: LocalState = { ...state, processes: {} };
    await writeJson(paths.state, stopped);
    await rm(paths.endpoints, { force: true });
    if (state.mode.cluster !== 'embedded') await removeOwnKubeconfig(paths, state, options.progress);
    if (state.mode.ephemeral) {
      await removeEphemeralClusters(paths);
      await rm(paths.etcdEphemeral, { recursive: true, force: true });
      await rm(paths.oceanbaseJournal, { force: true });
      await rm(paths.server.storeEphemeral, { recursive: true, force: true });
    }
    return { known: true, processes };
  });
}

async function stopOneSite(
  environment: DataPaths,
  site: string,
  stop: (records: LocalState['processes'], site: string) => Promise<DownResult['processes']>,
): Promise<DownResult> {
  const file = dataPaths(simClusterDir(environment, site)).state;
  const state = await readState(file);
  if (state === undefined)
    throw new Error(
      `${environment.root} has no site "${site}"; "drover up --sites" starts ${SITE_NAMES.join(' and ')}`,
    );
  const processes = await stop(state.processes, site);
  await writeJson(file, { ...state, processes: {} } satisfies LocalState);
  return { known: true, processes };
}

/** Stops the given processes, each before its dependencies. */
export async function stopInOrder(
  records: LocalState['processes'],
  options: Pick<DownOptions, 'progress' | 'graceMs'>,
): Promise<Partial<Record<ProcessName, StopOutcome>>> {
  const outcomes: Partial<Record<ProcessName, StopOutcome>> = {};
  for (const group of STOP_ORDER) {
    await Promise.all(
      group.map(async (name) => {
        const record = records[name];
        if (record === undefined) return;
        const started = Date.now();
        const outcome = await stopProcess(record, options.graceMs ?? 10_000);
        outcomes[name] = outcome;
        const elapsedSeconds = Math.round((Date.now() - started) / 100) / 10;
        const messages = {
          stopped: 'stopped',
          killed: 'killed: it did not exit in time',
          'was-not-running': 'was not running',
        };
        options.progress({ kind: 'done', subject: name, message: messages[outcome], elapsedSeconds });
      }),
    );
  }
  return outcomes;
}
