import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import { respondsOk } from '../network/responds-ok.js';
import { applyCrds, applyObject, readObjects } from '../apply.js';
import { prepareControlPlane, type ControlPlane } from '../control-plane/control-plane.js';
import type { ControlPlaneOptions } from '../control-plane/options.js';
import { dataPaths, type DataPaths } from '../data/paths.js';
import { choosePorts } from '../network/ports.js';
import type { ProcessSpec } from '../processes/processes.js';
import { awaitAllOrThrow, type LocalProgress } from '../progress.js';
import { ProcessRunner } from '../processes/runner.js';
import {
  isRecordedProcessAlive,
  readState,
  writeJson,
  writePrivateFileAtomically,
  type LocalState,
} from '../data/state.js';
import { buildSimClasses } from './classes.js';
import type { SimAgentsConfig } from './config.js';
import { SIM_KINDS } from './kinds.js';
import { simClusterDir } from './records.js';
import { sendSimS3Request, type SimS3Profile } from './s3.js';

const PORTS = ['etcd', 'etcdPeer', 'apiserver', 's3', 'agents'] as const;
type ClusterPort = (typeof PORTS)[number];
const BUCKET = 'ramen';

/** A managed cluster whose ports are allocated, but which has not been started. */
export interface SimCluster {
  name: string;
  paths: DataPaths;
  ports: Record<ClusterPort, number>;
  store: SimS3Profile;
  runner: ProcessRunner;
}

/** Allocates ports and credentials, or reuses the previous ones. */
export async function prepareSimCluster(
  name: string,
  options: {
    hub: DataPaths;
    reserved: readonly number[];
    ephemeral: boolean;
    progress: LocalProgress;
    signal: AbortSignal | undefined;
  },
): Promise<SimCluster> {
  const paths = dataPaths(simClusterDir(options.hub, name));
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const mode = { ephemeral: options.ephemeral, cluster: 'embedded', temporal: 'none' };
  const before: LocalState = (await readState(paths.state)) ?? { version: 1, mode, ports: {}, processes: {} };
  const alive = new Set<string>();
  for (const [process, record] of Object.entries(before.processes))
    if (await isRecordedProcessAlive(record)) alive.add(process);
  const ports = await choosePorts<ClusterPort>({
    names: PORTS,
    remembered: before.ports,
    reserved: options.reserved,
    keep: (port) => alive.has(port === 'etcdPeer' ? 'etcd' : port),
  });
  const state: LocalState = { ...before, mode, ports };
  const progress: LocalProgress = (event) =>
    options.progress({ ...event, subject: `${name}: ${event.subject}` });
  const runner = new ProcessRunner({ state, paths, progress, signal: options.signal });
  await runner.save();
  return { name, paths, ports, store: await loadStoreProfile(name, paths, ports.s3), runner };
}

/** Returns the connection details of a cluster's store. The credentials are generated once. */
async function loadStoreProfile(name: string, paths: DataPaths, port: number): Promise<SimS3Profile> {
  const file = join(paths.data, 'store-keys.json');
  if (!existsSync(file)) {
    const accessKey = `DROVER${name.toUpperCase()}${randomBytes(6).toString('hex').toUpperCase()}`;
    await writeJson(file, { accessKey, secretKey: randomBytes(20).toString('hex') });
  }
  const keys = JSON.parse(await readFile(file, 'utf8')) as Pick<SimS3Profile, 'accessKey' | 'secretKey'>;
  return { endpoint: `http://127.0.0.1:${port}`, bucket: BUCKET, region: 'us-east-1', ...keys };
}

export interface SimClusterStartOptions {
  programs: ControlPlaneOptions['programs'] & { rclone: { path: string } };
  ephemeral: boolean;
  hubKubeconfig: string;
  peer: SimCluster;
  stores: Record<string, SimS3Profile>;
  knobs: SimAgentsConfig['knobs'];
  leaseMs: number;
  /** Directory of the volumes that both clusters share. */
  shared: string;
}

