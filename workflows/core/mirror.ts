import { condition } from '@temporalio/workflow';
import type { MirrorOptions, MirrorPace } from './contract.js';

/** Copies a workflow's state into status, with at most one update in flight. */
export interface Mirror<Content, Options extends MirrorOptions = MirrorOptions> {
  /** Schedules an update. */
  touch: () => void;
  /**
   * Sends an update immediately and waits for it. Use it only if status must be written before the workflow continues.
   */
  flush: (content: Content) => Promise<void>;
  /** Runs another status write, and sends no update until it ends. */
  runExclusive: <T>(work: () => Promise<T>) => Promise<T>;
  /** Sends pending changes, waits until they are in status and stops the mirror. */
  finish: () => Promise<void>;
  /** Stops the mirror without waiting for an update in flight. */
  close: () => void;
  /** Allocates the next sequence number of this source. */
  nextSequence: () => number;
  /** The options with the bridge's current pace, to pass to child workflows. */
  options: () => Options;
  /** Adopts the pace that the bridge requested from a child workflow. */
  setPace: (pace: MirrorPace) => void;
}

export interface MirrorSetup<Content, Options extends MirrorOptions = MirrorOptions> {
  options: Options;
  /** Returns the changes since the last call, or undefined if there are none. */
  collect: () => Content | undefined;
  /**
   * Sends an update to the bridge and retries forever. While the bridge is unavailable, status is delayed but never
   * lost.
   *
   * @param sequence starts at 1 and increases with every update
   * @returns the pace that the bridge requests, or undefined to keep the current pace
   */
  send: (content: Content, sequence: number) => Promise<MirrorPace | undefined>;
  /** Called once the content from `collect` or `flush` is in status. */
  sent?: (content: Content) => void;
}

/**
 * Starts mirroring. Call it inside a non-cancellable scope, because progress matters most while a run is being
 * cancelled.
 *
 * A change waits for `debounceMs` so that nearby changes share an update. The first update waits until `beginMs`, so a
 * workflow that ends by then sends none. Updates are at least `intervalMs` apart. The workflow never awaits an update:
 * in measurements, doing so took a quarter to a half of a short run's time.
 */
export function startMirror<Content, Options extends MirrorOptions = MirrorOptions>(
  setup: MirrorSetup<Content, Options>,
): Mirror<Content, Options> {
  const startedAt = Date.now();
  let options = setup.options;
  let sequence = 0;
  let dirty = false;
  let closed = false;
  let busy = false;
  /** The number of callers that hold or await the mutex, and whether it is held. */
  let lockUsers = 0;
  let isLocked = false;

  async function send(content: Content): Promise<void> {
    sequence += 1;
    busy = true;
    const pace = await setup.send(content, sequence);
    if (pace !== undefined) options = { ...options, pace };
    busy = false;
    setup.sent?.(content);
  }

  /** Returns the delay for a new change. `last` is the start time of the previous update. */
  function waitMs(last: number | undefined): number {
    const { debounceMs, intervalMs, pace } = options;
    const earliest =
      last === undefined
        ? startedAt + (pace?.beginMs ?? 0)
        : last + Math.max(intervalMs, pace?.intervalMs ?? 0);
    return Math.max(debounceMs, earliest - Date.now());
  }

  async function loop(): Promise<void> {
    let last: number | undefined;
    for (;;) {
      await condition(() => dirty || closed);
      if (closed) return;
      await condition(() => closed, waitMs(last), { summary: 'gather changes' });
      if (closed) return;
      // Await only if the mutex is in use, because recorded histories have no await here.
      while (lockUsers > 0) await condition(() => lockUsers === 0);
      if (closed) return;
      last = Date.now();
      dirty = false;
      const content = setup.collect();
      if (content !== undefined) await send(content);
    }
  }

  // Updates are retried forever and cannot be cancelled here, so this rejects only when the workflow is torn down.
  loop().catch(() => undefined);

  return {
    touch: () => {
      dirty = true;
    },
    flush: async (content) => {
      // Concurrent updates could be reordered, and the bridge would drop the older one.
      await condition(() => !busy);
      await send(content);
    },
    async runExclusive(work) {
      lockUsers += 1;
      // Check again after waking, because waiters whose conditions become true together all resume.
      while (busy || isLocked) await condition(() => !busy && !isLocked);
      isLocked = true;
      try {
        return await work();
      } finally {
        isLocked = false;
        lockUsers -= 1;
      }
    },
    async finish() {
      while (busy || lockUsers > 0) await condition(() => !busy && lockUsers === 0);
      closed = true;
      const content = dirty ? setup.collect() : undefined;
      if (content !== undefined) await send(content);
    },
    close: () => {
      closed = true;
    },
    nextSequence: () => {
      sequence += 1;
      return sequence;
    },
    options: () => options,
    setPace: (pace) => {
      options = { ...options, pace };
    },
  };
}
