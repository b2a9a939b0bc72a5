import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import { answersOk } from '../answers-ok.js';
import { applyDefinitions, readObjects } from '../apply.js';
import { layOutControlPlane, type ControlPlane } from '../control-plane.js';
import type { ControlPlaneOptions } from '../control-plane-options.js';
import { dataPaths, type DataPaths } from '../paths.js';
import { choosePorts } from '../ports.js';
import type { ProcessSpec } from '../processes.js';
import { allOf, type Progress } from '../progress.js';
import { Runner } from '../runner.js';
import { isAlive, readState, writeJson, writeWhole, type State } from '../state.js';
import type { AgentsConfig } from './config.js';
import { siteDir } from './records.js';
import { askStore, type StoreProfile } from './s3.js';

const PORTS = ['etcd', 'etcdPeer', 'apiserver', 's3', 'agents'] as const;
type SitePort = (typeof PORTS)[number];
const BUCKET = 'ramen';

/** A managed cluster whose ports are allocated, but which has not been started. */
export interface Site {
  name: string;
  paths: DataPaths;
  ports: Record<SitePort, number>;
  store: StoreProfile;
  runner: Runner;
}

/** Allocates ports and credentials, or reuses the previous ones. */
export async function layOutSite(
  name: string,
  options: {
    hub: DataPaths;
    reserved: readonly number[];
    ephemeral: boolean;
    progress: Progress;
    signal: AbortSignal | undefined;
  },
): Promise<Site> {
  const paths = dataPaths(siteDir(options.hub, name));
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const mode = { ephemeral: options.ephemeral, cluster: 'embedded', temporal: 'none' };
  const before: State = (await readState(paths.state)) ?? { version: 1, mode, ports: {}, processes: {} };
  const alive = new Set<string>();
  for (const [process, record] of Object.entries(before.processes))
    if (await isAlive(record)) alive.add(process);
  const ports = await choosePorts<SitePort>({
    names: PORTS,
    remembered: before.ports,
    reserved: options.reserved,
    keep: (port) => alive.has(port === 'etcdPeer' ? 'etcd' : port),
  });
  const state: State = { ...before, mode, ports };
  const progress: Progress = (event) => options.progress({ ...event, subject: `${name}: ${event.subject}` });
  const runner = new Runner({ state, paths, progress, signal: options.signal });
  await runner.save();
  return { name, paths, ports, store: await storeOf(name, paths, ports.s3), runner };
}

/** Returns the connection details of a cluster's store. The credentials are generated once. */
async function storeOf(name: string, paths: DataPaths, port: number): Promise<StoreProfile> {
  const file = join(paths.data, 'store-keys.json');
  if (!existsSync(file)) {
    const accessKey = `DROVER${name.toUpperCase()}${randomBytes(6).toString('hex').toUpperCase()}`;
    await writeJson(file, { accessKey, secretKey: randomBytes(20).toString('hex') });
  }
  const keys = JSON.parse(await readFile(file, 'utf8')) as Pick<StoreProfile, 'accessKey' | 'secretKey'>;
  return { endpoint: `http://127.0.0.1:${port}`, bucket: BUCKET, region: 'us-east-1', ...keys };
}

export interface SiteStart {
  programs: ControlPlaneOptions['programs'] & { rclone: { path: string } };
  ephemeral: boolean;
  hubKubeconfig: string;
  peer: Site;
  stores: Record<string, StoreProfile>;
  knobs: AgentsConfig['knobs'];
  leaseMs: number;
  /** Directory of the volumes that both clusters share. */
  shared: string;
}

/**
 * Starts the processes of a managed cluster that are not running: its control plane (without controllers), its S3 store
 * and its agents.
 */
export async function startSite(site: Site, start: SiteStart): Promise<void> {
  const { paths, ports, runner } = site;
  const plane = await layOutControlPlane({
    paths,
    ports,
    programs: start.programs,
    ephemeral: start.ephemeral,
  });
  await allOf([runner.ensure(await storeSpec(site, start.programs.rclone.path)), startPlane(plane, runner)]);
  await runner.ensure(await agentsSpec(site, start));
  await runner.save();
}

async function startPlane(plane: ControlPlane, runner: Runner): Promise<void> {
  await runner.ensure(plane.specs.etcd);
  const known = runner.started.length;
  await runner.ensure(plane.specs.apiserver);
  if (runner.started.length === known) return;
  for (const folder of ['local/placement/crds/managed', 'deploy/crds/placement/managed'])
    await applyDefinitions(plane.admin, await readObjects(join(packageRoot(), folder)));
}

/**
 * An S3 store in which each bucket is a directory. The credentials are passed in the environment, where other users of
 * the machine cannot read them.
 */
async function storeSpec({ paths, ports, store }: Site, rclone: string): Promise<ProcessSpec> {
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
      (await askStore(store, { method: 'GET', query: { 'list-type': '2' } }, 2000)).status === 200,
    readyTimeoutMs: 30_000,
  };
}

async function agentsSpec(site: Site, start: SiteStart): Promise<ProcessSpec> {
  const { name, paths, ports } = site;
  const file = join(paths.data, 'agents.json');
  const config: AgentsConfig = {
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
  await writeWhole(file, JSON.stringify(config, null, 2));
  return {
    name: 'agents',
    command: process.execPath,
    args: ['--max-old-space-size=192', simulator(), 'agents', file],
    env: { KUBECONFIG: undefined, MALLOC_ARENA_MAX: '2' },
    log: join(paths.logs, 'agents.log'),
    ready: () => answersOk(`http://127.0.0.1:${ports.agents}/healthz`),
    readyTimeoutMs: 30_000,
  };
}

/** Path of the script that runs all simulated agents. */
export const simulator = (): string => join(packageRoot(), 'dist', 'programs', 'placement.js');