/**
 * Starts the processes of a managed cluster that are not running: its control plane (without controllers), its S3 store
 * and its agents.
 */
export async function startSimCluster(site: SimCluster, start: SimClusterStartOptions): Promise<void> {
  const { paths, ports, runner } = site;
  const plane = await prepareControlPlane({
    paths,
    ports,
    programs: start.programs,
    ephemeral: start.ephemeral,
  });
  await awaitAllOrThrow([
    runner.ensure(await storeSpec(site, start.programs.rclone.path)),
    startPlane(plane, site),
  ]);
  await runner.ensure(await agentsSpec(site, start));
  await runner.save();
}

async function startPlane(plane: ControlPlane, { name, runner }: SimCluster): Promise<void> {
  await runner.ensure(plane.specs.etcd);
  const known = runner.started.length;
  await runner.ensure(plane.specs.apiserver);
  // The namespace is created last, so a running API server that has it is fully set up.
  const velero = { ...SIM_KINDS.namespace, name: 'velero' };
  if (runner.started.length === known && (await plane.admin.get(velero)) !== undefined) return;
  for (const folder of ['local/placement/crds/managed', 'deploy/crds/placement/managed'])
    await applyCrds(plane.admin, await readObjects(join(packageRoot(), folder)));
  await Promise.all(buildSimClasses(name).map((object) => applyObject(plane.admin, object)));
  await applyObject(plane.admin, { ...SIM_KINDS.namespace, metadata: { name: velero.name } });
}

/**
 * An S3 store in which each bucket is a directory. The credentials are passed in the environment, where other users of
 * the machine cannot read them.
 */
async function storeSpec({ paths, ports, store }: SimCluster, rclone: string): Promise<ProcessSpec> {
  const root = join(paths.data, 's3');
  await mkdir(join(root, BUCKET), { recursive: true });
  return {
    name: 's3',
    command: rclone,
    args: [
      ...[
        'serve',
        's3',
        root,
        '--addr',
        `127.0.0.1:${ports.s3}`,
        '--config',
        join(paths.data, 'rclone.conf'),
      ],
      // Files added directly to the directory are picked up quickly, and empty directories are kept. Never use a cache
      // time of `0`: the cache is swept at twice that interval, which would use half a CPU for as long as the store
      // runs.
      ...['--dir-cache-time', '200ms', '--poll-interval', '0', '--no-cleanup'],
    ],
    env: { RCLONE_AUTH_KEY: `"${store.accessKey},${store.secretKey}"`, RCLONE_CONFIG: undefined },
    log: join(paths.logs, 's3.log'),
    ready: async () =>
      (await sendSimS3Request(store, { method: 'GET', query: { 'list-type': '2' } }, 2000)).status === 200,
    readyTimeoutMs: 30_000,
  };
}

async function agentsSpec(site: SimCluster, start: SimClusterStartOptions): Promise<ProcessSpec> {
  const { name, paths, ports } = site;
  const file = join(paths.data, 'agents.json');
  const config: SimAgentsConfig = {
    cluster: name,
    hub: start.hubKubeconfig,
    own: paths.kubeconfig,
    port: ports.agents,
    peer: `http://127.0.0.1:${start.peer.ports.agents}`,
    volumes: join(paths.data, 'volumes'),
    shared: start.shared,
    stores: start.stores,
    knobs: start.knobs,
    leaseMs: start.leaseMs,
  };
  await writePrivateFileAtomically(file, JSON.stringify(config, null, 2));
  return {
    name: 'agents',
    command: process.execPath,
    args: ['--max-old-space-size=192', simulatorScriptPath(), 'agents', file],
    env: { KUBECONFIG: undefined, MALLOC_ARENA_MAX: '2' },
    log: join(paths.logs, 'agents.log'),
    ready: () => respondsOk(`http://127.0.0.1:${ports.agents}/healthz`),
    readyTimeoutMs: 30_000,
  };
}

/** Path of the script that runs all simulated agents. */
export const simulatorScriptPath = (): string => join(packageRoot(), 'dist', 'programs', 'placement.js');
