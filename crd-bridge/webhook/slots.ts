/** A semaphore with a bounded waiting list. */
export interface Slots {
  /**
   * Waits for a slot.
   *
   * @returns a function that releases the slot, or undefined if the waiting list is full or the wait timed out
   */
  take(): Promise<(() => void) | undefined>;
}

/** Slots are granted in FIFO order. */
export function createSlots(options: { atOnce: number; waiting: number; timeoutMs: number }): Slots {
  const queue = new Set<() => void>();
  let free = options.atOnce;

  function give(): () => void {
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      const [next] = queue;
      if (next === undefined) free += 1;
      else {
        queue.delete(next);
        next();
      }
    };
  }

  return {
    take() {
      if (free > 0) {
        free -= 1;
        return Promise.resolve(give());
      }
      if (queue.size >= options.waiting) return Promise.resolve(undefined);
      return new Promise((resolve) => {
        const start = (): void => {
          clearTimeout(timer);
          resolve(give());
        };
        const timer = setTimeout(() => {
          queue.delete(start);
          resolve(undefined);
        }, options.timeoutMs);
        queue.add(start);
      });
    },
  };
}
