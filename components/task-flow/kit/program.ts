import { clusterId } from '../../../api/core/cluster-id.js';
import type { Operator } from '../../../api/task-flow/operator.js';
import { createWorkflows } from '../../../client/runs/workflows.js';
import { connectTemporal } from '../../../crd-bridge/temporal.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { createDataConverter } from '../../../runtime/encryption/data-converter.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { installSdk } from '../../../runtime/install-sdk.js';
import { createProgramMetrics } from '../../../runtime/program-metrics.js';
import { runProgram } from '../../../runtime/run-program.js';
import type { ProgramContext } from '../../../runtime/run-program.js';
import { startBridge } from './bridge.js';
import { programOf } from './config.js';
import type { OperatorConfig } from './config.js';
import { createGuard } from './guard.js';
import type { Half } from './half.js';
import { startWorker } from './worker.js';

const TEMPORAL_CHECK_MS = 10_000;

/** Reads the settings, runs the operator and exits the process. */
export function runAsProgram(operator: Operator): Promise<void> {
  const program = programOf(operator);
  return runProgram({ program, component: program.name, run: (context) => run(operator, context) });
}

async function run(
  operator: Operator,
  { config, log, stopped, tracing }: ProgramContext<OperatorConfig>,
): Promise<void> {
  installSdk(log);
  let halves: Half[] = [];
  let trouble = ['starting'];
  const notReady = (): string[] => [...trouble, ...halves.flatMap((half) => half.notReady())];
  const { onExchange, page, registry } = createProgramMetrics({
    program: 'operator',
    isReady: () => notReady().length === 0,
  });
  const port = config['health-port'];
  const probes = await serveHealth({
    host: config['health-host'],
    ports: port === undefined ? [] : [port],
    metrics: page,
    notReady,
  });
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), { onExchange });
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (err) =>
      log.error({ err }, 'cannot reload the encryption keys; the previously loaded keys remain in use'),
  });
  const [cluster, temporal] = await Promise.all([
    readClusterUid(kube).then(clusterId),
    connectTemporal({ log, dataConverter, tracing }),
  ]);
  const connected = {
    operator,
    config,
    cluster,
    kube,
    temporal,
    log,
    registry,
    tracing,
    workflows: createWorkflows(temporal.client),
  };
  const parts = { ...connected, guard: createGuard(connected, config['lease-namespace']) };
  const starts = { bridge: startBridge, worker: startWorker };
  halves = await Promise.all(
    (config.only === undefined ? Object.values(starts) : [starts[config.only]]).map((start) => start(parts)),
  );
  trouble = [];
  const check = setInterval(() => {
    temporal.look(TEMPORAL_CHECK_MS / 2).then(
      () => (trouble = []),
      (error: unknown) => (trouble = [`Temporal: ${String(error)}`]),
    );
  }, TEMPORAL_CHECK_MS);
  log.info({ cluster, server: kube.server, only: config.only }, 'the operator has started');
  try {
    await Promise.race([stopped(), ...halves.map(({ done }) => done)]);
  } finally {
    clearInterval(check);
    await Promise.allSettled(halves.map((half) => half.stop()));
    await probes.close();
  }
}
