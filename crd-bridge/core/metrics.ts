import { Counter, Gauge, Registry } from 'prom-client';
import type { Histogram } from 'prom-client';
import { createHistogram } from '../../runtime/metrics/histogram.js';
import { createCallbackGauge } from './callback-gauge.js';
import type { MutexLoad } from './queue/mutex.js';
import type { OnWrite } from './status/writer.js';

/** The bridge's metrics that apply to all kinds. Each system adds its own to the same registry. */
export interface BridgeMetrics extends QueueMetrics, MirrorMetrics, AdmissionMetrics {
  registry: Registry;
  starts: Counter;
  onWrite: OnWrite;
  caches: CacheMetrics;
  /** Records whether Temporal responded to the last check. */
  temporalAnswered: (answered: boolean) => void;
}

export function createBridgeMetrics(registry: Registry = new Registry()): BridgeMetrics {
  const registers = [registry];
  const writes = new Counter({
    name: 'drover_bridge_api_writes_total',
    help: 'Writes to the Kubernetes API, by kind of object, verb and result (ok, conflict, error).',
    labelNames: ['kind', 'verb', 'result'] as const,
    registers,
  });
  return {
    registry,
    starts: new Counter({
      name: 'drover_bridge_runs_started_total',
      help: 'Number of runs started.',
      registers,
    }),
    onWrite: (write) => {
      writes.inc(write);
    },
    ...queueMetrics(registry),
    ...mirrorMetrics(registry),
    ...admissionMetrics(registry),
    caches: cacheMetrics(registry),
    temporalAnswered: temporalMetrics(registry),
  };
}

interface QueueMetrics {
  errors: Counter<'kind'>;
  reconcile: Histogram<'kind'>;
  /** Reports the number of objects waiting to start, read at each scrape. */
  watchWaiting: (read: () => number) => void;
  /** Reports the depth of a queue, read at each scrape. */
  watchDepth: (kind: string, depth: () => number) => void;
  /** Reports the load of the mutex, read at each scrape. */
  watchLocks: (load: () => MutexLoad) => void;
}

function queueMetrics(registry: Registry): QueueMetrics {
  const registers = [registry];
  const depths = createCallbackGauge(registry, {
    name: 'drover_bridge_queue_depth',
    help: 'Number of objects that are queued or being reconciled.',
    labelNames: ['kind'],
  });
  const waits = createCallbackGauge(registry, {
    name: 'drover_bridge_starts_waiting',
    help: 'Number of objects waiting to start until workers have picked up earlier runs.',
    labelNames: [],
  });
  const locks = createCallbackGauge(registry, {
    name: 'drover_bridge_locks',
    help: 'Per-object locks in this replica, by state (held, waiting).',
    labelNames: ['state'],
  });
  const longest = createCallbackGauge(registry, {
    name: 'drover_bridge_lock_longest_held_seconds',
    help: 'Age of the longest-held lock; 0 if no lock is held.',
    labelNames: [],
  });
  return {
    errors: new Counter({
      name: 'drover_bridge_reconcile_errors_total',
      help: 'Number of reconciles that failed and were requeued.',
      labelNames: ['kind'] as const,
      registers,
    }),
    reconcile: createHistogram(registry, {
      name: 'drover_bridge_reconcile_seconds',
      help: 'Duration of one reconcile.',
      labelNames: ['kind'] as const,
      buckets: [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10],
    }),
    watchWaiting: (read) => {
      waits.add(() => [[{}, read()]]);
    },
    watchDepth: (kind, read) => {
      depths.add(() => [[{ kind }, read()]]);
    },
    watchLocks: (load) => {
      locks.add(() => {
        const { held, waiting } = load();
        return [
          [{ state: 'held' }, held],
          [{ state: 'waiting' }, waiting],
        ];
      });
      longest.add(() => [[{}, load().longestHeldMs / 1000]]);
    },
  };
}

interface MirrorMetrics {
  updates: Counter<'kind'>;
  /** Time from a run sending an update until it is written, by kind of object and verb. */
  mirrorLag: Histogram<'kind' | 'verb'>;
}

