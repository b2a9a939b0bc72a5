import { join } from 'node:path';
import type { KubeClient } from '../../kube/client.js';
import { packageRoot } from '../../runtime/package-root.js';
import { respondsOk } from '../network/responds-ok.js';
import { applyMissingCrds, applyObject, readObjects } from '../apply.js';
import type { DataPaths } from '../data/paths.js';
import type { ProcessSpec } from '../processes/processes.js';
import { awaitAllOrThrow, type LocalProgress } from '../progress.js';
import type { ProcessRunner } from '../processes/runner.js';
import { writePrivateFileAtomically } from '../data/state.js';
import type { SimAgentsConfig, SimHubConfig } from './config.js';
import { buildSimHubObjects, s3ProfileNameOf } from './hub-objects.js';
import { SIM_CLUSTERS } from './records.js';
import {
  prepareSimCluster,
  simulatorScriptPath,
  startSimCluster,
  type SimClusterStartOptions,
} from './cluster.js';

/** Overrides for the placement test environment. */
export interface PlacementSimOptions {
  /** Initial simulator settings of every cluster's agents. */
  knobs?: SimAgentsConfig['knobs'];
  /**
   * Interval between renewals of a cluster's Lease (default 10 s). A cluster is unavailable after five missed renewals.
   */
  leaseMs?: number;
}

const LEASE_MS = 10_000;

/**
 * Starts two managed clusters next to a hub, each with a control plane, an S3 store and simulated agents, and creates
 * the objects they need on the hub. Processes that are already running are left alone.
 *
 * @returns the processes that were started on the two clusters, such as `east: etcd`
 */
export async function startSimClusters(options: {
  admin: KubeClient;
  runner: ProcessRunner;
  paths: DataPaths;
  programs: SimClusterStartOptions['programs'];
  ocmHubPort: number;
  progress: LocalProgress;
  signal: AbortSignal | undefined;
  placement: PlacementSimOptions;
  /** Resolves when the hub's API server is ready. */
  hubReady: Promise<unknown>;
}): Promise<string[]> {
  const { admin, runner, paths, programs, progress, signal, placement } = options;
  const { ephemeral } = runner.state.mode;
  const { leaseMs = LEASE_MS, knobs = {} } = placement;
  // The hub's ports are allocated but may not be bound yet, because most of its processes start last.
  const layout = { hub: paths, ephemeral, progress, signal };
  const reserved = Object.values(runner.state.ports);
  const east = await prepareSimCluster('east', { ...layout, reserved });
  const west = await prepareSimCluster('west', {
    ...layout,
    reserved: [...reserved, ...Object.values(east.ports)],
  });
  const sites = [east, west];
  const stores = Object.fromEntries(sites.map(({ name, store }) => [s3ProfileNameOf(name), store]));
  const shared = join(paths.clusters, 'shared');
  const common = { programs, ephemeral, hubKubeconfig: paths.kubeconfig, stores, knobs, leaseMs, shared };
  await awaitAllOrThrow([
    startSimCluster(east, { ...common, peer: west }),
    startSimCluster(west, { ...common, peer: east }),
    options.hubReady.then(async () => {
      await applyHubObjects(admin, stores);
      await runner.ensure(await hubSpec(paths, options.ocmHubPort, leaseMs));
    }),
  ]);
  return sites.flatMap((site) => site.runner.started.map((name) => `${site.name}: ${name}`));
}

async function applyHubObjects(
  admin: KubeClient,
  stores: Parameters<typeof buildSimHubObjects>[1],
): Promise<void> {
  const root = join(packageRoot(), 'local', 'placement', 'crds', 'hub');
  const ramen = join(packageRoot(), 'deploy', 'crds', 'placement');
  await applyMissingCrds(admin, [...(await readObjects(root)), ...(await readObjects(ramen))]);
  for (const object of buildSimHubObjects(SIM_CLUSTERS, stores)) await applyObject(admin, object);
}

async function hubSpec(paths: DataPaths, port: number, leaseMs: number): Promise<ProcessSpec> {
  const file = join(paths.data, 'ocm-hub.json');
  const config: SimHubConfig = { hub: paths.kubeconfig, port, leaseMs: leaseMs * 5 };
  await writePrivateFileAtomically(file, JSON.stringify(config, null, 2));
  return {
    name: 'ocmHub',
    command: process.execPath,
    args: ['--max-old-space-size=96', simulatorScriptPath(), 'hub', file],
    env: { KUBECONFIG: undefined, MALLOC_ARENA_MAX: '2' },
    log: join(paths.logs, 'ocm-hub.log'),
    ready: () => respondsOk(`http://127.0.0.1:${port}/healthz`),
    readyTimeoutMs: 30_000,
  };
}
