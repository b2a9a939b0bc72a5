import { setImmediate as turn } from 'node:timers/promises';

export type Clock = ReturnType<typeof createClock>;

const START = Date.parse('2030-01-01T00:00:00Z');
const MAX_MS = 12 * 3_600_000;

/** A virtual clock that jumps to the next timer whenever nothing else can make progress. */
export function createClock() {
  let now = START;
  const timers: { at: number; fire: (() => void) | undefined }[] = [];
  const real: Promise<unknown>[] = [];
  const after = (ms: number, fire: () => void): (() => void) => {
    const timer: (typeof timers)[number] = { at: now + Math.max(0, ms), fire };
    timers.splice(timers.findLastIndex(({ at }) => at <= timer.at) + 1, 0, timer);
    return () => (timer.fire = undefined);
  };
  return {
    after,
    now: (): number => now,
    sleep: (ms: number) => new Promise<void>((resolve) => after(ms, resolve)),
    /** Wraps work that runs on real threads. Virtual time does not advance until it is done. */
    outside<T>(work: Promise<T>): Promise<T> {
      real.push(work.catch(() => undefined));
      return new Promise((resolve) => after(0, () => resolve(work)));
    },
    /** Advances time until the work is done. */
    async drive<T>(work: Promise<T>): Promise<T> {
      let isDone = false;
      void Promise.allSettled([work]).then(() => (isDone = true));
      for (await turn(); !isDone; await turn()) {
        await Promise.all(real.splice(0));
        const [next] = timers;
        if (next === undefined || now > START + MAX_MS) throw new Error('the work never finishes');
        now = next.at;
        for (const { fire } of timers.splice(0, timers.findLastIndex(({ at }) => at === now) + 1)) fire?.();
      }
      return work;
    },
  };
}
