import type { DataConverter } from '@temporalio/common';
import { Worker } from '@temporalio/worker';
import type { ActivityInterceptorsFactory, NativeConnection, WorkerOptions } from '@temporalio/worker';
import { SERVED_REVISIONS, SHARED_REVISION } from '../../api/core/release.js';
import { packageVersion } from '../../runtime/package-version.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { createMirrorEndpoint } from './status/mirror-endpoint.js';
import { secondsSinceScheduled } from './status/mirror-lag.js';
import type { Controller } from './controller.js';
import type { Services } from './services.js';
import { SHORT_ACTIVITY_HEARTBEAT_MS, heartbeatInterceptor } from '../../runtime/temporal/heartbeats.js';

const MAX_CONCURRENT_ACTIVITIES = 50;

export interface BridgeWorkerOptions extends Pick<Services, 'cluster' | 'metrics'> {
  connection: NativeConnection;
  interceptors: ActivityInterceptorsFactory[];
  temporal: Services['temporal'] & { dataConverter?: DataConverter };
}

/**
 * Creates the Temporal workers through which runs call the bridge, one for each revision. They serve the mirror and
 * other activities of all controllers.
 */
export function createBridgeWorkers(
  { cluster, connection, interceptors, metrics, temporal }: BridgeWorkerOptions,
  controllers: readonly Controller[],
): Promise<Worker[]> {
  const options = {
    connection,
    namespace: temporal.namespace,
    // Informational only: shown by Temporal and by `drover upgrade --check`.
    workerDeploymentOptions: {
      version: { deploymentName: taskQueues(cluster, SHARED_REVISION).bridge, buildId: packageVersion() },
      useWorkerVersioning: false,
    },
    activities: {
      ...createMirrorEndpoint({
        handlers: controllers.flatMap(({ mirror }) => mirror ?? []),
        onUpdate: (kind) => {
          metrics.updates.inc({ kind });
        },
        onDone: (kind, verb) => {
          metrics.mirrorLag.observe({ kind, verb }, secondsSinceScheduled());
        },
      }),
      ...activitiesOf(controllers),
    },
    dataConverter: temporal.dataConverter,
    maxConcurrentActivityTaskExecutions: MAX_CONCURRENT_ACTIVITIES,
    shutdownGraceTime: '10s',
    shutdownForceTime: '20s',
    maxHeartbeatThrottleInterval: SHORT_ACTIVITY_HEARTBEAT_MS,
    defaultHeartbeatThrottleInterval: SHORT_ACTIVITY_HEARTBEAT_MS,
    interceptors: { activity: [...interceptors, heartbeatInterceptor] },
  } satisfies Partial<WorkerOptions>;
  return Promise.all(
    SERVED_REVISIONS.map((revision) =>
      Worker.create({ ...options, taskQueue: taskQueues(cluster, revision).bridge }),
    ),
  );
}

/** Activity names are unique across controllers, because each controller defines only those that its own runs call. */
const activitiesOf = (controllers: readonly Controller[]): object =>
  Object.fromEntries(controllers.flatMap(({ activities = {} }) => Object.entries(activities)));
