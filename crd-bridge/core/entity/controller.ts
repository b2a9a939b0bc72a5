import { activityInfo } from '@temporalio/activity';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { ENTITY_SIGNALS } from '../../../workflows/core/contract-entity.js';
import { sealedRetirement } from '../../../workflows/core/sealed-entity.js';
import { createEntityReconciler } from './reconciler.js';
import type { EntityReconciler } from './reconciler.js';
import { createEntityMirror } from './mirror.js';
import type { EntityProjection } from './mirror.js';
import type { EntityKind } from './entity.js';
import { createKindOrphanSweep } from '../run/orphans.js';
import { createControllerQueue } from '../queue/controller-queue.js';
import { keyOf } from '../object-ref.js';
import { getCachedObject, enqueueOn } from '../controller.js';
import type { Controller, WatchHandler } from '../controller.js';
import type { Services } from '../services.js';

/** Options for a kind whose objects are each managed by a workflow for their whole lifetime. */
export interface EntityControllerOptions<T extends Cacheable> extends Pick<
  Controller,
  'activities' | 'review' | 'sweeps'
> {
  cache: Informer<T>;
  kind: EntityKind<T>;
  projection: EntityProjection<T>;
  /** Wraps each reconcile, for work that the bridge does for an object without its workflow. */
  around?: (object: T, reconcile: () => Promise<number | undefined>) => Promise<number | undefined>;
  /** Additional watches that enqueue an object. */
  watches?: readonly WatchHandler[];
  /** Watches that send the refresh signal to an object's workflow. They cost neither a reconcile nor a worker slot. */
  refreshWatches?: readonly WatchHandler[];
}

/** Creates the controller of an entity kind, with its reconciler and orphan sweep. */
export function createEntityController<T extends Cacheable>(
  services: Services,
  options: EntityControllerOptions<T>,
): Controller {
  const { config, runs, sealer, workflows } = services;
  const { cache, kind, review, activities, around = (_object, reconcile) => reconcile() } = options;
  const reconciler = createEntityReconciler({
    ...services,
    kind,
    cache,
    readIdentity: () => runs.readIdentity(),
    seal: sealer.seal,
    verify: sealer.verify,
    silenceMs: config.silence,
    onStart: () => {
      services.metrics.starts.inc();
    },
  });
  const refresher = createRefresher(services, options, reconciler);
  let deletions = 0;
  const orphans = createKindOrphanSweep(services, {
    cache,
    deletions: () => deletions,
    idPrefix: kind.idPrefix,
    workflowType: kind.workflowType,
    stop: (workflowId, { reason = '' }, { namespace, name, uid }) => {
      const entity = { cluster: services.cluster, kind: cache.kind, namespace, name, uid };
      const seal = sealer.seal('retire', sealedRetirement(entity, { reason }));
      return workflows.signal(workflowId, ENTITY_SIGNALS.retire, { reason, seal });
    },
  });
  const own = enqueueOn(cache, ({ kind: change, object }) => {
    if (change === 'set') return [keyOf(object)];
    deletions += 1;
    reconciler.forget(object.metadata.uid ?? '');
    return [];
  });
  return {
    cache: cache,
    reconciler: {
      async reconcile(key) {
        const object = getCachedObject(cache, key);
        return object === undefined ? undefined : around(object, () => reconciler.reconcile(object));
      },
      watches: [own, refresher, ...(options.watches ?? [])],
      resyncKeys: () => cache.list().map(keyOf),
      stop: () => refresher.stop(),
    },
    mirror: {
      ...createEntityMirror({
        ...services,
        kind,
        cache,
        projection: options.projection,
        verify: sealer.verify,
        caller: () => activityInfo().workflowExecution,
      }),
      noteUpdate: ({ object }) => {
        reconciler.noteUpdate(object.uid);
      },
    },
    ...(activities !== undefined && { activities }),
    sweeps: [orphans, ...(options.sweeps ?? [])],
    ...(review !== undefined && { review }),
  };
}

/** Sends refresh signals. If an object's workflow has ended, the object is enqueued so that its next epoch starts. */
function createRefresher<T extends Cacheable>(
  services: Services,
  { cache, refreshWatches = [] }: EntityControllerOptions<T>,
  reconciler: EntityReconciler<T>,
): WatchHandler & { stop: () => Promise<void> } {
  let enqueue: ((key: string) => void) | undefined;
  const reconcile = async (key: string): Promise<undefined> => {
    const object = getCachedObject(cache, key);
    if (object !== undefined && !(await reconciler.signalRefresh(object))) enqueue?.(key);
    return undefined;
  };
  // The queue of refresh signals. Its name is a metric label value.
  const queue = createControllerQueue(`${cache.kind} looks`, { reconcile }, services);
  return {
    connect(objects) {
      enqueue = (key) => objects.add(key);
      for (const watch of refreshWatches) watch.connect(queue);
    },
    stop: () => queue.stop(),
  };
}
