/** Maximum number of concurrent calls per lane (F3.8). */
const MAX_CALLS = 8;

/**
 * A lane is a group of objects that share a concurrency limit. It keeps the objects of one slow peer from using up a
 * worker.
 */
export interface ConcurrencySlots {
  /** Runs `work`, or returns undefined immediately if the lane is full. */
  run<T>(lane: string, work: () => Promise<T>): Promise<T | undefined>;
}

export function createConcurrencySlots(): ConcurrencySlots {
  const lanes = new Map<string, { calls: number }>();
  return {
    async run(name, work) {
      const lane = lanes.get(name) ?? { calls: 0 };
      if (lane.calls >= MAX_CALLS) return undefined;
      lanes.set(name, lane);
      lane.calls += 1;
      try {
        return await work();
      } finally {
        lane.calls -= 1;
        if (lane.calls === 0) lanes.delete(name);
      }
    },
  };
}
