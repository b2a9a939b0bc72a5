/**
 * Shared startup for remote components, which run outside the main installation: probes, metrics, and waiting for
 * dependencies.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../../api/core/errors.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { installTemporalRuntime } from '../../../runtime/temporal/install-sdk.js';
import {
  createComponentMetrics,
  type ComponentMetrics,
  type RemoteComponentName,
} from '../../../runtime/metrics/program-metrics.js';
import { openSdkMetrics } from '../../../runtime/metrics/sdk-metrics.js';

export interface RemoteComponent {
  metrics: ComponentMetrics;
  /** Retries `open` until it succeeds. Meanwhile, the log and `/readyz` report what the component is waiting for. */
  waitFor<T>(dependency: string, open: () => Promise<T>): Promise<T>;
  /** Makes `/readyz` succeed whenever the component waits for no dependency. */
  ready(): void;
}

const RETRY_MS = 2000;

/** Initializes the Temporal SDK, and serves probes and metrics until the process exits. */
export async function startRemoteComponent(
  program: RemoteComponentName,
  {
    config,
    log,
  }: {
    config: { 'health-host': string } & Record<'health-port' | 'metrics-port', number | undefined>;
    log: Logger;
  },
): Promise<RemoteComponent> {
  const sdk = await openSdkMetrics();
  installTemporalRuntime(log, { about: () => ({}), metrics: sdk.exporter });
  let hasStarted = false;
  const awaited = new Map<string, string>();
  const missing = (): string[] => (hasStarted || awaited.size > 0 ? [...awaited.values()] : ['starting']);
  const logIfReady = (): void => {
    if (missing().length === 0) log.info(`${program} is ready`);
  };
  const metrics = createComponentMetrics({ program, isReady: () => missing().length === 0, sdk });
  await serveHealth({
    host: config['health-host'],
    ports: [config['health-port'], config['metrics-port']].filter((port) => port !== undefined),
    notReady: missing,
    metrics: metrics.page,
  });
  return {
    metrics,
    async waitFor(dependency, open) {
      awaited.set(dependency, `waiting for ${dependency}`);
      for (;;) {
        try {
          const opened = await open();
          awaited.delete(dependency);
          logIfReady();
          return opened;
        } catch (error) {
          const problem = `waiting for ${dependency}: ${errorMessage(error)}`;
          if (problem !== awaited.get(dependency)) log.warn(problem);
          awaited.set(dependency, problem);
          await sleep(RETRY_MS);
        }
      }
    },
    ready() {
      hasStarted = true;
      logIfReady();
    },
  };
}
