import type { Cacheable, Informer } from '../../../kube/informer.js';
import type { RunKind } from '../kind.js';
import type { MirrorHandler } from '../status/mirror-endpoint.js';
import { createKindOrphanSweep } from './orphans.js';
import type { QueueRank } from '../queue/queue.js';
import { keyOf } from '../object-ref.js';
import { getCachedObject, enqueueOn } from '../controller.js';
import type { Controller, WatchHandler } from '../controller.js';
import { createRunReconciler } from './reconciler.js';
import type { Services } from '../services.js';
import { createStartLimiter } from './start-limiter.js';

/** Options for a kind whose objects each represent one finite piece of work. */
export interface RunControllerOptions<T extends Cacheable> extends Pick<
  Controller,
  'activities' | 'review' | 'sweeps'
> {
  cache: Informer<T>;
  kind: RunKind<T>;
  mirror: Omit<MirrorHandler, 'noteUpdate'>;
  /** How long a run sends no update even if a worker picks it up immediately. */
  quietMs: () => number;
  rank: (object: T) => QueueRank;
  /** How long a deleted object waits for its cancelled run. Defaults to `--delete-wait`. */
  deleteWaitMs?: number;
  /** Additional watches that enqueue an object. */
  watches?: readonly WatchHandler[];
  /** Wraps each reconcile, and may skip it. */
  around?: (object: T, reconcile: () => Promise<number | undefined>) => Promise<number | undefined>;
}

/** A run that no worker picks up holds its start slot for at most this long. */
const START_HOLD_MS = 60_000;

/** Creates the controller of a run kind, with its reconciler, start limiter and orphan sweep. */
export function createRunController<T extends Cacheable>(
  services: Services,
  options: RunControllerOptions<T>,
): Controller {
  const { config, runs, log, gate, tracing } = services;
  const { cache, kind, rank, review, around = (_, reconcile) => reconcile() } = options;
  let enqueue: (key: string) => void = () => undefined;
  const limiter = createStartLimiter({
    maxSlots: config['start-window'],
    holdMs: START_HOLD_MS,
    quietMs: options.quietMs,
    bridges: () => services.peers.count(),
    enqueue: (key) => {
      enqueue(key);
    },
  });
  services.metrics.watchWaiting(() => limiter.waiting);
  const reconciler = createRunReconciler({
    kind,
    limiter,
    runs,
    temporal: services.temporal,
    times: {
      silenceMs: config.silence,
      firstDescribeMs: Math.min(30_000, config.silence),
      deleteWaitMs: options.deleteWaitMs ?? config['delete-wait'],
    },
    log,
    tracing,
    onStart: () => {
      services.metrics.starts.inc();
    },
    canStart: () => gate.closed() === undefined,
    isFirst: (uid) => services.peers.isFirst(uid),
  });
  const orphans = createKindOrphanSweep(services, {
    cache,
    idPrefix: kind.idPrefix,
    workflowType: kind.workflowType,
  });

  /** Finished objects are never enqueued, so retaining many of them costs nothing here. */
  const needsNothing = (object: T): boolean => {
    const { ended, deleting, inherited } = kind.state(object);
    return ended && !deleting && !inherited;
  };
  const own = enqueueOn(cache, ({ kind: change, object }) => {
    if (change === 'gone' || kind.state(object).ended) reconciler.forget(object.metadata.uid ?? '');
    return change === 'gone' || needsNothing(object) ? [] : [keyOf(object)];
  });
  const connectLimiter: WatchHandler = {
    connect(queue) {
      enqueue = (key) => {
        queue.add(key);
      };
    },
  };
  return {
    cache: cache,
    reconciler: {
      async reconcile(key) {
        const object = getCachedObject(cache, key);
        return object === undefined ? undefined : around(object, () => reconciler.reconcile(object));
      },
      rank(key) {
        const object = getCachedObject(cache, key);
        return object === undefined ? 1 : rank(object);
      },
      logFields(key) {
        const object = getCachedObject(cache, key);
        return object === undefined ? {} : kind.logFields(object);
      },
      watches: [connectLimiter, own, ...(options.watches ?? [])],
      resyncKeys: () =>
        cache
          .list()
          .filter((object) => !needsNothing(object))
          .map(keyOf),
    },
    mirror: {
      ...options.mirror,
      noteUpdate: ({ object }) => {
        reconciler.noteUpdate(object.uid);
      },
    },
    ...(options.activities !== undefined && { activities: options.activities }),
    sweeps: [orphans, ...(options.sweeps ?? [])],
    ...(review !== undefined && { review }),
  };
}
