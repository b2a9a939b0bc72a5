import { setMaxListeners } from 'node:events';
import { hostname } from 'node:os';
import { Worker } from '@temporalio/worker';
import { createLiveReader } from '../../../activities/task-flow/contexts.js';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import type { RescueObject } from '../../../api/task-flow/rescue.js';
import { readTemporalIdentity } from '../../../temporal/temporal-identity.js';
import { createAccessChecker } from '../../../crd-bridge/core/admission/access.js';
import { createCaches } from '../../../crd-bridge/core/caches.js';
import type { CacheFactory } from '../../../crd-bridge/core/caches.js';
import { createEventRecorder } from '../../../crd-bridge/core/status/events.js';
import { createGate } from '../../../crd-bridge/core/queue/gate.js';
import { createBridgeMetrics } from '../../../crd-bridge/core/metrics.js';
import type { BridgeMetrics } from '../../../crd-bridge/core/metrics.js';
import { createKeyedMutex } from '../../../crd-bridge/core/queue/mutex.js';
import { createControllerQueue } from '../../../crd-bridge/core/queue/controller-queue.js';
import { heartbeatInterceptor } from '../../../runtime/temporal/heartbeats.js';
import { createStatusWriter } from '../../../crd-bridge/core/status/writer.js';
import { createFlowBridgeActivity } from '../../../crd-bridge/task-flow/activity.js';
import type { FlowBridge, ServedKind } from '../../../crd-bridge/task-flow/parts.js';
import { createRescueController } from '../../../crd-bridge/task-flow/rescue.js';
import { flowRules, flowWebhooks, operatorInstallationName } from '../../../crd-bridge/task-flow/review.js';
import { createFlowController } from '../../../crd-bridge/task-flow/controller.js';
import { createUnservedController } from '../../../crd-bridge/task-flow/unserved.js';
import { setUpWebhook } from '../../../crd-bridge/webhook/setup.js';
import type { AdmissionWebhook } from '../../../crd-bridge/webhook/webhook.js';
import { runWorker } from '../../../runtime/temporal/run-worker.js';
import { bridgeQueue, operatorQueue } from '../../../workflows/task-flow/contract.js';
import { operatorWorkerOptions } from './component.js';
import type { OperatorComponent, OperatorDependencies } from './component.js';

const GATE_MS = 2000;

/**
 * Starts the operator's bridge, which watches objects, keeps their workflows running, writes their status and serves
 * admission webhooks.
 */
export async function startOperatorBridge(parts: OperatorDependencies): Promise<OperatorComponent> {
  const { cluster, config, kube, log, operator } = parts;
  const stopping = new AbortController();
  const { signal } = stopping;
  setMaxListeners(0, signal);
  const metrics = createBridgeMetrics(parts.registry);
  const caches = createCaches({ kube, log, metrics: metrics.caches });
  const bridge = assembleBridge(parts, caches.cache, metrics);
  const { gate, mutex } = bridge;
  const controllers = [
    ...[...bridge.served].map(([kind, served]) => ({ kind, work: createFlowController(bridge, served) })),
    { kind: operator.rescue.kind, work: createRescueController(bridge) },
    ...(operator.unserved ?? []).map((one) => ({
      kind: one.type.kind,
      work: createUnservedController(bridge, one),
    })),
  ].map(({ kind, work }) => ({
    work,
    queue: createControllerQueue(kind, work, { config, log, metrics, mutex }),
  }));
  const worker = await Worker.create({
    ...operatorWorkerOptions(parts),
    taskQueue: bridgeQueue(operatorQueue(cluster, operator.name)),
    activities: { default: createFlowBridgeActivity(bridge) },
    interceptors: { activity: [heartbeatInterceptor] },
  });
  gate.onOpen(() => {
    for (const { work, queue } of controllers) for (const key of work.resyncKeys()) queue.add(key);
  });
  const watching = Promise.all([caches.run(signal), gate.run(signal)]);
  let webhook: AdmissionWebhook | undefined;
  const done = Promise.all([caches.whenSynced(), gate.whenOpen()]).then(async () => {
    if (signal.aborted) return;
    for (const { work, queue } of controllers) for (const handler of work.watches) handler.connect(queue);
    webhook = await serveAdmission(parts, metrics);
    await runWorker(worker);
  });
  return {
    done,
    notReady: () =>
      [
        gate.closed(),
        ...caches.missing(),
        webhook?.missing(),
        worker.getState() === 'RUNNING' ? undefined : `bridge: ${worker.getState()}`,
      ].filter((line) => line !== undefined),
    async stop() {
      const draining = webhook?.drain();
      if (worker.getState() === 'RUNNING') {
        worker.shutdown();
        await done;
      }
      await Promise.all(controllers.map(({ queue }) => queue.stop()));
      await Promise.all([bridge.events.flush(), draining]);
      stopping.abort();
      await Promise.all([watching, webhook?.stop()]);
    },
  };
}

const readerFactoryOf =
  (kube: OperatorDependencies['kube']): FlowBridge['createReader'] =>
  (namespace, signal) =>
    createLiveReader(kube, namespace, signal);

function assembleBridge(
  parts: OperatorDependencies,
  cache: CacheFactory,
  { onWrite }: BridgeMetrics,
): FlowBridge {
  const { config, guard, kube, log, operator, temporal } = parts;
  const served = operator.definitions.map((definition): [string, ServedKind] => [
    definition.kind.kind,
    { definition, cache: cache<FlowObject>(definition.kind), statusDigests: new Map() },
  ]);
  return {
    ...parts,
    cache,
    served: new Map(served),
    rescues: cache<RescueObject>(operator.rescue),
    events: createEventRecorder({
      kube,
      onWrite,
      controller: operatorInstallationName(operator),
      instance: hostname(),
      onError: (err) => log.warn({ err }, 'could not write an event'),
    }),
    gate: createGate({ check: guard.checkReplacedController, openMs: GATE_MS, closedMs: GATE_MS, log }),
    mutex: createKeyedMutex(),
    writer: createStatusWriter(kube, onWrite, log),
    readIdentity: () => readTemporalIdentity(temporal.connection.workflowService, temporal.namespace),
    silenceMs: config.silence,
    createReader: readerFactoryOf(parts.kube),
    hasAdmission: config['webhook-port'] !== undefined,
    acceptsSignalVerbs: config['unsealed-steering'] === 'All',
  };
}

const serveAdmission = (
  { config, kube, log, operator, tracing }: OperatorDependencies,
  metrics: BridgeMetrics,
): Promise<AdmissionWebhook | undefined> =>
  setUpWebhook(config, {
    kube,
    log,
    metrics,
    tracing,
    kinds: [],
    rules: () => flowRules(operator, createAccessChecker(kube), readerFactoryOf(kube)),
    secret: `${operatorInstallationName(operator)}-tls`,
    configurations: (options) => flowWebhooks(operator, options),
  });
