import { fetch } from 'undici';
import { readEndpoints, type Endpoints } from './endpoints.js';
import { inspectInstalled, type InstalledStatus } from './installed.js';
import { dataPaths } from './data/paths.js';
import {
  isRecordedProcessAlive,
  processNames,
  readState,
  type LocalMode,
  type ProcessName,
  type LocalState,
} from './data/state.js';
import { checkTemporal } from './temporal-server.js';
import { pingKubernetes } from './network/ping.js';
import { listClusterFolders } from './placement/records.js';
import { isPortFree } from './network/ports.js';

/** One process of a data dir. */
export interface ProcessStatus {
  /** Prefixed with the cluster name for additional clusters, such as `east: etcd`. */
  name: ProcessName | `${string}: ${ProcessName}`;
  state: 'running' | 'died';
  pid: number;
  startedAt: string;
  log: string;
}

/** The health of one service. `problem` is undefined if it responds. */
export interface ServiceStatus {
  name: 'kubernetes' | 'temporal' | 'temporalUi' | 'bridge' | 'worker' | 'server' | 'console';
  address: string;
  problem?: string;
}

/** The state of one data dir. */
export interface StatusResult {
  dataDir: string;
  /** `down`: nothing is running. `up`: everything is running and healthy. `degraded`: anything else. */
  summary: 'up' | 'degraded' | 'down';
  mode: LocalMode | undefined;
  endpoints: Endpoints | undefined;
  kubeconfig: string;
  processes: ProcessStatus[];
  services: ServiceStatus[];
  /** The status of the CRDs and webhooks. Empty while the cluster does not respond. */
  installed: InstalledStatus[];
}

/**
 * Reports the status of a data directory: which processes are running, whether their services respond, and whether the
 * CRDs and webhooks are still installed.
 *
 * @param options.crdDir - the CRDs that `up` installs; if absent, they are not checked
 */
export async function status(options: { dataDir: string; crdDir?: string }): Promise<StatusResult> {
  const paths = dataPaths(options.dataDir);
  const state = await readState(paths.state);
  const endpoints = await readEndpoints(paths.endpoints);
  const processes = await listProcesses(state);
  for (const cluster of await listClusterFolders(paths))
    processes.push(...(await listProcesses(await readState(cluster.paths.state), cluster.name)));
  const running = processes.some((p) => p.state === 'running');
  const services =
    endpoints === undefined ? [] : await Promise.all(serviceChecks(endpoints, state, paths.kubeconfig));
  const isKubernetesUp = services.some((s) => s.name === 'kubernetes' && s.problem === undefined);
  const installed =
    isKubernetesUp && options.crdDir !== undefined
      ? await inspectInstalled({
          kubeconfigFile: paths.kubeconfig,
          own: state?.mode.cluster === 'embedded',
          crdDir: options.crdDir,
          webhooks: await isListening(state?.ports.bridgeWebhook),
        })
      : [];
  const isHealthy =
    endpoints !== undefined &&
    processes.every((p) => p.state === 'running') &&
    [...services, ...installed].every(({ problem }) => problem === undefined);
  return {
    dataDir: paths.root,
    summary: isHealthy ? 'up' : running || endpoints !== undefined ? 'degraded' : 'down',
    mode: state?.mode,
    endpoints,
    kubeconfig: paths.kubeconfig,
    processes,
    services,
    installed,
  };
}

async function listProcesses(state: LocalState | undefined, cluster?: string): Promise<ProcessStatus[]> {
  const processes: ProcessStatus[] = [];
  for (const processName of processNames) {
    const record = state?.processes[processName];
    if (record === undefined) continue;
    const { pid, startedAt, log } = record;
    const name = cluster === undefined ? processName : (`${cluster}: ${processName}` as const);
    processes.push({
      name,
      state: (await isRecordedProcessAlive(record)) ? 'running' : 'died',
      pid,
      startedAt,
      log,
    });
  }
  return processes;
}

/** A bridge with webhooks disabled does not listen on the webhook port. */
const isListening = async (port: number | undefined): Promise<boolean> =>
  port !== undefined && !(await isPortFree(port));

function serviceChecks(
  endpoints: Endpoints,
  state: LocalState | undefined,
  kubeconfigFile: string,
): Promise<ServiceStatus>[] {
  const check = async (
    name: ServiceStatus['name'],
    address: string,
    problem: Promise<string | undefined>,
  ): Promise<ServiceStatus> => ({ name, address, problem: await problem });
  const { kubernetes, temporal, temporalNamespace, temporalUi, metrics, console: consoleUrl } = endpoints;
  const health = (name: 'bridge' | 'worker' | 'server' | 'console'): string =>
    `http://127.0.0.1:${state?.ports[`${name}Health`]}/readyz`;
  return [
    check('kubernetes', kubernetes, pingKubernetes(kubeconfigFile, state?.mode.cluster === 'embedded')),
    check('temporal', temporal, checkTemporal(temporal, temporalNamespace)),
    ...(temporalUi === null ? [] : [check('temporalUi', temporalUi, probeUrl(temporalUi))]),
    ...(['bridge', 'worker', 'server'] as const)
      .filter((name) => (metrics[name] ?? null) !== null)
      .map((name) => check(name, health(name), probeUrl(health(name)))),
    ...(consoleUrl ? [check('console', consoleUrl, probeUrl(health('console')))] : []),
  ];
}

async function probeUrl(url: string): Promise<string | undefined> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(3000) });
    const body = await response.text();
    return response.status === 200 ? undefined : `returned ${response.status}: ${body.slice(0, 200)}`;
  } catch (error) {
    return causeMessage(error);
  }
}

function causeMessage(error: unknown): string {
  const { cause, message } = error as Error & { cause?: { message?: string } };
  return cause?.message ?? message;
}
