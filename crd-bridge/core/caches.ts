import { errorMessage } from '../../api/core/errors.js';
import { createInformer } from '../../kube/informer.js';
import type { Cacheable, Informer, InformerOptions } from '../../kube/informer.js';
import type { KubeClient } from '../../kube/client.js';
import type { Log } from './log.js';
import type { CacheMetrics } from './metrics.js';

/** How often a cache is compared with the API server, to detect missed watch events. */
const CHECK_INTERVAL_MS = 600_000;

/** Creates an informer cache for a kind. */
export type CacheFactory = <T extends Cacheable>(
  of: Pick<InformerOptions<T>, 'apiVersion' | 'kind' | 'trim' | 'labelSelector' | 'isOptional'>,
) => Informer<T>;

/** All informer caches of a bridge. */
export interface Caches {
  /** Creates a cache. Caches created after `run` are not started. */
  cache: CacheFactory;
  /** Lists and watches for all caches until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<unknown>;
  whenSynced(): Promise<unknown>;
  /** The caches that are not synced yet, each with its last error. */
  missing(): string[];
}

/** Maximum number of objects named in one log line. */
const NAMED_OBJECTS = 10;

/** Creates caches that log their errors. */
export function createCaches(options: { kube: KubeClient; log: Log; metrics: CacheMetrics }): Caches {
  const { kube, log, metrics } = options;
  const informers: Informer[] = [];
  const lastErrors = new Map<string, string>();

  function cache<T extends Cacheable>(of: Parameters<typeof createInformer<T>>[0]): Informer<T> {
    const { kind } = of;
    const informer = createInformer<T>({
      ...of,
      onError: (error) => {
        lastErrors.set(kind, errorMessage(error));
        metrics.failed(kind);
        log.warn({ kind, err: error }, 'watch failed; retrying');
      },
      onActivity: (by) => {
        metrics.received(kind, by);
      },
      check: {
        everyMs: CHECK_INTERVAL_MS,
        onRepair: (objects) => {
          metrics.repaired(kind, objects.length);
          log.warn(
            { kind, count: objects.length, objects: objects.slice(0, NAMED_OBJECTS) },
            'a watch missed changes; the objects were read again',
          );
        },
      },
    });
    metrics.watchSize(kind, () => informer.size);
    informers.push(informer);
    return informer;
  }

  return {
    cache: (of) => cache({ ...of, kube }),
    run: (signal) => Promise.all(informers.map((informer) => informer.run(signal))),
    whenSynced: () => Promise.all(informers.map((informer) => informer.whenSynced())),
    missing: () =>
      informers
        .filter(({ synced }) => !synced)
        .map(({ kind }) => {
          const error = lastErrors.get(kind);
          return `${kind}: not listed yet${error === undefined ? '' : ` (${error})`}`;
        }),
  };
}
