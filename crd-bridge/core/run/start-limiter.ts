export interface StartLimiterOptions {
  /** Maximum number of runs that are started but not yet picked up. */
  maxSlots: number;
  /** A run that no worker picks up loses its slot after this long, so that it does not block others. */
  holdMs: number;
  /** How long a run sends no update even if a worker picks it up immediately (default 0). */
  quietMs?: () => number;
  /** The number of replicas that share the slots, because they all feed the same workers (default 1). */
  bridges?: () => number;
  /** Enqueues an object that has been given a slot. */
  enqueue: (key: string) => void;
  now?: () => number;
}

/** A two-core worker starts this many runs in about three seconds, which is how long a cancel then waits behind them. */
const FIRST_SLOTS = 40;
/** A move costs far more after its start. With more slots, hundreds would be under way, and their steps would time out. */
const MIN_SLOTS = 4;
/** A run that is picked up within this time did not queue behind others. */
const PROMPT_MS = 2000;
const LATE_MS = 5000;

/**
 * Limits how many runs are started but not yet picked up by a worker. A run that waits here costs nothing and can be
 * cancelled immediately. A run that waits in Temporal's task queue delays the tasks of running workflows, including
 * their cancels, and cannot be reordered. The limit adapts to the pickup latency: each prompt pickup adds a slot, and
 * each late one removes 5% of the slots.
 */
export interface StartLimiter {
  /**
   * Acquires a slot for an object's run, or keeps the one it has. Returns false if none is free. The object then waits
   * in FIFO order and is enqueued once it has a slot.
   */
  acquire(uid: string, key: string): boolean;
  /** A worker has picked up the run. Its slot goes to the next waiting object. */
  markPickedUp(uid: string): void;
  /** Frees the slot of a run that has ended or was never started. */
  release(uid: string): void;
  /** Removes the object from the waiting list. It keeps any slot that it already has. */
  stopWaiting(uid: string): void;
  /** Whether an object has a slot or would get one immediately. */
  hasSlotFor(uid: string): boolean;
  /** Number of waiting objects. */
  readonly waiting: number;
}

/** The limiter is in memory. Each replica has its own, which is empty after a restart. */
export function createStartLimiter(options: StartLimiterOptions): StartLimiter {
  const { now = Date.now, quietMs = () => 0, bridges = () => 1 } = options;
  const taken = new Map<string, { timer: NodeJS.Timeout; since: number }>();
  const waiting = new Map<string, string>();
  const minSlots = Math.min(MIN_SLOTS, options.maxSlots);
  const firstSlots = Math.min(FIRST_SLOTS, options.maxSlots);
  let slots = firstSlots;
  const isFull = (): boolean => taken.size >= slots / bridges();

  function take(uid: string): void {
    const timer = setTimeout(() => {
      release(uid);
    }, options.holdMs);
    // The timer must not keep the process alive.
    timer.unref();
    taken.set(uid, { timer, since: now() + quietMs() });
  }

  function release(uid: string): void {
    waiting.delete(uid);
    const slot = taken.get(uid);
    if (slot === undefined) return;
    clearTimeout(slot.timer);
    taken.delete(uid);
    for (const [next, key] of waiting) {
      if (isFull()) return;
      waiting.delete(next);
      take(next);
      options.enqueue(key);
    }
    // The burst is over.
    if (taken.size === 0) slots = Math.max(slots, firstSlots);
  }

  return {
    acquire(uid, key) {
      const slot = taken.get(uid);
      if (slot !== undefined) {
        // Only the time from the last attempt to start says how busy the workers are.
        slot.since = now() + quietMs();
        return true;
      }
      if (isFull()) {
        waiting.set(uid, key);
        return false;
      }
      waiting.delete(uid);
      take(uid);
      return true;
    },
    markPickedUp(uid) {
      const slot = taken.get(uid);
      if (slot === undefined) return;
      const ms = now() - slot.since;
      if (ms <= PROMPT_MS) slots = Math.min(options.maxSlots, slots + 1);
      else if (ms >= LATE_MS) slots = Math.max(minSlots, slots * 0.95);
      release(uid);
    },
    release,
    stopWaiting: (uid) => {
      waiting.delete(uid);
    },
    hasSlotFor: (uid) => taken.has(uid) || !isFull(),
    get waiting() {
      return waiting.size;
    },
  };
}
