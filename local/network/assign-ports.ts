import { RESTART_GRACE_MS, stopProcess } from '../processes/processes.js';
import { choosePorts } from './ports.js';
import {
  isRecordedProcessAlive,
  portNames,
  processNames,
  type PortName,
  type ProcessName,
  type LocalState,
} from '../data/state.js';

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

/** Gives every process a port, its previous one if possible, and records them in `state`. */
export async function assignPorts(state: LocalState): Promise<Record<PortName, number>> {
  const previous = state.ports;
  const ports = await choosePortsFor(state);
  state.ports = ports;
  await stopClientsOfMovedPorts(state, previous);
  return ports;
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
    await stopProcess(state.processes.worker, RESTART_GRACE_MS);
  if (!DEPENDENCY_PORTS.some(hasMoved)) return;
  await Promise.all(
    (['bridge', 'worker', 'operatorBridge', 'operatorWorker', 'console'] as const).map((name) =>
      stopProcess(state.processes[name], RESTART_GRACE_MS),
    ),
  );
}
