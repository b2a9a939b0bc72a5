import { Runtime } from '@temporalio/worker';
import type { MetricsExporterConfig } from '@temporalio/worker';
import type { Logger } from 'pino';
import { createSdkLogger } from './sdk-log.js';

/**
 * Installs the Temporal SDK runtime, once per process. SDK logs go to the process's logger. The SDK does not handle
 * shutdown signals, because the process has more to stop than its workers.
 *
 * @param options.about derives log fields from the workflow ID in an SDK log line
 * @param options.metrics the exporter for SDK metrics; if unset, they are not exported
 */
export function installTemporalRuntime(
  log: Logger,
  options: { about?: (workflowId: string) => object; metrics?: MetricsExporterConfig } = {},
): void {
  const { about, metrics } = options;
  Runtime.install({
    logger: createSdkLogger(log, about),
    shutdownSignals: [],
    telemetryOptions: {
      logging: { forward: {}, filter: { core: 'WARN', other: 'ERROR' } },
      ...(metrics !== undefined && { metrics }),
    },
  });
}
