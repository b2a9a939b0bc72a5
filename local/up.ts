import { resolve } from 'node:path';
import { errorMessage } from '../api/core/errors.js';
import { findPrograms } from './binaries.js';
import { lookupPrograms, type ProgramName } from './binaries-lookup.js';
import { childSpec, type ChildContext } from './children.js';
import { startConsole, updateConsoleState } from './console.js';
import { prepareControlPlane, type ControlPlane } from './control-plane.js';
import { createDataDir } from './data-dir.js';
import { readDataVersions, recordDataVersions } from './data-versions.js';
import { ensureServerFiles, serverSpec } from './drover-server.js';
import { buildEndpoints } from './endpoints.js';
import { withCachedEngines } from './engines.js';
import { withLock } from '../runtime/file-lock.js';
import { hubPaths } from './hubs/records.js';
import { chooseHubs, startLocalHubs } from './hubs/environment.js';
import { UpInterrupted, type ChildCommand, type UpOptions, type UpResult } from './options.js';
import { findStartedOperator, startOperator } from './operator.js';
import { stopProcess } from './processes.js';
import { dataPaths, type DataPaths } from './paths.js';
import { hasSimClusters, listSimClusterAddresses } from './placement/records.js';
import { startSimClusters } from './placement/environment.js';
import { choosePorts } from './ports.js';
import { prepareUserCluster } from './prepare-user-cluster.js';
import { awaitAllOrThrow, type LocalProgress } from './progress.js';
import { refuseDataLoss } from './protect-data.js';
import { ProcessRunner } from './runner.js';
import { ensureSealKeyring } from './seal-keyring.js';
import { startControlPlane } from './start-control-plane.js';
import {
  isRecordedProcessAlive,
  portNames,
  processNames,
  readState,
  writeJson,
  type LocalMode,
  type PortName,
  type ProcessName,
  type LocalState,
} from './state.js';
import { checkTemporal, prepareNamespace, temporalSpec } from './temporal-server.js';
import { prepareUndo } from './undo-start.js';
import { openUserCluster, type UserCluster } from './user-cluster.js';

const controlPlanePrograms = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kwok',
] as const satisfies readonly ProgramName[];

/** Another `up` or `down` of the same data dir may be waiting for a first build. */
const lockTimeoutMs = 60 * 60 * 1000;

/** Which process listens on a port. */
const portOwner: Readonly<Record<PortName, ProcessName>> = {
  etcd: 'etcd',
  etcdPeer: 'etcd',
  apiserver: 'apiserver',
  temporal: 'temporal',
  temporalUi: 'temporal',
  temporalHttp: 'temporal',
  temporalMetrics: 'temporal',
  bridgeMetrics: 'bridge',
  bridgeHealth: 'bridge',
  bridgeWebhook: 'bridge',
  workerMetrics: 'worker',
  workerHealth: 'worker',
  oceanbase: 'oceanbase',
  operatorBridge: 'operatorBridge',
  operatorWebhook: 'operatorBridge',
  operatorWorker: 'operatorWorker',
  server: 'server',
  serverPublic: 'server',
  serverMetrics: 'server',
  serverHealth: 'server',
  hubSimulator: 'hubSimulator',
  hubAgent: 'hubAgent',
  hubEvents: 'hubAgent',
  gateway: 'gateway',
  gatewayEvents: 'gateway',
  kafka: 'kafka',
  kafkaController: 'kafka',
  s3: 's3',
  agents: 'agents',
  ocmHub: 'ocmHub',
  console: 'console',
  consoleHealth: 'console',
};

/**
 * Starts Kubernetes, Temporal, the bridge and the worker, and returns when all of them are ready. Running processes are
 * left alone. Processes that have died are restarted with their previous ports and data. If the start fails, the
 * processes that this call added are stopped.
 *
 * @throws Error with a user-facing message: what is missing or did not start, and how to fix it
 * @throws {@link UpInterrupted} if the signal aborts
 */
