/**
 * The system under test: a control plane, Temporal, bridges and workers as separate processes. Every connection of a
 * bridge or worker goes through a proxy. Processes that exit are restarted.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { clusterId } from '../../api/core/cluster-id.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeClient } from '../../kube/client.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { loadKubeConfig } from '../../kube/config.js';
import { childSpec } from '../../local/processes/children.js';
import { down, up } from '../../local/index.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { dataPaths } from '../../local/data/paths.js';
import { isPortFree } from '../../local/network/ports.js';
import type { ProcessSpec } from '../../local/processes/processes.js';
import { readState, writeJson, writePrivateFileAtomically } from '../../local/data/state.js';
import type { PortName, LocalState } from '../../local/data/state.js';
import { checkTemporal } from '../../local/temporal-server.js';
import { compressingConverter } from '../../runtime/compression.js';
import type { BoundaryInterceptor, TargetProcess } from './boundaries.js';
import { startKubeProxy } from './kube-proxy.js';
import type { KubeProxy, Upstream } from './kube-proxy.js';
import { recordServer } from '../support/leftovers.js';
import { fillDisk } from './disk.js';
import { superviseProcess } from './supervised.js';
import type { SupervisedProcess } from './supervised.js';
import { startTemporalProxy } from './temporal-proxy.js';
import type { TemporalProxy } from './temporal-proxy.js';

/** A bridge or worker and its proxies. */
export interface ProxiedComponent {
  name: string;
  role: 'bridge' | 'worker';
  process: SupervisedProcess;
  kube: KubeProxy;
  temporal: TemporalProxy;
}

export interface SystemUnderTest {
  /** An administrator client that bypasses the proxies. */
  kube: KubeClient;
  kubeconfig: string;
  /** A client that bypasses the proxies. */
  temporal: Client;
  temporalAddress: string;
  temporalNamespace: string;
  temporalBinary: string;
  cluster: string;
  /** Data directory. */
  root: string;
  /** The command line of the API server. */
  apiserverCommand: readonly string[];
  instances: ProxiedComponent[];
  /** The processes of a role, or only `source` if it is one of them. */
  processes(role: TargetProcess, source?: string): SupervisedProcess[];
  /** Sets how far the clocks of bridges or workers are ahead, in milliseconds. */
  setClock(role: 'bridge' | 'worker', aheadMs: number): Promise<void>;
  /** Fills the data directory's disk for `ms` milliseconds. */
  fillDisk(ms: number): Promise<void>;
  /** Adds a bridge or worker. With `upstream`, it connects to another cluster. */
  add(
    role: 'bridge' | 'worker',
    env?: Record<string, string>,
    upstream?: Upstream,
  ): Promise<ProxiedComponent>;
  remove(instance: ProxiedComponent): Promise<void>;
  close(): Promise<void>;
}

export interface SystemUnderTestOptions {
  dataDir: string;
  intercept: BoundaryInterceptor;
  random: () => number;
  log: (line: string) => void;
  /** The initial number of bridges and of workers. */
  replicas: number;
}

/** Shorter intervals than the defaults, so that the bridge repairs the effects of a fault during the session. */
const BRIDGE_ENV = {
  DROVER_SILENCE: '15s',
  DROVER_RESYNC: '20s',
  DROVER_ORPHAN_INTERVAL: '15s',
  DROVER_ORPHAN_CONFIRM: '5s',
};