function mirrorMetrics(registry: Registry): MirrorMetrics {
  const registers = [registry];
  return {
    updates: new Counter({
      name: 'drover_bridge_updates_total',
      help: 'Updates received from runs, by kind (mirror, finish).',
      labelNames: ['kind'] as const,
      registers,
    }),
    mirrorLag: createHistogram(registry, {
      name: 'drover_bridge_mirror_lag_seconds',
      help: 'Time from when a run sends an update until it is written, failed attempts included, by kind of object and verb (mirror, finish, record, release).',
      labelNames: ['kind', 'verb'] as const,
      buckets: [0.03, 0.1, 0.3, 1, 3, 10, 30, 100, 300],
    }),
  };
}

interface AdmissionMetrics {
  reviews: Histogram<'kind' | 'operation' | 'result'>;
  reviewFailures: Counter<'reason'>;
  certificateStart: Gauge;
  certificateExpiry: Gauge;
}

function admissionMetrics(registry: Registry): AdmissionMetrics {
  const registers = [registry];
  return {
    reviews: createHistogram(registry, {
      name: 'drover_bridge_admission_seconds',
      help: 'Duration of one admission review, by kind of object, operation and result (allowed, refused, error).',
      labelNames: ['kind', 'operation', 'result'] as const,
      buckets: [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3],
    }),
    reviewFailures: new Counter({
      name: 'drover_bridge_admission_failures_total',
      help: 'Admission reviews that got no response, by reason: busy (too many concurrent reviews), late (timeout), error (internal error), invalid (malformed request). The failure policy then applies.',
      labelNames: ['reason'] as const,
      registers,
    }),
    certificateStart: new Gauge({
      name: 'drover_bridge_webhook_certificate_start_timestamp_seconds',
      help: 'Start of the validity period of the webhook serving certificate; 0 if none is served.',
      registers,
    }),
    certificateExpiry: new Gauge({
      name: 'drover_bridge_webhook_certificate_expiry_timestamp_seconds',
      help: 'Expiry time of the webhook serving certificate; 0 if none is served.',
      registers,
    }),
  };
}

export interface CacheMetrics {
  /** A list or a watch failed. */
  failed: (kind: string) => void;
  /** Objects were read again after a watch missed their changes. */
  repaired: (kind: string, objects: number) => void;
  /** A list completed or a watch event arrived. */
  received: (kind: string, by: 'list' | 'watch') => void;
  /** Reports the number of cached objects, read at each scrape. */
  watchSize: (kind: string, size: () => number) => void;
}

function cacheMetrics(registry: Registry): CacheMetrics {
  const registers = [registry];
  const labelNames = ['kind'] as const;
  const failures = new Counter({
    name: 'drover_bridge_cache_failures_total',
    help: 'Failed list and watch requests, by kind; they are retried.',
    labelNames,
    registers,
  });
  const repairs = new Counter({
    name: 'drover_bridge_cache_repairs_total',
    help: 'Objects that were read again because a watch missed a change.',
    labelNames,
    registers,
  });
  const sizes = createCallbackGauge(registry, {
    name: 'drover_bridge_cache_objects',
    help: 'Number of cached objects, by kind.',
    labelNames,
  });
  const last = {
    list: new Map<string, number>(),
    watch: new Map<string, number>(),
  };
  const times = (name: string, help: string, of: ReadonlyMap<string, number>): void => {
    createCallbackGauge(registry, { name, help, labelNames }).add(() =>
      [...of].map(([kind, at]) => [{ kind }, at / 1000] as const),
    );
  };
  times(
    'drover_bridge_cache_last_list_timestamp_seconds',
    'Time of the last completed list, by kind.',
    last.list,
  );
  times(
    'drover_bridge_cache_last_event_timestamp_seconds',
    'Time of the last watch event, by kind; an idle API server sends one about once a minute.',
    last.watch,
  );
  return {
    failed: (kind) => {
      failures.inc({ kind });
    },
    repaired: (kind, objects) => {
      repairs.inc({ kind }, objects);
    },
    received: (kind, by) => {
      last[by].set(kind, Date.now());
    },
    watchSize: (kind, size) => {
      sizes.add(() => [[{ kind }, size()]]);
    },
  };
}

function temporalMetrics(registry: Registry): BridgeMetrics['temporalAnswered'] {
  const reachable = new Gauge({
    name: 'drover_bridge_temporal_reachable',
    help: 'Whether Temporal responded to the last check (1 or 0). The check runs every ten seconds.',
    registers: [registry],
  });
  return (answered) => {
    reachable.set(answered ? 1 : 0);
  };
}