export async function up(options: UpOptions): Promise<UpResult> {
  const started = Date.now();
  const paths = dataPaths(options.dataDir);
  if (options.kubeconfig !== undefined && options.useCurrentCluster) {
    throw new Error('both a kubeconfig file and the current cluster were specified; use only one');
  }
  if (options.operator !== undefined && (options.kubeconfig !== undefined || options.useCurrentCluster))
    throw new Error('an operator with a simulated database requires the local control plane');
  await createDataDir(paths.root);
  const onWait = (pid: number): void =>
    options.progress({
      kind: 'notice',
      subject: paths.root,
      message: `process ${pid} is working on this data dir; waiting for it`,
    });
  return withLock(paths.lock, { timeoutMs: lockTimeoutMs, onWait }, async () => {
    await refuseDataLoss(paths, options);
    const undo = await prepareUndo(paths, options.progress);
    try {
      const result = await startEnvironment(options, paths);
      return { ...result, elapsedSeconds: Math.round((Date.now() - started) / 100) / 10 };
    } catch (error) {
      if (options.signal?.aborted === true) throw new UpInterrupted(await undo());
      // The cause of the failure matters more than a failed cleanup.
      if (options.keepOnFailure !== true)
        await undo().catch((cause: unknown) => {
          const message = `cannot stop the started processes: ${errorMessage(cause)}; run "drover down"`;
          options.progress({ kind: 'notice', subject: paths.root, message });
        });
      throw error;
    }
  });
}

async function startEnvironment(
  options: UpOptions,
  paths: DataPaths,
): Promise<Omit<UpResult, 'elapsedSeconds'>> {
  const { progress, temporalNamespace: namespace = 'default' } = options;
  const env = options.env ?? process.env;
  const userCluster = await openChosenCluster(options, env);
  const mode = modeOf(options, userCluster);
  const state = await loadState(paths, mode);
  // An ephemeral environment opens no stored data.
  const atLeast = mode.ephemeral ? {} : await readDataVersions(paths);
  const programs = await unlessAborted(
    findPrograms({ names: programsFor(mode), progress, env, atLeast }),
    options.signal,
  );
  if (!mode.ephemeral) await recordDataVersions(paths, programs);
  const placement = options.placement ?? ((await hasSimClusters(paths)) ? {} : undefined);
  if (placement !== undefined && mode.cluster !== 'embedded')
    throw new Error('managed clusters require the local control plane');
  const placementPrograms =
    placement === undefined
      ? undefined
      : await unlessAborted(findPrograms({ names: ['rclone'], progress, env }), options.signal);
  const tools = await lookupPrograms(['kubectl', 'temporal'], env);
  const previousPorts = state.ports;
  state.ports = await choosePortsFor(state);
  const ports = state.ports as Record<PortName, number>;
  await stopClientsOfMovedPorts(state, previousPorts);
  await updateConsoleState(state, options);
  state.hubs = chooseHubs(state, options.hubs);
  const runner = new ProcessRunner({ state, paths, progress, signal: options.signal });
  await runner.save();
  await ensureSealKeyring(paths.sealKeyring);
  if (options.server !== undefined) await ensureServerFiles(paths);

  const cluster: ControlPlane | UserCluster =
    userCluster ?? (await prepareControlPlane({ paths, ports, programs, ephemeral: mode.ephemeral }));
  const temporal = options.temporal ?? `127.0.0.1:${ports.temporal}`;
  const startedOnSites: string[] = [];
  try {
    // Verify the user's Temporal server before changing anything in a cluster.
    if (options.temporal !== undefined) await useTemporal(temporal, namespace, progress);
    // Ask first, so that nothing is left running if the user declines.
    if (!('specs' in cluster)) await prepareUserCluster(options, cluster, paths);
    const planeReady =
      'specs' in cluster ? startControlPlane(options, cluster, runner, paths) : Promise.resolve();
    await awaitAllOrThrow([
      planeReady,
      ...('specs' in cluster && placementPrograms !== undefined && placement !== undefined
        ? [
            startSimClusters({
              admin: cluster.admin,
              runner,
              paths,
              progress,
              signal: options.signal,
              placement,
              programs: { ...programs, ...placementPrograms },
              ocmHubPort: ports.ocmHub,
              hubReady: planeReady,
            }).then((names) => void startedOnSites.push(...names)),
          ]
        : []),
      ...(options.temporal === undefined
        ? [startTemporal(runner, paths, programs.temporal.path, namespace)]
        : []),
    ]);
    if ('specs' in cluster && state.hubs !== undefined) {
      const global = {
        ...mode,
        admin: cluster.admin,
        signal: options.signal,
        paths,
        ports,
        programs,
        runner,
      };
      await startLocalHubs(
        { ...global, progress, temporal: { TEMPORAL_ADDRESS: temporal, TEMPORAL_NAMESPACE: namespace } },
        state.hubs,
      );
    }
    const operator = options.operator ?? (await findStartedOperator(state));
    options.signal?.throwIfAborted();
    await chooseSystems(state, { placement, migration: state.hubs });
    await startChildren({ ...options, operator }, runner, { cluster, temporal, namespace, paths, ports });
  } finally {
    await runner.save();
  }

  const endpoints = buildEndpoints({
    state,
    kubernetes: cluster.server,
    temporal,
    temporalNamespace: namespace,
    temporalCli: (options.temporal === undefined ? programs.temporal : tools.found.temporal)?.path ?? null,
  });
  await writeJson(paths.endpoints, endpoints);
  return {
    endpoints,
    kubeconfig: paths.kubeconfig,
    kubectl: tools.found.kubectl?.path ?? null,
    sites: await listSimClusterAddresses(paths),
    hubs:
      state.hubs &&
      Object.fromEntries(state.hubs.names.map((name) => [name, hubPaths(paths, name).kubeconfig])),
    started: [...runner.started, ...startedOnSites],
  };
}

