import type { WorkerOptions } from '@temporalio/worker';
import { nameActivities } from '../runtime/activity-log.js';
import { traceActivities } from '../runtime/tracing/temporal.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { traceOf } from '../workflows/core/contract-trace.js';
import { aboutActivity, failureOf } from '../workflows/plan/contract-about.js';
import type { WorkerConfig } from './config.js';
import type { Connected } from './connect.js';

/** What a worker that has been told to stop may still take beyond the grace of running actions, in milliseconds. */
const FORCE_AFTER_MS = 10_000;

/** What the workers of a process share, whatever they do. */
export type CommonOptions = Omit<
  WorkerOptions,
  'taskQueue' | 'activities' | 'workflowBundle' | 'workflowsPath'
>;

/** Options of every worker. */
export function commonOptions(
  config: WorkerConfig,
  {
    connected: { connection, namespace, dataConverter },
    tracing,
  }: {
    connected: Pick<Connected, 'connection' | 'namespace' | 'dataConverter'>;
    tracing: Tracing;
  },
): CommonOptions {
  const graceMs = config['shutdown-grace-seconds'] * 1000;
  return {
    connection,
    namespace,
    dataConverter,
    // A cancel reaches an activity only with the answer to a heartbeat; how often to send them is up to the activity.
    maxHeartbeatThrottleInterval: '300ms',
    defaultHeartbeatThrottleInterval: '300ms',
    shutdownGraceTime: graceMs,
    shutdownForceTime: graceMs + FORCE_AFTER_MS,
    interceptors: {
      activity: [
        nameActivities(aboutActivity),
        ...traceActivities(tracing, { placeOf: traceOf, about: aboutActivity, failureOf }),
      ],
    },
  };
}
