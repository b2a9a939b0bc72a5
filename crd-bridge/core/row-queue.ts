import { KubeError } from '../../kube/error.js';
import { createQueue } from './queue.js';
import type { WorkQueue } from './queue.js';
import type { Work } from './row.js';
import type { Services } from './services.js';

const BACKOFF = { minMs: 100, maxMs: 60_000 };

/** Creates a controller's work queue. Different objects are reconciled concurrently, and each object sequentially. */
export function createRowQueue(
  kind: string,
  work: Pick<Work, 'logFields' | 'rank' | 'reconcile'>,
  {
    config,
    log,
    metrics,
    mutex,
  }: Pick<Services, 'log' | 'metrics' | 'mutex'> & { config: { concurrency: number } },
): WorkQueue {
  const queue = createQueue({
    concurrency: config.concurrency,
    backoff: BACKOFF,
    atLeastMs: (error) => (error instanceof KubeError ? error.retryAfterMs : undefined),
    ...(work.rank !== undefined && { rank: work.rank.bind(work) }),
    handle: (key) => {
      const stop = metrics.reconcile.startTimer({ kind });
      return mutex.run(`${kind} ${key}`, () => work.reconcile(key)).finally(stop);
    },
    onError: (key, error, attempt) => {
      metrics.errors.inc({ kind });
      log.warn(
        { kind, object: key, ...work.logFields?.(key), attempt, err: error },
        'reconcile failed; retrying',
      );
    },
  });
  metrics.watchDepth(kind, () => queue.depth);
  return queue;
}