const modeOf = (options: UpOptions, userCluster: UserCluster | undefined): LocalMode => ({
  ephemeral: options.ephemeral ?? false,
  cluster: userCluster === undefined ? 'embedded' : `user: ${userCluster.server}`,
  temporal: options.temporal ?? 'embedded',
});

/** Returns the binaries that a mode needs. */
const programsFor = ({ cluster, temporal }: LocalMode): Exclude<ProgramName, 'kubectl'>[] => [
  ...(cluster === 'embedded' ? controlPlanePrograms : []),
  ...(temporal === 'embedded' ? (['temporal'] as const) : []),
];

/** Starts the server, the operator, the console, the bridge and the worker, if requested. */
async function startChildren(
  options: UpOptions,
  runner: ProcessRunner,
  context: Pick<ChildContext, 'temporal' | 'namespace' | 'paths' | 'ports'> & {
    cluster: ControlPlane | UserCluster;
  },
): Promise<void> {
  const { cluster, ...common } = context;
  const kubeconfigs = 'kubeconfigs' in cluster ? cluster.kubeconfigs : undefined;
  const embedded = kubeconfigs !== undefined;
  const { server } = options;
  const startServer = async (command: ChildCommand): Promise<void> =>
    runner.ensure(
      serverSpec(command, {
        ...common,
        kubeconfig: kubeconfigs?.server ?? context.paths.kubeconfig,
        ephemeral: runner.state.mode.ephemeral,
      }),
    );
  const env = options.env ?? process.env;
  const { DROVER_ENGINES: engines } = await withCachedEngines(env);
  const consoleContext = { paths: context.paths, hasServer: server !== undefined, env };
  const hasConsole = options.console !== undefined || runner.state.processes.console !== undefined;
  await awaitAllOrThrow([
    ...(server === undefined ? [] : [startServer(server)]),
    ...(options.operator === undefined ? [] : [startOperator(options.operator, runner, context)]),
    ...(options.console === undefined ? [] : [startConsole(options.console, runner, consoleContext)]),
    ...(['bridge', 'worker'] as const).map(async (name) => {
      const child = options[name];
      if (child === undefined) return;
      const spec = childSpec(name, child, {
        ...common,
        kubeconfig: kubeconfigs?.[name] ?? context.paths.kubeconfig,
        embedded,
        hasConsole,
        systems: runner.state.systems,
        webhook: embedded && options.webhook !== false,
        ...(server !== undefined && { iac: { engines } }),
      });
      await runner.ensure(spec);
    }),
  ]);
}

/** Waits for `work` unless the signal aborts. A download or build that has started continues in the background. */
async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  let onAbort = (): void => undefined;
  const aborted = new Promise<never>((_resolve, reject) => {
    onAbort = () => reject(new UpInterrupted([]));
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
  });
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

async function openChosenCluster(
  options: UpOptions,
  env: NodeJS.ProcessEnv,
): Promise<UserCluster | undefined> {
  if (options.kubeconfig !== undefined) return openUserCluster({ file: options.kubeconfig });
  if (options.useCurrentCluster) return openUserCluster('current');
  if (env['KUBECONFIG'] && resolve(env['KUBECONFIG']) !== dataPaths(options.dataDir).kubeconfig) {
    options.progress({
      kind: 'notice',
      subject: 'KUBECONFIG',
      message: `KUBECONFIG=${env['KUBECONFIG']} is ignored: the local control plane is used. To use that cluster, pass --use-current-cluster or --kubeconfig FILE`,
    });
  }
  return undefined;
}

