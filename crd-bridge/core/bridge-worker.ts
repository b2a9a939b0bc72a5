import type { DataConverter } from '@temporalio/common';
import { Worker } from '@temporalio/worker';
import type { ActivityInterceptorsFactory, NativeConnection } from '@temporalio/worker';
import { packageVersion } from '../../runtime/package-version.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { createMirrorEndpoint } from './mirror-endpoint.js';
import { sinceScheduled } from './mirror-lag.js';
import type { Row } from './row.js';
import type { Services } from './services.js';
import { SIGN_OF_LIFE_MS, signsOfLife } from '../../runtime/signs-of-life.js';

export interface BridgeWorkerOptions extends Pick<Services, 'cluster' | 'config' | 'metrics'> {
  connection: NativeConnection;
  interceptors: ActivityInterceptorsFactory[];
  temporal: Services['temporal'] & { dataConverter?: DataConverter };
}

/**
 * Creates the Temporal worker through which runs call the bridge. It serves the mirror and other activities of all
 * controllers.
 */
export function createBridgeWorker(
  { cluster, config, connection, interceptors, metrics, temporal }: BridgeWorkerOptions,
  rows: readonly Row[],
): Promise<Worker> {
  const queue = taskQueues(cluster).bridge;
  return Worker.create({
    connection,
    namespace: temporal.namespace,
    taskQueue: queue,
    // Informational only: shown by Temporal and by `drover upgrade --check`.
    workerDeploymentOptions: {
      version: { deploymentName: queue, buildId: packageVersion() },
      useWorkerVersioning: false,
    },
    activities: {
      ...createMirrorEndpoint({
        rows: rows.flatMap(({ mirror }) => mirror ?? []),
        onUpdate: (kind) => {
          metrics.updates.inc({ kind });
        },
        onDone: (kind, verb) => {
          metrics.mirrorLag.observe({ kind, verb }, sinceScheduled());
        },
      }),
      ...activitiesOf(rows),
    },
    dataConverter: temporal.dataConverter,
    maxConcurrentActivityTaskExecutions: config['mirror-concurrency'],
    shutdownGraceTime: '10s',
    shutdownForceTime: '20s',
    maxHeartbeatThrottleInterval: SIGN_OF_LIFE_MS,
    defaultHeartbeatThrottleInterval: SIGN_OF_LIFE_MS,
    interceptors: { activity: [...interceptors, signsOfLife] },
  });
}

/** Activity names are unique across controllers, because each controller defines only those that its own runs call. */
const activitiesOf = (rows: readonly Row[]): object =>
  Object.fromEntries(rows.flatMap(({ activities = {} }) => Object.entries(activities)));
