import type { WorkerOptions } from '@temporalio/worker';
import { createActivityLogInterceptor } from '../runtime/temporal/activity-log.js';
import { traceActivities } from '../runtime/tracing/temporal.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { readTraceHeader } from '../workflows/core/contract-trace.js';
import { activityAttributes, activityFailureReason } from '../workflows/plan/contract/attributes.js';
import type { WorkerConfig } from './config.js';
import type { WorkerConnections } from './connect.js';

/** Extra time that a stopping worker gets after the grace period for running actions. */
const FORCE_AFTER_MS = 10_000;

/** Options shared by all workers of a process. */
export type CommonWorkerOptions = Omit<
  WorkerOptions,
  'taskQueue' | 'activities' | 'workflowBundle' | 'workflowsPath'
>;

export function buildCommonWorkerOptions(
  config: WorkerConfig,
  {
    connected: { connection, namespace, dataConverter },
    tracing,
  }: {
    connected: Pick<WorkerConnections, 'connection' | 'namespace' | 'dataConverter'>;
    tracing: Tracing;
  },
): CommonWorkerOptions {
  const graceMs = config['shutdown-grace-seconds'] * 1000;
  return {
    connection,
    namespace,
    dataConverter,
    // An activity learns of a cancel only from a heartbeat response. Each activity chooses its own heartbeat interval.
    maxHeartbeatThrottleInterval: '300ms',
    defaultHeartbeatThrottleInterval: '300ms',
    shutdownGraceTime: graceMs,
    shutdownForceTime: graceMs + FORCE_AFTER_MS,
    interceptors: {
      activity: [
        createActivityLogInterceptor(activityAttributes),
        ...traceActivities(tracing, {
          traceContextOf: readTraceHeader,
          about: activityAttributes,
          failureOf: activityFailureReason,
        }),
      ],
    },
  };
}
