/** Runs a remote component as a Temporal worker that serves activities but no workflows. */
import type { DataConverter } from '@temporalio/common';
import { Worker, type NativeConnection } from '@temporalio/worker';
import { createDataConverter } from '../../../runtime/encryption/data-converter.js';
import type { ProgramContext } from '../../../runtime/run-program.js';
import { runWorkers } from '../../../runtime/run-worker.js';
import type { Satellite } from './satellite.js';
import { connectToTemporal } from '../../../runtime/temporal/connect.js';

/** The settings shared by Temporal clients and workers. */
export interface TemporalLink {
  connection: NativeConnection;
  namespace: string;
  dataConverter: DataConverter;
}

/** The limit applies to each task queue. */
const SLOTS = 200;

/** Connects to Temporal, waiting until it is available. */
export async function connectSatellite(
  satellite: Satellite,
  { config, log }: ProgramContext<{ 'encryption-keys': string | undefined }>,
): Promise<TemporalLink> {
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (error) =>
      log.error({ err: error }, 'cannot reload the encryption keys; continuing with the previous ones'),
  });
  const { connection, namespace } = await satellite.waitFor('Temporal', connectToTemporal);
  return { connection, namespace, dataConverter };
}

/** Marks the component ready and handles tasks until it is asked to stop. */
export async function serveActivities(
  satellite: Satellite,
  options: {
    temporal: TemporalLink;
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
        maxConcurrentActivityTaskExecutions: SLOTS,
        maxHeartbeatThrottleInterval: '1s',
        shutdownGraceTime: '2s',
        shutdownForceTime: '10s',
      }),
    ),
  );
  void stopped().then(() => {
    for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
  });
  satellite.ready();
  await runWorkers(workers);
}
