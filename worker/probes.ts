import type { Logger } from 'pino';
import { executionFromWorkflowId } from '../api/plan/naming.js';
import { serveHealth } from '../runtime/health-server.js';
import { installTemporalRuntime } from '../runtime/temporal/install-sdk.js';
import { createComponentMetrics } from '../runtime/metrics/program-metrics.js';
import type { ComponentMetrics } from '../runtime/metrics/program-metrics.js';
import { openSdkMetrics } from '../runtime/metrics/sdk-metrics.js';
import { createExemplarProvider } from '../runtime/tracing/trace-fields.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import type { WorkerConfig } from './config.js';

/** The worker's probe and metrics server. */
export interface WorkerProbes {
  /** Sets the reasons why the worker is not ready. An empty list means ready. */
  notReady: (reasons: string[]) => void;
  metrics: ComponentMetrics;
  /** All ports that this process listens on. */
  ports: number[];
  close(): Promise<void>;
}

/** Serves probes and metrics, and sets up the Temporal SDK, whose metrics are included. */
export async function serveWorkerProbes(
  config: WorkerConfig,
  { log, tracing }: { log: Logger; tracing: Tracing },
): Promise<WorkerProbes> {
  const sdk = await openSdkMetrics();
  installTemporalRuntime(log, { about: executionFromWorkflowId, metrics: sdk.exporter });
  let missing = ['starting'];
  const metrics = createComponentMetrics({
    program: 'worker',
    isReady: () => missing.length === 0,
    sdk,
    exemplar: createExemplarProvider(config['metrics-exemplars'], tracing),
  });
  const health = await serveHealth({
    host: config['health-host'],
    ports: [config['health-port'], config['metrics-port']].filter((port) => port !== undefined),
    notReady: () => missing,
    metrics: metrics.page,
  });
  return {
    notReady(reasons) {
      missing = reasons;
    },
    metrics,
    ports: [...health.ports, sdk.port],
    close: () => health.close(),
  };
}
