/** The activity slots of a process. Unlike Temporal's fixed number, they leave out attempts that hang on a target. */
import { activityInfo } from '@temporalio/activity';
import type { ActivitySlotInfo, CustomSlotSupplier, SlotPermit } from '@temporalio/worker';
import type { SlotExemptions } from '../activities/core/slots.js';

/** The most exemptions per task queue. An attempt that hangs still needs memory, a socket and heartbeats. */
export const MAX_EXEMPT_SLOTS = 2000;

export interface ActivitySlots extends SlotExemptions {
  /** @param reportFree receives the number of slots that run no activity, whenever it changes */
  supplierFor(
    taskQueue: string,
    size: number,
    reportFree: (free: number) => void,
  ): CustomSlotSupplier<ActivitySlotInfo>;
}

export function createActivitySlots(
  currentQueue: () => string = () => activityInfo().taskQueue,
): ActivitySlots {
  const pools = new Map<string, SlotPool>();
  const awaited = new Map<string, number>();
  return {
    supplierFor(taskQueue, size, reportFree) {
      const pool = createSlotPool(size, reportFree);
      pools.set(taskQueue, pool);
      return pool.supplier;
    },
    exempt(target) {
      const pool = pools.get(currentQueue());
      const add = (change: number): void => {
        const count = (awaited.get(target) ?? 0) + change;
        if (count === 0) awaited.delete(target);
        else awaited.set(target, count);
        pool?.addExempt(change);
      };
      add(1);
      return () => add(-1);
    },
    isAwaited: (target) => awaited.has(target),
  };
}

interface SlotPool {
  supplier: CustomSlotSupplier<ActivitySlotInfo>;
  addExempt: (change: number) => void;
}

function createSlotPool(size: number, reportFree: (free: number) => void): SlotPool {
  /** A poll reserves a slot before it has a task to use it for. */
  const count = { reserved: 0, used: 0, exempt: 0 };
  const waiters = new Set<(permit: SlotPermit) => void>();
  const capacity = (): number => size + Math.min(count.exempt, MAX_EXEMPT_SLOTS);
  const tryReserveSlot = (): SlotPermit | null => {
    if (count.reserved >= capacity()) return null;
    count.reserved += 1;
    return {};
  };
  const changed = (): void => {
    reportFree(Math.max(0, capacity() - count.used));
    for (const grant of waiters) {
      const permit = tryReserveSlot();
      if (permit === null) return;
      waiters.delete(grant);
      grant(permit);
    }
  };
  const waitForSlot = (signal: AbortSignal): Promise<SlotPermit> =>
    new Promise((resolve, reject) => {
      waiters.add(resolve);
      signal.addEventListener('abort', () => waiters.delete(resolve) && reject(signal.reason as Error), {
        once: true,
      });
    });
  changed();
  return {
    addExempt(change) {
      count.exempt += change;
      changed();
    },
    supplier: {
      type: 'custom',
      tryReserveSlot,
      async reserveSlot(_, signal) {
        signal.throwIfAborted();
        return tryReserveSlot() ?? (await waitForSlot(signal));
      },
      markSlotUsed() {
        count.used += 1;
        changed();
      },
      releaseSlot({ slotInfo }) {
        count.reserved -= 1;
        if (slotInfo) count.used -= 1;
        changed();
      },
    },
  };
}
