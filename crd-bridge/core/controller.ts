/**
 * Controllers are the only interface between a system and the bridge. A controller defines the objects of a kind, how
 * they are reconciled, which other changes enqueue them, how their runs update status, and how admission reviews them.
 */
import type { Cacheable, Change, Informer } from '../../kube/informer.js';
import type { ReviewRequest, ReviewResponse } from './admission/review.js';
import type { MirrorHandler } from './status/mirror-endpoint.js';
import type { QueueRank, WorkQueue } from './queue/queue.js';

/** Enqueues a controller's keys when something changes. */
export interface WatchHandler {
  /** Called with the controller's queue once all caches are synced. */
  connect(queue: Pick<WorkQueue, 'add' | 'addAfter'>): void;
}

/** Reconciles a controller's objects by their `namespace/name` key. */
export interface Reconciler {
  /**
   * Reconciles an object. Level-triggered: the same call repairs any state that a crash left behind.
   *
   * @returns the requeue delay in milliseconds, if any
   */
  reconcile(key: string): Promise<number | undefined>;
  /** Default: all keys have the same rank. */
  rank?(key: string): QueueRank;
  /** Extra log fields for a key. */
  logFields?(key: string): Readonly<Record<string, string>>;
  watches: readonly WatchHandler[];
  /** The keys to enqueue on a resync: those that may need work although nothing has changed. */
  resyncKeys(): string[];
  /** Called once at shutdown, to stop anything that the controller started itself. */
  stop?(): Promise<void>;
}

/** A periodic background task. */
export interface Sweep {
  /** Runs until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

/** A server that a controller runs. */
export interface Endpoint {
  close(): Promise<void>;
}

/** The admission handlers of one kind. */
export interface KindReview {
  /** Validates CREATE, UPDATE and DELETE requests. */
  validate(request: ReviewRequest): Promise<ReviewResponse> | ReviewResponse;
  /** Records the requester on the object. Absent if objects of this kind are not stamped. */
  stamp?(request: ReviewRequest): Promise<ReviewResponse> | ReviewResponse;
}

/** Everything that the bridge runs for one kind. */
export interface Controller {
  readonly cache: Informer;
  /**
   * The queue's name in logs and metrics. Defaults to the kind. Set it if another API group has a kind with the same
   * name.
   */
  readonly name?: string;
  /** Absent if the objects are only read by other controllers. */
  readonly reconciler?: Reconciler;
  /** Absent if no run updates objects of this kind. */
  readonly mirror?: MirrorHandler;
  /** Additional activities on the bridge's task queue, by name. */
  readonly activities?: object;
  readonly sweeps?: readonly Sweep[];
  /** Called once, when all caches are synced. Absent if objects of the kind are not reviewed. */
  review?(): KindReview;
  /** Starts the controller's server, if it is enabled, before the caches are synced. A rejection stops the bridge. */
  serve?(): Promise<Endpoint | undefined>;
}

/**
 * Creates a watch that maps an informer's changes to keys to enqueue. `keys` is called for every existing object, and
 * then for every change.
 *
 * @param options.afterMs delay before the keys are enqueued (default none)
 */
export function enqueueOn<T extends Cacheable>(
  informer: Informer<T>,
  keys: (change: Change<T>) => Iterable<string>,
  options: { afterMs?: number } = {},
): WatchHandler {
  const { afterMs } = options;
  return {
    connect(queue) {
      informer.onChange((change) => {
        for (const key of keys(change)) {
          if (afterMs === undefined) queue.add(key);
          else queue.addAfter(key, afterMs);
        }
      });
    },
  };
}

export function getCachedObject<T extends Cacheable>(cache: Informer<T>, key: string): T | undefined {
  const [namespace = '', name = ''] = key.split('/');
  return cache.get(namespace, name);
}
