/** The two workload clusters of `drover up --sites`. Each is a control plane with a fake node, and without Drover. */
import { mkdir, readFile } from 'node:fs/promises';
import type { KubeClient } from '../../kube/client.js';
import { applyObject } from '../apply.js';
import { prepareControlPlane } from '../control-plane/control-plane.js';
import type { ControlPlaneOptions } from '../control-plane/options.js';
import { startWorkloadPlane } from '../control-plane/start.js';
import { dataPaths, type DataPaths } from '../data/paths.js';
import { isRecordedProcessAlive, readState, type LocalState } from '../data/state.js';
import { addContexts } from '../kubeconfig.js';
import { choosePorts } from '../network/ports.js';
import { writeOwnKubeconfig } from '../own-kubeconfig.js';
import { simClusterDir } from '../placement/records.js';
import { ProcessRunner } from '../processes/runner.js';
import { awaitAllOrThrow, type LocalProgress } from '../progress.js';
import { SITE_NAMES } from './names.js';

interface SitesOptions {
  /** The environment that the sites belong to. */
  paths: DataPaths;
  state: LocalState;
  programs: ControlPlaneOptions['programs'];
  progress: LocalProgress;
  signal: AbortSignal | undefined;
}

const PORTS = ['etcd', 'etcdPeer', 'apiserver'] as const;
const STORAGE_CLASS = 'standard';
/** No provisioner runs, so claims bind to these. Each start fills the pool up again. */
const FREE_VOLUMES = 32;

const CONTROLLERS = [
  'horizontal-pod-autoscaler-controller',
  'persistentvolume-binder-controller',
  'persistentvolume-protection-controller',
];

/**
 * Starts what is not running, and adds a context for each site to the environment's kubeconfig.
 *
 * @returns the processes that were started, such as `site-a: etcd`
 */
export async function startSites(options: SitesOptions): Promise<string[]> {
  const { paths, state, programs, signal } = options;
  const reserved = Object.values(state.ports);
  const sites = [];
  for (const name of SITE_NAMES) {
    const { runner, ...layout } = await prepareSite(name, reserved, options);
    reserved.push(...Object.values(layout.ports));
    const plane = await prepareControlPlane({
      ...layout,
      programs,
      ephemeral: state.mode.ephemeral,
      moreControllers: CONTROLLERS,
    });
    sites.push({ name, runner, plane, kubeconfig: await readFile(layout.paths.kubeconfig, 'utf8') });
  }
  await writeOwnKubeconfig(paths, addContexts(await readFile(paths.kubeconfig, 'utf8'), sites));
  await awaitAllOrThrow(
    sites.map(({ plane, runner }) =>
      startWorkloadPlane(plane, runner, { signal, prepare: () => [fillVolumePool(plane.admin)] }),
    ),
  );
  return sites.flatMap(({ name, runner }) => runner.started.map((process) => `${name}: ${process}`));
}

async function prepareSite(
  name: string,
  reserved: readonly number[],
  {
    paths: environment,
    state: {
      mode: { ephemeral },
    },
    progress,
    signal,
  }: SitesOptions,
): Promise<Pick<ControlPlaneOptions, 'paths' | 'ports'> & { runner: ProcessRunner }> {
  const paths = dataPaths(simClusterDir(environment, name));
  await mkdir(paths.data, { recursive: true, mode: 0o700 });
  const { ports: remembered = {}, processes = {} } = (await readState(paths.state)) ?? {};
  const [hasEtcd, hasApiServer] = await Promise.all(
    [processes.etcd, processes.apiserver].map(isRecordedProcessAlive),
  );
  const keep = (port: string): boolean => (port === 'apiserver' ? hasApiServer : hasEtcd) === true;
  const ports = await choosePorts({ names: PORTS, remembered, reserved, keep });
  const runner = new ProcessRunner({
    state: { version: 1, mode: { ephemeral, cluster: 'embedded', temporal: 'none' }, ports, processes },
    paths,
    progress: (event) => progress({ ...event, subject: `${name}: ${event.subject}` }),
    signal,
  });
  await runner.save();
  return { paths, ports, runner };
}

async function fillVolumePool(admin: KubeClient): Promise<void> {
  await applyObject(admin, {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: STORAGE_CLASS, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: 'kubernetes.io/no-provisioner',
  });
  const type = { apiVersion: 'v1', kind: 'PersistentVolume' };
  const { items } = await admin.list<{ spec: { claimRef?: object } }>(type);
  const missing = FREE_VOLUMES - items.filter(({ spec }) => spec.claimRef === undefined).length;
  const spec = {
    storageClassName: STORAGE_CLASS,
    capacity: { storage: '1Ti' },
    accessModes: ['ReadWriteOnce', 'ReadOnlyMany', 'ReadWriteMany'],
    // No container runs, so nothing is ever written there.
    hostPath: { path: '/unused' },
  };
  await Promise.all(
    Array.from({ length: Math.max(0, missing) }, () =>
      admin.create({ ...type, metadata: { name: '', generateName: 'volume-' }, spec }),
    ),
  );
}
