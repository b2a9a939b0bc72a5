import { clusterId } from '../../../api/core/cluster-id.js';
import type { Operator } from '../../../api/task-flow/operator.js';
import { createWorkflows } from '../../../temporal/workflows.js';
import { connectTemporal, monitorTemporal } from '../../../crd-bridge/temporal.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { createDataConverter } from '../../../runtime/encryption/data-converter.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { installTemporalRuntime } from '../../../runtime/temporal/install-sdk.js';
import { createComponentMetrics } from '../../../runtime/metrics/program-metrics.js';
import { runComponent } from '../../../runtime/run-program.js';
import type { ComponentContext } from '../../../runtime/run-program.js';
import { startOperatorBridge } from './bridge.js';
import { describeOperatorProgram } from './config.js';
import type { OperatorConfig } from './config.js';
import { createActivityGuard } from './guard.js';
import type { OperatorComponent } from './component.js';
import { startOperatorWorker } from './worker.js';

/** Reads the settings, runs the operator and exits the process. */
export function runOperatorProcess(operator: Operator): Promise<void> {
  const program = describeOperatorProgram(operator);
  return runComponent({ program, component: program.name, run: (context) => run(operator, context) });
}

async function run(
  operator: Operator,
  { config, log, stopped, tracing }: ComponentContext<OperatorConfig>,
): Promise<void> {
  installTemporalRuntime(log);
  let components: OperatorComponent[] = [];
  let problems = ['starting'];
  const notReady = (): string[] => [...problems, ...components.flatMap((component) => component.notReady())];
  const { onExchange, page, registry } = createComponentMetrics({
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
  const parts = { ...connected, guard: createActivityGuard(connected, config['lease-namespace']) };
  const starts = { bridge: startOperatorBridge, worker: startOperatorWorker };
  components = await Promise.all(
    (config.only === undefined ? Object.values(starts) : [starts[config.only]]).map((start) => start(parts)),
  );
  problems = [];
  const check = monitorTemporal(temporal, log);
  log.info({ cluster, server: kube.server, only: config.only }, 'the operator has started');
  try {
    await Promise.race([stopped(), ...components.map(({ done }) => done)]);
  } finally {
    clearInterval(check);
    await Promise.allSettled(components.map((component) => component.stop()));
    await probes.close();
  }
}
