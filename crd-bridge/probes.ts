import { serveHealth } from '../runtime/health-server.js';
import type { HealthServer } from '../runtime/health-server.js';
import type { ComponentMetrics } from '../runtime/metrics/program-metrics.js';
import type { Bridge } from './bridge.js';
import type { BridgeConfig } from './config.js';

/** The probe port if none is configured. */
const DEFAULT_PORT = 8081;

/** The state that the probes report. */
export interface BridgeHealth {
  /** Set once the bridge has been created. */
  bridge?: Bridge;
  /** What startup is waiting for. */
  problem?: string;
}

/** The reasons why the bridge is not ready. Empty when it is ready. */
export const bridgeNotReadyReasons = ({ bridge, problem }: BridgeHealth): string[] =>
  bridge?.notReady() ?? [problem ?? 'starting: connecting to Kubernetes and Temporal'];

/** Serves probes and metrics. `health` is read on every request. */
export async function serveBridgeProbes(
  config: BridgeConfig,
  { health, metrics }: { health: BridgeHealth; metrics: Pick<ComponentMetrics, 'page'> },
): Promise<HealthServer> {
  const ports = [config['health-port'], config['metrics-port']].filter((port) => port !== undefined);
  return serveHealth({
    host: config['health-host'],
    ports: ports.length === 0 ? [DEFAULT_PORT] : ports,
    metrics: metrics.page,
    notReady: () => bridgeNotReadyReasons(health),
  });
}
