import { setMaxListeners } from 'node:events';
import { hostname } from 'node:os';
import { Worker } from '@temporalio/worker';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import type { RescueObject } from '../../../api/task-flow/rescue.js';
import { readTemporalIdentity } from '../../../client/runs/temporal-identity.js';
import { createAccess } from '../../../crd-bridge/core/access.js';
import { createCaches } from '../../../crd-bridge/core/caches.js';
import type { CacheMaker } from '../../../crd-bridge/core/caches.js';
import { createEventRecorder } from '../../../crd-bridge/core/events.js';
import { createGate } from '../../../crd-bridge/core/gate.js';
import { createMetrics } from '../../../crd-bridge/core/metrics.js';
import type { BridgeMetrics } from '../../../crd-bridge/core/metrics.js';
import { createKeyedMutex } from '../../../crd-bridge/core/mutex.js';
import { createRowQueue } from '../../../crd-bridge/core/row-queue.js';
import { signsOfLife } from '../../../runtime/signs-of-life.js';
import { createStatusWriter } from '../../../crd-bridge/core/status-writer.js';
import { createBridgeActivity } from '../../../crd-bridge/task-flow/activity.js';
import type { FlowBridge, Served } from '../../../crd-bridge/task-flow/parts.js';
import { rescueWork } from '../../../crd-bridge/task-flow/rescue.js';
import { flowRules, flowWebhooks, installationName } from '../../../crd-bridge/task-flow/review.js';
import { flowWork } from '../../../crd-bridge/task-flow/row.js';
import { setUpWebhook } from '../../../crd-bridge/webhook/setup.js';
import type { AdmissionWebhook } from '../../../crd-bridge/webhook/webhook.js';
import { runWorker } from '../../../runtime/run-worker.js';
import { bridgeQueue, operatorQueue } from '../../../workflows/task-flow/contract.js';
import { workerOptions } from './half.js';
import type { Half, HalfParts } from './half.js';

const CACHE_CHECK_MS = 600_000;
const GATE_MS = 2000;

/**
 * Starts the operator's bridge, which watches objects, keeps their workflows running, writes their status and serves
 * admission webhooks.
 */
export async function startBridge(parts: HalfParts): Promise<Half> {
  const { cluster, config, kube, log, operator } = parts;
  const stopping = new AbortController();
  const { signal } = stopping;
  setMaxListeners(0, signal);
  const metrics = createMetrics(parts.registry);
  const caches = createCaches({ kube, log, checkMs: CACHE_CHECK_MS, metrics: metrics.caches });
  const bridge = assemble(parts, caches.cache, metrics);
  const { gate, mutex } = bridge;
  const rows = [
    ...[...bridge.served].map(([kind, served]) => ({ kind, work: flowWork(bridge, served) })),
    { kind: operator.rescue.kind, work: rescueWork(bridge) },
  ].map(({ kind, work }) => ({ work, queue: createRowQueue(kind, work, { config, log, metrics, mutex }) }));
  const worker = await Worker.create({
    ...workerOptions(parts),
    taskQueue: bridgeQueue(operatorQueue(cluster, operator.name)),
    activities: { default: createBridgeActivity(bridge) },
    interceptors: { activity: [signsOfLife] },
  });
  gate.onOpen(() => {
    for (const { work, queue } of rows) for (const key of work.due()) queue.add(key);
  });
  const watching = Promise.all([caches.run(signal), gate.run(signal)]);
  let webhook: AdmissionWebhook | undefined;
  const done = Promise.all([caches.whenSynced(), gate.whenOpen()]).then(async () => {
    if (signal.aborted) return;
    for (const { work, queue } of rows) for (const wake of work.wakes) wake.connect(queue);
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
      if (worker.getState() === 'RUNNING') {
        worker.shutdown();
        await done;
      }
      await Promise.all(rows.map(({ queue }) => queue.stop()));
      await bridge.events.flush();
      stopping.abort();
      await Promise.all([watching, webhook?.stop()]);
    },
  };
}

function assemble(parts: HalfParts, cache: CacheMaker, { onWrite }: BridgeMetrics): FlowBridge {
  const { config, guard, kube, log, operator, temporal } = parts;
  const served = operator.definitions.map((definition): [string, Served] => [
    definition.kind.kind,
    { definition, cache: cache<FlowObject>(definition.kind), known: new Map() },
  ]);
  return {
    ...parts,
    cache,
    served: new Map(served),
    rescues: cache<RescueObject>(operator.rescue),
    events: createEventRecorder({
      kube,
      onWrite,
      controller: installationName(operator),
      instance: hostname(),
      onError: (err) => log.warn({ err }, 'could not write an event'),
    }),
    gate: createGate({ look: guard.rival, openMs: GATE_MS, closedMs: GATE_MS, log }),
    mutex: createKeyedMutex(),
    writer: createStatusWriter(kube, onWrite),
    where: () => readTemporalIdentity(temporal.connection.workflowService, temporal.namespace),
    silenceMs: config.silence,
    hasAdmission: config['webhook-port'] !== undefined,
    takesSignals: config['unsealed-steering'] === 'All',
  };
}

const serveAdmission = (
  { config, kube, log, operator, tracing }: HalfParts,
  metrics: BridgeMetrics,
): Promise<AdmissionWebhook | undefined> =>
  setUpWebhook(config, {
    kube,
    log,
    metrics,
    tracing,
    kinds: [],
    rules: () => flowRules(operator, createAccess(kube)),
    secret: `${installationName(operator)}-tls`,
    configurations: (options) => flowWebhooks(operator, options),
  });
