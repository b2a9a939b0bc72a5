import { setMaxListeners } from 'node:events';
import type { KindDescriptor } from '../api/core/kind-descriptor.js';
import { KINDS, kindsOfSystem } from '../api/kinds.js';
import { createActivityLogInterceptor } from '../runtime/temporal/activity-log.js';
import { runWorkers } from '../runtime/temporal/run-worker.js';
import { traceActivities } from '../runtime/tracing/temporal.js';
import { readTraceHeader } from '../workflows/core/contract-trace.js';
import { activityAttributes, activityFailureReason } from '../workflows/plan/contract/attributes.js';
import { createBridgeWorkers } from './core/bridge-worker.js';
import type { BridgeWorkerOptions } from './core/bridge-worker.js';
import { createControllerQueue } from './core/queue/controller-queue.js';
import type { Controller } from './core/controller.js';
import { createServices } from './core/services.js';
import type { ServiceParts, Services } from './core/services.js';
import { createControllers } from './kinds.js';
import { deferWebhook } from './webhook/deferred-webhook.js';
import { createAdmissionRules } from './webhook/reviews.js';

export interface BridgeOptions extends ServiceParts, Pick<BridgeWorkerOptions, 'connection'> {
  temporal: BridgeWorkerOptions['temporal'];
  /** Defaults to the kinds of all systems. */
  kinds?: readonly KindDescriptor[];
  /** Creates the controllers. Defaults to the controllers of all systems. */
  controllers?: (services: Services) => Controller[];
}

/** A running bridge. */
export interface Bridge {
  /** The reasons why the bridge is not ready. Empty when it is ready. */
  notReady(): string[];
  /** Resolves once the caches are synced and every object is enqueued. */
  whenSynced(): Promise<void>;
  /** Rejects on a fatal error. */
  readonly done: Promise<void>;
  /** Stops accepting new work and finishes the work in progress. */
  stop(): Promise<void>;
}

/**
 * Runs the caches, queues, sweeps, activities and admission reviews of all controllers. There is no leader election:
 * starts are idempotent by ID, locks are conditional writes, and Temporal distributes the mirror activities.
 */
export async function startBridge(options: BridgeOptions): Promise<Bridge> {
  const { kube, config, log, metrics, tracing } = options;
  const abort = new AbortController();
  // Every cache, cache check, sweep and in-flight request listens to this signal.
  setMaxListeners(0, abort.signal);
  const webhook = deferWebhook(config);
  const kinds = options.kinds ?? [...KINDS, ...[...new Set(config.systems)].flatMap(kindsOfSystem)];
  const { services, caches } = createServices(options, { admissionMissing: webhook.missing, kinds });
  const { gate } = services;
  const controllers = (options.controllers ?? createControllers)(services);
  const queues = controllers.flatMap(({ cache, name, reconciler }) =>
    reconciler === undefined
      ? []
      : [{ work: reconciler, queue: createControllerQueue(name ?? cache.kind, reconciler, services) }],
  );

  const endpoints = await Promise.all(controllers.flatMap((controller) => controller.serve?.() ?? []));
  const peering = services.peers.run(abort.signal);
  const running = caches.run(abort.signal);
  const synced = caches.whenSynced().then(() => {
    for (const { work, queue } of queues) for (const watch of work.watches) watch.connect(queue);
  });
  const interceptors = [
    createActivityLogInterceptor(activityAttributes),
    ...traceActivities(tracing, {
      traceContextOf: readTraceHeader,
      about: activityAttributes,
      failureOf: activityFailureReason,
    }),
  ];
  const workers = await createBridgeWorkers({ ...options, interceptors }, controllers);
  // Wait for synced caches. Otherwise every update for an uncached object would read it from the API server.
  const done = synced.then(() => (abort.signal.aborted ? undefined : runWorkers(workers)));
  done.catch(() => undefined);
  const sweeping = synced.then(() =>
    Promise.all(controllers.flatMap(({ sweeps = [] }) => sweeps.map((sweep) => sweep.run(abort.signal)))),
  );
  const resyncAll = (): void => {
    for (const { work, queue } of queues) for (const key of work.resyncKeys()) queue.add(key);
  };
  const resync = setInterval(resyncAll, config.resync);
  const gating = synced.then(() => {
    gate.onOpen(resyncAll);
    return gate.run(abort.signal);
  });
  // Reviews need synced caches too. While another controller is running, they would reject objects meant for it.
  const admitting = synced.then(async () => {
    await gate.whenOpen();
    if (abort.signal.aborted) return;
    await webhook.start({
      kube,
      log,
      kinds,
      rules: () => createAdmissionRules(controllers, tracing),
      metrics,
      tracing,
    });
  });
  admitting.catch((error: unknown) => {
    log.error({ err: error }, 'cannot start the admission webhook');
  });

  return {
    notReady() {
      const closed = gate.closed();
      const missing = [...(closed === undefined ? [] : [closed]), ...caches.missing()];
      const idle = workers.find((worker) => worker.getState() !== 'RUNNING');
      if (missing.length === 0 && idle !== undefined) missing.push(`Temporal worker: ${idle.getState()}`);
      const unserved = webhook.missing();
      if (unserved !== undefined && closed === undefined) missing.push(unserved);
      return missing;
    },
    whenSynced: () => synced,
    done,
    async stop() {
      clearInterval(resync);
      const draining = webhook.drain();
      await Promise.all(endpoints.flatMap((endpoint) => endpoint?.close() ?? []));
      // Stop taking work from Temporal first, then from the API server. In-flight updates still need both.
      const polling = workers.filter((worker) => worker.getState() === 'RUNNING');
      for (const worker of polling) worker.shutdown();
      if (polling.length > 0) await done.catch(() => undefined);
      await Promise.all(
        queues.flatMap(({ queue, work }) => [queue.stop(), work.stop?.() ?? Promise.resolve()]),
      );
      await Promise.all([services.events.flush(), draining]);
      abort.abort();
      await admitting.catch(() => undefined);
      await webhook.stop();
      await Promise.all([running, peering, sweeping, gating]);
    },
  };
}
