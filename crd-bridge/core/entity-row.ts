import { activityInfo } from '@temporalio/activity';
import type { Cacheable, Informer } from '../../kube/informer.js';
import { ENTITY_SIGNALS } from '../../workflows/core/contract-entity.js';
import { sealedRetirement } from '../../workflows/core/sealed-entity.js';
import { createEntityController } from './entity-controller.js';
import type { EntityController } from './entity-controller.js';
import { createEntityMirror } from './entity-mirror.js';
import type { EntityProjection } from './entity-mirror.js';
import type { EntityKind } from './entity.js';
import { orphansOf } from './orphans.js';
import { createRowQueue } from './row-queue.js';
import { keyOf } from './object-ref.js';
import { objectOf, wakeOn } from './row.js';
import type { Row, Wake } from './row.js';
import type { Services } from './services.js';

/** Options for a kind whose objects are each managed by a workflow for their whole lifetime. */
export interface EntityRowOptions<T extends Cacheable> extends Pick<Row, 'activities' | 'review' | 'sweeps'> {
  cache: Informer<T>;
  kind: EntityKind<T>;
  projection: EntityProjection<T>;
  /** Wraps each reconcile, for work that the bridge does for an object without its workflow. */
  around?: (object: T, reconcile: () => Promise<number | undefined>) => Promise<number | undefined>;
  /** Additional watches that enqueue an object. */
  wakes?: readonly Wake[];
  /** Watches that send the refresh signal to an object's workflow. They cost neither a reconcile nor a worker slot. */
  looks?: readonly Wake[];
}

/** Creates the controller of an entity kind, with its reconciler and orphan sweep. */
export function entityRow<T extends Cacheable>(services: Services, options: EntityRowOptions<T>): Row {
  const { config, runs, sealer, workflows } = services;
  const { cache, kind, review, activities, around = (_object, reconcile) => reconcile() } = options;
  const controller = createEntityController({
    ...services,
    kind,
    cache,
    where: () => runs.where(),
    seal: sealer.seal,
    verify: sealer.verify,
    silenceMs: config.silence,
    onStart: () => {
      services.metrics.starts.inc();
    },
  });
  const looks = createLooks(services, options, controller);
  let departures = 0;
  const orphans = orphansOf(services, {
    cache,
    departures: () => departures,
    idPrefix: kind.idPrefix,
    workflowType: kind.workflowType,
    stop: (workflowId, { reason = '' }, { namespace, name, uid }) => {
      const entity = { cluster: services.cluster, kind: cache.kind, namespace, name, uid };
      const seal = sealer.seal('retire', sealedRetirement(entity, { reason }));
      return workflows.signal(workflowId, ENTITY_SIGNALS.retire, { reason, seal });
    },
  });
  const own = wakeOn(cache, ({ kind: change, object }) => {
    if (change === 'set') return [keyOf(object)];
    departures += 1;
    controller.forget(object.metadata.uid ?? '');
    return [];
  });
  return {
    cache: cache,
    work: {
      async reconcile(key) {
        const object = objectOf(cache, key);
        return object === undefined ? undefined : around(object, () => controller.reconcile(object));
      },
      wakes: [own, looks, ...(options.wakes ?? [])],
      due: () => cache.list().map(keyOf),
      stop: () => looks.stop(),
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
      heard: ({ object }) => {
        controller.heard(object.uid);
      },
    },
    ...(activities !== undefined && { activities }),
    sweeps: [orphans, ...(options.sweeps ?? [])],
    ...(review !== undefined && { review }),
  };
}

/** Sends refresh signals. If an object's workflow has ended, the object is enqueued so that its next epoch starts. */
function createLooks<T extends Cacheable>(
  services: Services,
  { cache, looks = [] }: EntityRowOptions<T>,
  controller: EntityController<T>,
): Wake & { stop: () => Promise<void> } {
  let bringUp: ((key: string) => void) | undefined;
  const reconcile = async (key: string): Promise<undefined> => {
    const object = objectOf(cache, key);
    if (object !== undefined && !(await controller.look(object))) bringUp?.(key);
    return undefined;
  };
  const queue = createRowQueue(`${cache.kind} looks`, { reconcile }, services);
  return {
    connect(objects) {
      bringUp = (key) => objects.add(key);
      for (const look of looks) look.connect(queue);
    },
    stop: () => queue.stop(),
  };
}
