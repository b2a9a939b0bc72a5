import { resolve } from 'node:path';
import { errorMessage } from '../api/core/errors.js';
import { abortable } from '../kube/abortable.js';
import { assignPorts } from './network/assign-ports.js';
import { findPrograms } from './binaries/binaries.js';
import { lookupPrograms, type ProgramName } from './binaries/lookup.js';
import { updateConsoleState } from './console.js';
import { prepareControlPlane, type ControlPlane } from './control-plane/control-plane.js';
import { createDataDir } from './data/directory.js';
import { readDataVersions, recordDataVersions } from './data/versions.js';
import { ensureServerFiles } from './drover-server.js';
import { buildEndpoints } from './endpoints.js';
import { withLock } from '../runtime/file-lock.js';
import { hubPaths } from './hubs/records.js';
import { chooseHubs, startLocalHubs } from './hubs/environment.js';
import { UpInterrupted, type UpOptions, type UpResult } from './options.js';
import { findStartedOperator } from './operator.js';
import { backUpForeignKubeconfig } from './own-kubeconfig.js';
import { dataPaths, type DataPaths } from './data/paths.js';
import { hasSimClusters, listSimClusterAddresses } from './placement/records.js';
import { startSimClusters } from './placement/environment.js';
import { prepareUserCluster } from './prepare-user-cluster.js';
import { awaitAllOrThrow } from './progress.js';
import { markDataToKeep, refuseDataLoss } from './data/protect-data.js';
import { ProcessRunner } from './processes/runner.js';
import { ensureSealKeyring } from './seal-keyring.js';
import { chooseSystems, startChildren, chooseJournal } from './processes/start-children.js';
import { startControlPlane } from './control-plane/start.js';
import { startTemporal, useTemporal } from './start-temporal.js';
import {
  DATA_FORMAT,
  isRecordedProcessAlive,
  processNames,
  readState,
  writeJson,
  type LocalMode,
  type LocalState,
} from './data/state.js';
import { prepareUndo } from './undo-start.js';
import { openUserCluster, type UserCluster } from './user-cluster.js';
import { SITE_NAMES } from './sites/names.js';
import { startSites } from './sites/sites.js';

const MAX_START_ATTEMPTS = 3;

export const controlPlanePrograms = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kwok',
] as const satisfies readonly ProgramName[];

/** Another `up` or `down` of the same data dir may be waiting for a first build. */
const lockTimeoutMs = 60 * 60 * 1000;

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
      const result = await startOnFreePorts(options, paths);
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

/** Another program can take a port between its choice and its use. The next attempt keeps what runs, and chooses another. */
async function startOnFreePorts(options: UpOptions, paths: DataPaths): ReturnType<typeof startEnvironment> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await startEnvironment(options, paths);
    } catch (error) {
      // oxlint-disable-next-line decisions/messages -- only the log of the process has the cause
      if (attempt === MAX_START_ATTEMPTS || !/address already in use/i.test(errorMessage(error))) throw error;
      options.progress({
        kind: 'notice',
        subject: paths.root,
        message: 'another program has taken a port; choosing a new one',
      });
    }
  }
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
  const programs = await abortable(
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
      : await abortable(findPrograms({ names: ['rclone'], progress, env }), options.signal);
  const tools = await lookupPrograms(['kubectl', 'temporal'], env);
  const ports = await assignPorts(state);
  await updateConsoleState(state, options);
  state.hubs = chooseHubs(state, options.hubs);
  state.hasSites = chooseSites(state, options);
  const runner = new ProcessRunner({ state, paths, progress, signal: options.signal });
  await markDataToKeep(paths, mode);
  await runner.save();
  await ensureSealKeyring(paths.sealKeyring);
  if (options.server !== undefined) await ensureServerFiles(paths);

  if (userCluster === undefined) await backUpForeignKubeconfig(paths, progress);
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
      ...(state.hasSites === true
        ? [
            startSites({ paths, state, programs, progress, signal: options.signal }).then(
              (names) => void startedOnSites.push(...names),
            ),
          ]
        : []),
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
    await chooseJournal(state, env);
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
    contexts: state.hasSites === true ? SITE_NAMES : undefined,
    started: [...runner.started, ...startedOnSites],
  };
}

/** Like hubs, the sites of a running environment stay, and those of one that is down need the flag again. */
function chooseSites(
  { hasSites, processes, mode, hubs }: LocalState,
  { sites }: UpOptions,
): true | undefined {
  if (sites !== true && (hasSites !== true || Object.keys(processes).length === 0)) return undefined;
  if (mode.cluster !== 'embedded') throw new Error('sites can be started only with the local control plane');
  if (SITE_NAMES.some((name) => hubs?.names.includes(name)))
    throw new Error(`${SITE_NAMES.join(' and ')} are the names of the sites; give the hubs other names`);
  return true;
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
  if (state === undefined) return { version: DATA_FORMAT, mode, ports: {}, processes: {} };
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
  return { ...state, version: DATA_FORMAT, mode };
}
