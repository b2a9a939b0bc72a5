import { AsyncLocalStorage } from 'node:async_hooks';
import { backoffMs } from '../../../api/core/backoff.js';
import type { Backoff } from '../../../api/core/backoff.js';
import { createKeyTimers } from './key-timers.js';

/** 0 is urgent, 1 continues existing work, and 2 starts new work. */
export type QueueRank = 0 | 1 | 2;

export interface QueueOptions {
  /** Maximum number of keys handled concurrently. Keys of rank 0 may exceed it by a quarter. */
  concurrency: number;
  /** Backoff between attempts for one key. */
  backoff: Backoff;
  /** Handles a key. Returns the requeue delay in milliseconds, if any. */
  handle: (key: string) => Promise<number | undefined>;
  /** Called for each failed attempt, before the next one is scheduled. */
  onError: (key: string, error: unknown, attempt: number) => void;
  /** Evaluated each time a key is enqueued. Lower ranks go first. By default all keys have the same rank. */
  rank?: (key: string) => QueueRank;
  /** Minimum delay after a failed attempt, such as the server's Retry-After. */
  atLeastMs?: (error: unknown) => number | undefined;
  /** Between 0 and 1; for tests. */
  random?: () => number;
}

/**
 * A keyed work queue. A key is never handled concurrently and never lost. A key that keeps failing backs off without
 * blocking other keys.
 */
export interface WorkQueue {
  /** Enqueues the key. If it is being handled, it is handled once more afterward. */
  add(key: string): void;
  /** Enqueues the key after a delay, unless it is enqueued sooner. */
  addAfter(key: string, ms: number): void;
  /** Number of keys that are queued or being handled. */
  readonly depth: number;
  /** Stops accepting keys and waits for those that are being handled. */
  stop(): Promise<void>;
}

export function createWorkQueue(options: QueueOptions): WorkQueue {
  const ready: readonly Set<string>[] = [new Set(), new Set(), new Set()];
  const rankOf = options.rank ?? (() => 1);
  // Extra slots for rank 0, so that a full queue does not block urgent keys.
  const slots = [options.concurrency + Math.ceil(options.concurrency / 4)];
  const active = new Map<string, Promise<void>>();
  const dirty = new Set<string>();
  const attempts = new Map<string, number>();
  const timers = createKeyTimers(add);
  const random = options.random ?? Math.random;
  // Adding a key can start a handler, which must not become part of the caller's trace.
  const runDetached = AsyncLocalStorage.snapshot();
  let stopped = false;

  function pump(): void {
    for (const [rank, keys] of ready.entries()) {
      for (const key of keys) {
        if (active.size >= (slots[rank] ?? options.concurrency)) break;
        keys.delete(key);
        active.set(key, runDetached(work, key));
      }
    }
  }

  async function work(key: string): Promise<void> {
    // Leave the caller's stack first, so that a handler never runs inside an informer callback. This also yields to the
    // event loop, which a resync of thousands of unchanged objects would otherwise block.
    await new Promise<void>((resolve) => setImmediate(resolve));
    try {
      const after = await options.handle(key);
      attempts.delete(key);
      if (after !== undefined) addAfter(key, after);
    } catch (error) {
      const attempt = (attempts.get(key) ?? 0) + 1;
      attempts.set(key, attempt);
      options.onError(key, error, attempt);
      const waitMs = backoffMs(options.backoff, attempt, random());
      addAfter(key, Math.max(waitMs, options.atLeastMs?.(error) ?? 0));
    } finally {
      active.delete(key);
      if (dirty.delete(key)) enqueue(key);
      if (!stopped) pump();
    }
  }

  function add(key: string): void {
    if (stopped) return;
    timers.clear(key);
    if (active.has(key)) {
      dirty.add(key);
      return;
    }
    enqueue(key);
    pump();
  }

  function enqueue(key: string): void {
    const rank = rankOf(key);
    for (const [other, keys] of ready.entries()) if (other !== rank) keys.delete(key);
    ready[rank]?.add(key);
  }

  function addAfter(key: string, ms: number): void {
    if (!stopped) timers.set(key, ms);
  }

  return {
    add,
    addAfter,
    get depth() {
      return ready.reduce((sum, keys) => sum + keys.size, active.size);
    },
    async stop() {
      stopped = true;
      for (const keys of ready) keys.clear();
      timers.clearAll();
      await Promise.all(active.values());
    },
  };
}