export async function startSystemUnderTest(options: SystemUnderTestOptions): Promise<SystemUnderTest> {
  const { dataDir, intercept, random, log } = options;
  const paths = dataPaths(dataDir);
  const { endpoints, kubeconfig } = await up({
    dataDir,
    crdDir: 'deploy/crds',
    progress: (event) => {
      if (event.kind === 'notice') log(event.message);
    },
  });
  const state = await readState(paths.state);
  if (state === undefined) throw new Error(`${paths.state} does not exist after "up"`);
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const cluster = clusterId(await readClusterUid(kube));
  const connection = await Connection.connect({ address: endpoints.temporal });
  const temporal = new Client({
    connection,
    namespace: endpoints.temporalNamespace,
    dataConverter: compressingConverter(),
  });

  const servers = {
    etcd: serverProcess('etcd', state, async () => !(await isPortFree(state.ports.etcd ?? 0))),
    apiserver: serverProcess('apiserver', state, async () => {
      await kube.text({ method: 'GET', path: '/readyz', timeoutMs: 2000 }, 1000);
      return true;
    }),
    temporal: serverProcess(
      'temporal',
      state,
      async () => (await checkTemporal(endpoints.temporal, endpoints.temporalNamespace)) === undefined,
    ),
  };
  /** Keeps the state file current, so that `down` stops the restarted processes. */
  let saving: Promise<void> = Promise.resolve();
  const supervised = Object.fromEntries(
    (['etcd', 'apiserver', 'temporal'] as const).map((name) => [
      name,
      superviseProcess(servers[name], {
        log,
        running: state.processes[name],
        started: (record) => {
          state.processes[name] = record;
          // The write fails while the disk is full, which is harmless because `close` writes the file again.
          saving = saving.then(() => writeJson(paths.state, state)).catch(() => undefined);
        },
      }),
    ]),
  ) as Record<'etcd' | 'apiserver' | 'temporal', SupervisedProcess>;

  const upstreams = {
    bridge: await readUpstream(join(paths.pki, 'bridge.kubeconfig')),
    worker: await readUpstream(join(paths.pki, 'worker.kubeconfig')),
  };
  const instances: ProxiedComponent[] = [];
  const clockFile = (role: 'bridge' | 'worker'): string => join(paths.root, `clock-${role}`);
  const counts = { bridge: 0, worker: 0 };

  async function add(
    role: 'bridge' | 'worker',
    env: Record<string, string> = {},
    upstream: Upstream = upstreams[role],
  ): Promise<ProxiedComponent> {
    counts[role] += 1;
    const name = `${role}-${counts[role]}`;
    const [kubeProxy, temporalProxy, ports] = await Promise.all([
      startKubeProxy({ role, source: name, upstream, intercept, random }),
      startTemporalProxy({ role, source: name, upstream: endpoints.temporal, intercept, random }),
      portsFor(role, counts[role], state as LocalState),
    ]);
    const file = join(paths.data, `${name}.kubeconfig`);
    await writePrivateFileAtomically(file, plainKubeconfig(kubeProxy.url));
    const spec = childSpec(
      role,
      {
        command: process.execPath,
        args: [role === 'bridge' ? 'dist/programs/crd-bridge.js' : 'dist/programs/worker.js'],
        env: {
          ...(role === 'bridge' && BRIDGE_ENV),
          DROVER_SHUTDOWN_GRACE_SECONDS: '5',
          NODE_OPTIONS: `--import=${new URL('./clock.js', import.meta.url).href}`,
          DROVER_FAULTS_CLOCK: clockFile(role),
          ...env,
        },
      },
      {
        kubeconfig: file,
        temporal: temporalProxy.address,
        namespace: endpoints.temporalNamespace,
        embedded: true,
        // The webhook has a single address, which the first bridge serves.
        webhook: counts[role] === 1,
        paths,
        ports,
      },
    );
    const instance: ProxiedComponent = {
      name,
      role,
      kube: kubeProxy,
      temporal: temporalProxy,
      process: superviseProcess(
        { ...spec, log: join(paths.logs, `${name}.log`) },
        {
          log,
          label: name,
          // The write fails while the disk is full.
          started: (record) =>
            void recordServer(join(paths.root, 'instances', name), role, record).catch(() => undefined),
        },
      ),
    };
    instances.push(instance);
    await awaitFirstStart(instance);
    return instance;
  }

  async function remove(instance: ProxiedComponent): Promise<void> {
    instances.splice(instances.indexOf(instance), 1);
    await instance.process.stop();
    await Promise.all([instance.kube.close(), instance.temporal.close()]);
  }

  const system: SystemUnderTest = {
    kube,
    kubeconfig,
    temporal,
    temporalAddress: endpoints.temporal,
    temporalNamespace: endpoints.temporalNamespace,
    temporalBinary: state.processes.temporal?.command[0] ?? 'temporal',
    cluster,
    root: paths.root,
    apiserverCommand: state.processes.apiserver?.command ?? [],
    instances,
    processes(role, source) {
      if (role !== 'bridge' && role !== 'worker') return [supervised[role]];
      const own = instances.filter((instance) => instance.role === role);
      const named = own.filter(({ name }) => name === source);
      return (named.length > 0 ? named : own).map((instance) => instance.process);
    },
    setClock: (role, aheadMs) =>
      writePrivateFileAtomically(clockFile(role), String(aheadMs)).catch(() => undefined),
    fillDisk: (ms) => fillDisk(paths.root, ms),
    add,
    remove,
    async close() {
      await Promise.all(instances.map(({ process: child }) => child.stop()));
      for (const server of Object.values(supervised)) server.detach();
      await Promise.all(instances.flatMap((instance) => [instance.kube.close(), instance.temporal.close()]));
      await connection.close();
      await saving;
      await writeJson(paths.state, state);
      await down({ dataDir, progress: () => undefined });
    },
  };
  try {
    for (let count = 0; count < options.replicas; count += 1) {
      await Promise.all([add('bridge'), add('worker')]);
    }
  } catch (error) {
    await system.close();
    throw error;
  }
  return system;
}

