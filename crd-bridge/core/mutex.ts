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

interface Lane {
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
  const lanes = new Map<string, Lane>();

  function laneOf(key: string): Lane {
    const known = lanes.get(key);
    if (known !== undefined) return known;
    const lane: Lane = { tail: Promise.resolve(), pending: 0, since: now() };
    lanes.set(key, lane);
    return lane;
  }

  return {
    run(key, work) {
      const lane = laneOf(key);
      lane.pending += 1;
      const begin = (): ReturnType<typeof work> => {
        lane.since = now();
        return work();
      };
      const end = (): void => {
        lane.pending -= 1;
        if (lane.pending === 0) lanes.delete(key);
      };
      const result = lane.tail.then(begin, begin);
      lane.tail = result.then(end, end);
      return result;
    },
    load() {
      let pending = 0;
      let since = Number.POSITIVE_INFINITY;
      for (const lane of lanes.values()) {
        pending += lane.pending;
        since = Math.min(since, lane.since);
      }
      const held = lanes.size;
      return { held, waiting: pending - held, longestHeldMs: held === 0 ? 0 : Math.max(0, now() - since) };
    },
  };
}
