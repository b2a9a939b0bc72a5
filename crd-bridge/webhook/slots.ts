/** A semaphore with a bounded waiting list. */
export interface ReviewSlots {
  /**
   * Waits for a slot.
   *
   * @returns a function that releases the slot, or undefined if the waiting list is full or the wait timed out
   */
  take(): Promise<(() => void) | undefined>;
}

/** Slots are granted in FIFO order. */
export function createReviewSlots(options: {
  concurrency: number;
  waiting: number;
  timeoutMs: number;
}): ReviewSlots {
  const queue = new Set<() => void>();
  let free = options.concurrency;

  function createRelease(): () => void {
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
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
        return Promise.resolve(createRelease());
      }
      if (queue.size >= options.waiting) return Promise.resolve(undefined);
      return new Promise((resolve) => {
        const start = (): void => {
          clearTimeout(timer);
          resolve(createRelease());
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
