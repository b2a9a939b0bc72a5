import type { Cause } from './outcome.js';

/** Runs `body` for each item in order, at most `limit` at a time. Rejects if any call rejects. */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  limit: number,
  body: (item: Item) => Promise<void>,
): Promise<void> {
  const queue = items.values();
  const runSlot = async (): Promise<void> => {
    // All slots share one iterator.
    for (const item of queue) await body(item);
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, runSlot));
}

/** The decision for a pending item: start it when a slot is free, keep waiting, or skip it with a cause. */
export type ScheduleDecision = 'start' | 'wait' | Cause;

/** Keeps new work from starting, while work in progress continues. */
export interface StartGate {
  isClosed: () => boolean;
  /** Never rejects. Await it only if the gate is closed, because recorded histories have no await there. */
  opened: () => Promise<void>;
}

export interface SchedulerOptions {
  gate?: StartGate;
  /**
   * The items in list order. Only Pending items are considered, so `start` and `skip` must change the phase
   * synchronously.
   */
  items: readonly { readonly phase: string }[];
  /** Maximum number of items that run concurrently. */
  limit: number;
  /** Called before each pass over the items. It returns the function that decides on each item during that pass. */
  createDecider: () => (index: number) => ScheduleDecision;
  /** @param release makes the scheduler treat the item as ended, although its promise is still pending */
  start: (index: number, release: () => void) => Promise<void>;
  skip: (index: number, cause: Cause) => void;
  /** Called after an item ends, before the next pass. */
  ended?: () => void;
}

/**
 * Starts items as they become ready and slots become free, until none is running and none can start. `createDecider`
 * determines what waits and when to stop. To stop, it returns a cause for every remaining item.
 */
export async function runWhenReady({
  items,
  limit,
  createDecider,
  start,
  skip,
  ended,
  gate,
}: SchedulerOptions): Promise<void> {
  const running = new Map<number, Promise<void>>();
  let wake = (): void => undefined;
  const release = (index: number): void => {
    running.delete(index);
    wake();
  };
  for (;;) {
    let skipped = false;
    let opened: Promise<void> | undefined;
    const decideItem = createDecider();
    for (const [index, item] of items.entries()) {
      if (item.phase !== 'Pending') continue;
      const decision = decideItem(index);
      if (decision === 'wait' || (decision === 'start' && running.size >= limit)) continue;
      if (decision === 'start' && gate?.isClosed() === true) {
        opened ??= gate.opened();
      } else if (decision === 'start') {
        running.set(
          index,
          start(index, () => release(index)).finally(() => running.delete(index)),
        );
      } else {
        skip(index, decision);
        skipped = true;
      }
    }
    // Dependents that come earlier in the list need another pass.
    if (skipped) continue;
    if (running.size === 0 && opened === undefined) return;
    const released = new Promise<void>((resolve) => {
      wake = resolve;
    });
    await Promise.race([...running.values(), released, ...(opened === undefined ? [] : [opened])]);
    ended?.();
  }
}
