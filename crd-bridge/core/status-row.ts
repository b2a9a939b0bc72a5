import type { Cacheable, Informer } from '../../kube/informer.js';
import { keyOf } from './object-ref.js';
import { objectOf, wakeOn } from './row.js';
import type { Row, Wake } from './row.js';
import type { Services } from './services.js';

/** Options for a kind whose objects are validated and have a status, but no runs. */
export interface StatusRowOptions<T extends Cacheable> extends Pick<Row, 'review'> {
  cache: Informer<T>;
  /** @returns the requeue delay in milliseconds, if any */
  reconcile: (object: T) => Promise<number | undefined>;
  /** Additional watches that enqueue an object. */
  wakes?: readonly Wake[];
  /** Called after the object has been deleted. */
  gone?: (object: T) => void;
}

export function statusRow<T extends Cacheable>(
  { gate }: Pick<Services, 'gate'>,
  options: StatusRowOptions<T>,
): Row {
  const { cache, reconcile, wakes = [], gone, review } = options;
  const own = wakeOn(cache, (change) => {
    if (change.kind === 'set') return [keyOf(change.object)];
    gone?.(change.object);
    return [];
  });
  return {
    cache: cache,
    work: {
      async reconcile(key) {
        const object = objectOf(cache, key);
        return object === undefined || gate.closed() !== undefined ? undefined : reconcile(object);
      },
      wakes: [own, ...wakes],
      due: () => cache.list().map(keyOf),
    },
    ...(review !== undefined && { review }),
  };
}
