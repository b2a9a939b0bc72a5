import type { Cacheable, Informer } from '../../../kube/informer.js';
import { keyOf } from '../object-ref.js';
import { getCachedObject, enqueueOn } from '../controller.js';
import type { Controller, WatchHandler } from '../controller.js';
import type { Services } from '../services.js';

/** Options for a kind whose objects are validated and have a status, but no runs. */
export interface StatusControllerOptions<T extends Cacheable> extends Pick<Controller, 'review'> {
  cache: Informer<T>;
  /** @returns the requeue delay in milliseconds, if any */
  reconcile: (object: T) => Promise<number | undefined>;
  /** Additional watches that enqueue an object. */
  watches?: readonly WatchHandler[];
  /** Called after the object has been deleted. */
  onDeleted?: (object: T) => void;
}

export function createStatusController<T extends Cacheable>(
  { gate }: Pick<Services, 'gate'>,
  options: StatusControllerOptions<T>,
): Controller {
  const { cache, reconcile, watches = [], onDeleted, review } = options;
  const own = enqueueOn(cache, (change) => {
    if (change.kind === 'set') return [keyOf(change.object)];
    onDeleted?.(change.object);
    return [];
  });
  return {
    cache: cache,
    reconciler: {
      async reconcile(key) {
        const object = getCachedObject(cache, key);
        return object === undefined || gate.closed() !== undefined ? undefined : reconcile(object);
      },
      watches: [own, ...watches],
      resyncKeys: () => cache.list().map(keyOf),
    },
    ...(review !== undefined && { review }),
  };
}
