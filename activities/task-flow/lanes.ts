/** Most calls of one lane at once (F3.8). */
const MAX_CALLS = 8;

/** Keeps the objects of one slow peer from occupying a worker. */
export interface Lanes {
  /** Does the work; answers undefined at once if the lane is full. */
  run<T>(lane: string, work: () => Promise<T>): Promise<T | undefined>;
}

/** The lanes of one worker. */
export function createLanes(): Lanes {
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