/** Waits for the first start with a timeout. A process that never starts is a setup error, not an injected fault. */
async function awaitFirstStart({ name, process: child }: ProxiedComponent): Promise<void> {
  const timeout = new AbortController();
  await Promise.race([
    child.whenReady(),
    sleep(FIRST_START_MS, undefined, { signal: timeout.signal }).then(() => {
      throw new Error(`${name} is not ready after ${FIRST_START_MS / 1000} s`);
    }),
  ]);
  timeout.abort();
}

const FIRST_START_MS = 120_000;

/** Builds the spec that restarts a server with its original command line. */
function serverProcess(
  name: 'etcd' | 'apiserver' | 'temporal',
  state: LocalState,
  ready: () => Promise<boolean>,
): ProcessSpec {
  const record = state.processes[name];
  const [command, ...args] = record?.command ?? [];
  if (record === undefined || command === undefined) throw new Error(`${name} is not running`);
  return {
    name,
    command,
    args,
    env: { KUBECONFIG: undefined, ...(name === 'temporal' && { GOGC: '800' }) },
    log: record.log,
    ready,
    readyTimeoutMs: 120_000,
  };
}

async function readUpstream(file: string): Promise<Upstream> {
  return parseKubeconfig(await readFile(file, 'utf8'));
}

/** The proxy presents the client certificate, so its own clients need no credentials. */
const plainKubeconfig = (server: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'proxy',
    contexts: [{ name: 'proxy', context: { cluster: 'proxy', user: 'proxy' } }],
    clusters: [{ name: 'proxy', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'proxy', user: {} }],
  });

async function portsFor(
  role: 'bridge' | 'worker',
  count: number,
  state: LocalState,
): Promise<Record<PortName, number>> {
  const ports = { ...state.ports } as Record<PortName, number>;
  if (count === 1) return ports;
  let candidate = 19_000 + count * 10 + (role === 'bridge' ? 0 : 5);
  for (const kind of ['Metrics', 'Health'] as const) {
    while (!(await isPortFree(candidate))) candidate += 37;
    ports[`${role}${kind}`] = candidate;
    candidate += 1;
  }
  return ports;
}

/** Waits until all processes are ready. */
export async function whenAllReady(system: SystemUnderTest): Promise<void> {
  for (const role of ['etcd', 'apiserver', 'temporal', 'bridge', 'worker'] as const) {
    await Promise.all(system.processes(role).map((child) => child.whenReady()));
  }
  await sleep(0);
}
