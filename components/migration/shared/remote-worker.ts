/** Runs a remote component as a Temporal worker that serves activities but no workflows. */
import type { DataConverter } from '@temporalio/common';
import { Worker, type NativeConnection } from '@temporalio/worker';
import { createDataConverter } from '../../../runtime/encryption/data-converter.js';
import type { ComponentContext } from '../../../runtime/run-program.js';
import { runWorkers } from '../../../runtime/temporal/run-worker.js';
import type { RemoteComponent } from './remote-component.js';
import { connectToTemporal } from '../../../runtime/temporal/connect.js';

/** The settings shared by Temporal clients and workers. */
export interface RemoteTemporalConnection {
  connection: NativeConnection;
  namespace: string;
  dataConverter: DataConverter;
}

/** The limit applies to each task queue. */
const MAX_CONCURRENT_ACTIVITIES = 200;

/** Connects to Temporal, waiting until it is available. */
export async function connectRemoteComponent(
  component: RemoteComponent,
  { config, log }: ComponentContext<{ 'encryption-keys': string | undefined }>,
): Promise<RemoteTemporalConnection> {
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (error) =>
      log.error({ err: error }, 'cannot reload the encryption keys; continuing with the previous ones'),
  });
  const { connection, namespace } = await component.waitFor('Temporal', connectToTemporal);
  return { connection, namespace, dataConverter };
}

/** Marks the component ready and handles tasks until it is asked to stop. */
export async function serveActivities(
  component: RemoteComponent,
  options: {
    temporal: RemoteTemporalConnection;
    queues: readonly string[];
    activities: object;
    stopped: () => Promise<void>;
  },
): Promise<void> {
  const { temporal, queues, activities, stopped } = options;
  const workers = await Promise.all(
    queues.map((taskQueue) =>
      Worker.create({
        ...temporal,
        taskQueue,
        activities,
        maxConcurrentActivityTaskExecutions: MAX_CONCURRENT_ACTIVITIES,
        maxHeartbeatThrottleInterval: '1s',
        shutdownGraceTime: '2s',
        shutdownForceTime: '10s',
      }),
    ),
  );
  void stopped().then(() => {
    for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
  });
  component.ready();
  await runWorkers(workers);
}
