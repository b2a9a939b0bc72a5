import { startLongTimer } from '../../../kube/long-timer.js';

/** At most one timer per key. */
export interface KeyTimers {
  /** Fires after a delay in milliseconds. If the key already has a timer, the earlier of the two is kept. */
  set(key: string, ms: number): void;
  clear(key: string): void;
  clearAll(): void;
}

/**
 * Creates in-memory timers.
 *
 * @param fire called with the key after its timer has expired and been removed
 */
export function createKeyTimers(fire: (key: string) => void): KeyTimers {
  const timers = new Map<string, { due: number; cancel: () => void }>();

  function clear(key: string): void {
    timers.get(key)?.cancel();
    timers.delete(key);
  }

  return {
    set(key, ms) {
      const due = Date.now() + ms;
      const known = timers.get(key);
      if (known !== undefined && known.due <= due) return;
      clear(key);
      const cancel = startLongTimer(ms, () => {
        timers.delete(key);
        fire(key);
      });
      timers.set(key, { due, cancel });
    },
    clear,
    clearAll() {
      for (const key of [...timers.keys()]) clear(key);
    },
  };
}