async function loadState(paths: DataPaths, mode: LocalMode): Promise<LocalState> {
  const state = await readState(paths.state);
  if (state === undefined) return { version: 1, mode, ports: {}, processes: {} };
  const same = (Object.keys(mode) as (keyof LocalMode)[]).every((key) => state.mode[key] === mode[key]);
  if (!same) {
    for (const name of processNames) {
      if (await isRecordedProcessAlive(state.processes[name])) {
        const describeMode = (m: LocalMode): string =>
          `cluster ${m.cluster}, Temporal ${m.temporal}${m.ephemeral ? ', ephemeral' : ''}`;
        throw new Error(
          `${paths.root} is running with ${describeMode(state.mode)}, but ${describeMode(mode)} was requested; run "drover down" for it first, or use another data dir`,
        );
      }
    }
  }
  return { ...state, mode };
}

async function choosePortsFor(state: LocalState): Promise<Record<PortName, number>> {
  const alive = new Set<ProcessName>();
  for (const name of processNames) if (await isRecordedProcessAlive(state.processes[name])) alive.add(name);
  return choosePorts({
    names: portNames,
    remembered: state.ports,
    keep: (name) => alive.has(portOwner[name]),
  });
}

/** How long a process that is being restarted may take to stop, in milliseconds. */
const STOP_GRACE_MS = 15_000;
/** The ports at which the bridge and the worker reach their dependencies. */
const DEPENDENCY_PORTS = ['apiserver', 'temporal', 'server'] as const satisfies PortName[];

/**
 * Stops the bridges, the workers and the console, so that they are restarted, if a dependency has moved to another port.
 * This happens when another process takes the port of one that died. They would otherwise retry the old address forever.
 */
async function stopClientsOfMovedPorts(state: LocalState, previousPorts: LocalState['ports']): Promise<void> {
  const hasMoved = (name: PortName): boolean =>
    previousPorts[name] !== undefined && previousPorts[name] !== state.ports[name];
  // The worker links to the console, and blocks its port for actions.
  if (state.processes.console !== undefined && hasMoved('console'))
    await stopProcess(state.processes.worker, STOP_GRACE_MS);
  if (!DEPENDENCY_PORTS.some(hasMoved)) return;
  await Promise.all(
    (['bridge', 'worker', 'operatorBridge', 'operatorWorker', 'console'] as const).map((name) =>
      stopProcess(state.processes[name], STOP_GRACE_MS),
    ),
  );
}

/**
 * Records which systems have a test environment here. A bridge that serves different systems is stopped, so that it is
 * restarted. Call it just before that restart, so that an earlier failure leaves the bridge running.
 */
async function chooseSystems(
  state: LocalState,
  environments: Record<string, object | undefined>,
): Promise<void> {
  const systems = Object.keys(environments).filter((system) => environments[system] !== undefined);
  if (systems.join() === (state.systems ?? []).join()) return;
  await stopProcess(state.processes.bridge, STOP_GRACE_MS);
  state.systems = systems;
}

async function startTemporal(
  runner: ProcessRunner,
  paths: DataPaths,
  program: string,
  namespace: string,
): Promise<void> {
  const { state } = runner;
  const ports = state.ports as Record<PortName, number>;
  await runner.ensure(temporalSpec({ paths, ports, program, namespace, ephemeral: state.mode.ephemeral }));
  await prepareNamespace(`127.0.0.1:${ports.temporal}`, namespace, { setRetention: true });
}

async function useTemporal(address: string, namespace: string, progress: LocalProgress): Promise<void> {
  const problem = await checkTemporal(address, namespace);
  if (problem !== undefined) {
    throw new Error(
      `Temporal at ${address} does not serve namespace ${namespace}: ${problem}; ` +
        `check the address, or create it with "temporal operator namespace create --namespace ${namespace} --address ${address}"`,
    );
  }
  const added = await prepareNamespace(address, namespace, { setRetention: false });
  if (added.length > 0) {
    progress({
      kind: 'notice',
      subject: 'temporal',
      message: `added search attributes ${added.join(', ')} to namespace ${namespace} at ${address}`,
    });
  }
}
