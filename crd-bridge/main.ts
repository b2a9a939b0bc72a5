/** Entry point of the bridge. */
import { hostname } from 'node:os';
import { executionFromWorkflowId } from '../api/plan/naming.js';
import { createRuns } from '../temporal/runs.js';
import { createWorkflows } from '../temporal/workflows.js';
import { authorizePaths } from '../kube/caller.js';
import { ownNamespace } from '../kube/own-namespace.js';
import { publishBridgeInfo } from '../shared/records/published-version.js';
import { packageVersion } from '../runtime/package-version.js';
import { installTemporalRuntime } from '../runtime/temporal/install-sdk.js';
import { createComponentMetrics } from '../runtime/metrics/program-metrics.js';
import { openProfiles } from '../runtime/profiles/open-profiles.js';
import { runComponent } from '../runtime/run-program.js';
import type { ComponentContext } from '../runtime/run-program.js';
import { createExemplarProvider } from '../runtime/tracing/trace-fields.js';
import { startBridge } from './bridge.js';
import { BRIDGE } from './config.js';
import type { BridgeConfig } from './config.js';
import { connectBridge } from './connect.js';
import { createBridgeMetrics } from './core/metrics.js';
import { createControllers } from './kinds.js';
import { bridgeNotReadyReasons, serveBridgeProbes } from './probes.js';
import type { BridgeHealth } from './probes.js';
import { monitorTemporal } from './temporal.js';

async function run({ config, log, stopped, tracing }: ComponentContext<BridgeConfig>): Promise<void> {
  installTemporalRuntime(log, { about: executionFromWorkflowId });
  const health: BridgeHealth = {};
  const program = createComponentMetrics({
    program: 'bridge',
    isReady: () => bridgeNotReadyReasons(health).length === 0,
    exemplar: createExemplarProvider(config['metrics-exemplars'], tracing),
  });
  const metrics = createBridgeMetrics(program.registry);
  const probes = await serveBridgeProbes(config, { health, metrics: program });
  const ending = new AbortController();
  const { kube, cluster, temporal, sealer, claim, codec, site } = await connectBridge(config, {
    log,
    onWait: (problem) => {
      health.problem = problem;
    },
    signal: ending.signal,
    metrics: program,
    tracing,
  });
  const profiles = await openProfiles({
    port: config['profile-port'],
    name: 'drover-bridge',
    authorize: authorizePaths(kube),
    log,
  });
  const bridge = await startBridge({
    kube,
    sealer,
    runs: createRuns(temporal.client),
    workflows: createWorkflows(temporal.client),
    connection: temporal.connection,
    temporal,
    cluster,
    config,
    log,
    metrics,
    tracing,
    instance: hostname(),
    controllers: (services) => createControllers(services, site),
  });
  health.bridge = bridge;
  metrics.temporalAnswered(true);
  const check = monitorTemporal(temporal, log, (isReachable) => metrics.temporalAnswered(isReachable));
  const stopRequested = stopped();
  try {
    await bridge.whenSynced();
    const missing = bridge.notReady();
    const { namespace, namespaceId, searchAttributes } = temporal;
    log.info(
      { cluster, server: kube.server, namespace, namespaceId, searchAttributes, ports: probes.ports },
      missing.length === 0
        ? 'bridge is ready'
        : `bridge has synced its caches; waiting for: ${missing.join('; ')}`,
    );
    const info = { bridge: packageVersion(), cluster };
    publishBridgeInfo(kube, await ownNamespace(config.namespace), info).catch((error: unknown) => {
      log.warn({ err: error }, 'cannot publish the version for "drover version"');
    });
    await Promise.race([stopRequested, bridge.done, claim.lost]);
  } finally {
    clearInterval(check);
    ending.abort();
    await bridge.stop();
    await Promise.all([probes.close(), profiles.close()]);
    codec?.close();
    // A worker that has not shut down still holds the connection.
    await temporal.close().catch((error: unknown) => {
      log.warn({ err: error }, 'cannot close the connection to Temporal');
    });
  }
}

await runComponent({ program: BRIDGE, component: 'bridge', run });
