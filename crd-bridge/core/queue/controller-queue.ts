import { KubeError } from '../../../kube/error.js';
import { createWorkQueue } from './queue.js';
import type { WorkQueue } from './queue.js';
import type { Reconciler } from '../controller.js';
import type { Services } from '../services.js';

const BACKOFF = { minMs: 100, maxMs: 60_000 };

/** Creates a controller's work queue. Different objects are reconciled concurrently, and each object sequentially. */
export function createControllerQueue(
  kind: string,
  reconciler: Pick<Reconciler, 'logFields' | 'rank' | 'reconcile'>,
  {
    config,
    log,
    metrics,
    mutex,
  }: Pick<Services, 'log' | 'metrics' | 'mutex'> & { config: { concurrency: number } },
): WorkQueue {
  const queue = createWorkQueue({
    concurrency: config.concurrency,
    backoff: BACKOFF,
    atLeastMs: (error) => (error instanceof KubeError ? error.retryAfterMs : undefined),
    ...(reconciler.rank !== undefined && { rank: reconciler.rank.bind(reconciler) }),
    handle: (key) => {
      const stop = metrics.reconcile.startTimer({ kind });
      return mutex.run(`${kind} ${key}`, () => reconciler.reconcile(key)).finally(stop);
    },
    onError: (key, error, attempt) => {
      metrics.errors.inc({ kind });
      log.warn(
        { kind, object: key, ...reconciler.logFields?.(key), attempt, err: error },
        'reconcile failed; retrying',
      );
    },
  });
  metrics.watchDepth(kind, () => queue.depth);
  return queue;
}
