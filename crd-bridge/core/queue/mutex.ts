/** Runs one task at a time per key, in FIFO order. */
export interface KeyedMutex {
  run<T>(key: string, work: () => Promise<T>): Promise<T>;
}

export interface MutexLoad {
  /** Number of running tasks, at most one per key. */
  held: number;
  /** Number of tasks waiting for another task with the same key. */
  waiting: number;
  /** How long the oldest running task has been running. 0 if none is running. */
  longestHeldMs: number;
}

/** A mutex that reports its load. */
export interface WatchedMutex extends KeyedMutex {
  load(): MutexLoad;
}

interface LockQueue {
  tail: Promise<unknown>;
  /** Number of running and waiting tasks. */
  pending: number;
  /** When the running task started, in Unix milliseconds. */
  since: number;
}

/**
 * Reconciles, mirrors and finishes of one object share this mutex, so that a process never causes resourceVersion
 * conflicts with itself. Always lock an execution before its plan.
 */
export function createKeyedMutex(now: () => number = Date.now): WatchedMutex {
  const queues = new Map<string, LockQueue>();

  function queueFor(key: string): LockQueue {
    const known = queues.get(key);
    if (known !== undefined) return known;
    const queue: LockQueue = { tail: Promise.resolve(), pending: 0, since: now() };
    queues.set(key, queue);
    return queue;
  }

  return {
    run(key, work) {
      const queue = queueFor(key);
      queue.pending += 1;
      const begin = (): ReturnType<typeof work> => {
        queue.since = now();
        return work();
      };
      const end = (): void => {
        queue.pending -= 1;
        if (queue.pending === 0) queues.delete(key);
      };
      const result = queue.tail.then(begin, begin);
      queue.tail = result.then(end, end);
      return result;
    },
    load() {
      let pending = 0;
      let since = Number.POSITIVE_INFINITY;
      for (const queue of queues.values()) {
        pending += queue.pending;
        since = Math.min(since, queue.since);
      }
      const held = queues.size;
      return { held, waiting: pending - held, longestHeldMs: held === 0 ? 0 : Math.max(0, now() - since) };
    },
  };
}
