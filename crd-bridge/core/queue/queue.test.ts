import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createWorkQueue } from './queue.js';
import type { QueueOptions, QueueRank, WorkQueue } from './queue.js';

const backoff = { minMs: 100, maxMs: 1000 };
const open: WorkQueue[] = [];
const createTestQueue = (options: Partial<QueueOptions> & Pick<QueueOptions, 'handle'>): WorkQueue => {
  const queue = createWorkQueue({
    concurrency: 4,
    backoff,
    onError: () => undefined,
    random: () => 1,
    ...options,
  });
  open.push(queue);
  return queue;
};

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((queue) => queue.stop()));
  vi.useRealTimers();
});

/** Rounds off the millisecond that each turn of the fake clock adds. */
const rounded = (ms: number): number => Math.round(ms / 20) * 20;

/** A handler whose calls finish only when the test ends them. */
function latch() {
  const running: string[] = [];
  const ends = new Map<string, () => void>();
  return {
    running,
    handle: (key: string) =>
      new Promise<undefined>((resolve) => {
        running.push(key);
        ends.set(key, () => {
          resolve(undefined);
        });
      }),
    end: async (key: string) => {
      ends.get(key)?.();
      await vi.advanceTimersByTimeAsync(0);
    },
  };
}

describe('queue', () => {
  it('does not inherit the async context, such as the trace, of the caller that adds a key', async () => {
    const storage = new AsyncLocalStorage<string>();
    const seen: [string, string | undefined][] = [];
    const queue = createTestQueue({
      concurrency: 1,
      handle: (key) => {
        seen.push([key, storage.getStore()]);
        return Promise.resolve(undefined);
      },
    });
    storage.run('a run', () => {
      queue.add('a');
      queue.add('b');
      queue.addAfter('c', 10);
    });
    await vi.advanceTimersByTimeAsync(20);
    expect(seen).toEqual([
      ['a', undefined],
      ['b', undefined],
      ['c', undefined],
    ]);
  });

  it('never handles a key concurrently, and handles it again if it was added in the meantime', async () => {
    const work = latch();
    const queue = createTestQueue({ handle: work.handle });
    queue.add('a');
    queue.add('a');
    await vi.advanceTimersByTimeAsync(0);
    queue.add('a');
    queue.add('a');
    expect(work.running).toEqual(['a']);
    await work.end('a');
    expect(work.running).toEqual(['a', 'a']);
    await work.end('a');
    expect(work.running).toEqual(['a', 'a']);
    expect(queue.depth).toBe(0);
  });

  it('respects the concurrency limit and handles waiting keys in order [S5.17]', async () => {
    const work = latch();
    const queue = createTestQueue({ handle: work.handle, concurrency: 2 });
    for (const key of ['a', 'b', 'c', 'd']) queue.add(key);
    await vi.advanceTimersByTimeAsync(0);
    expect(work.running).toEqual(['a', 'b']);
    await work.end('b');
    expect(work.running).toEqual(['a', 'b', 'c']);
    await work.end('a');
    await work.end('c');
    await work.end('d');
    expect(queue.depth).toBe(0);
  });

  it('handles urgent keys first, in dedicated slots, then ongoing work before new starts [S6.13]', async () => {
    const work = latch();
    const ranks: Record<string, QueueRank> = { urgent: 0, other: 0, third: 0, goes: 1, cancelled: 2 };
    const queue = createTestQueue({ handle: work.handle, concurrency: 4, rank: (key) => ranks[key] ?? 2 });
    const waiting = Array.from({ length: 1000 }, (_, index) => `start-${index}`);
    for (const key of ['a', 'b', 'c', 'd', ...waiting, 'cancelled', 'goes', 'urgent', 'other', 'third'])
      queue.add(key);
    await vi.advanceTimersByTimeAsync(0);
    expect(work.running).toEqual(['a', 'b', 'c', 'd', 'urgent']);
    ranks.cancelled = 0;
    queue.add('cancelled');
    for (const key of ['a', 'b', 'c', 'd', 'urgent', 'other']) await work.end(key);
    expect(work.running.slice(5)).toEqual(['other', 'third', 'cancelled', 'goes', 'start-0']);
    const stopped = queue.stop();
    for (const key of work.running) await work.end(key);
    await stopped;
  });

  it('yields to the event loop between keys that finish immediately', async () => {
    vi.useRealTimers();
    let handled = 0;
    const queue = createTestQueue({
      handle: () => {
        handled += 1;
        return Promise.resolve(undefined);
      },
    });
    for (let index = 0; index < 1000; index += 1) queue.add(`key-${index}`);
    await new Promise((resolve) => setTimeout(resolve, 0));
    expect(handled).toBeLessThan(1000);
    await vi.waitUntil(() => handled === 1000, { timeout: 20_000 });
  });

  it('waits for the delay that a server requests if it exceeds the backoff [S6.13]', async () => {
    const times: number[] = [];
    const started = Date.now();
    const queue = createTestQueue({
      handle: () => {
        times.push(Date.now() - started);
        return Promise.reject(new Error('too many requests'));
      },
      atLeastMs: () => (times.length === 1 ? 700 : undefined),
    });
    queue.add('a');
    await vi.advanceTimersByTimeAsync(1000);
    expect(times.map(rounded)).toEqual([0, 700, 900]);
  });

  it('backs off exponentially on a failing key, up to a limit, while other keys proceed', async () => {
    const times: number[] = [];
    const started = Date.now();
    let good = 0;
    const queue = createTestQueue({
      concurrency: 1,
      handle: (key) => {
        if (key === 'good') good += 1;
        else {
          times.push(Date.now() - started);
          throw new Error('poisoned');
        }
        return Promise.resolve(undefined);
      },
    });
    queue.add('bad');
    await vi.advanceTimersByTimeAsync(50);
    queue.add('good');
    await vi.advanceTimersByTimeAsync(0);
    expect(good).toBe(1);
    await vi.advanceTimersByTimeAsync(5000);
    // 100, 200, 400, 800, then 1000 each.
    expect(times.slice(0, 6).map(rounded)).toEqual([0, 100, 300, 700, 1500, 2500]);
  });

  it('resets the backoff after a success', async () => {
    let failures = 3;
    const times: number[] = [];
    const queue = createTestQueue({
      handle: () => {
        times.push(Date.now());
        failures -= 1;
        return failures >= 0 ? Promise.reject(new Error('no')) : Promise.resolve(undefined);
      },
    });
    queue.add('a');
    await vi.advanceTimersByTimeAsync(10_000);
    expect(times).toHaveLength(4);
    failures = 1;
    queue.add('a');
    await vi.advanceTimersByTimeAsync(150);
    expect(times).toHaveLength(6);
  });

  it('requeues a key on request, at the earliest of the requested times', async () => {
    const times: number[] = [];
    const started = Date.now();
    const queue = createTestQueue({
      handle: () => {
        times.push(Date.now() - started);
        return Promise.resolve(times.length === 1 ? 500 : undefined);
      },
    });
    queue.add('a');
    await vi.advanceTimersByTimeAsync(0);
    queue.addAfter('a', 2000);
    queue.addAfter('a', 200);
    await vi.advanceTimersByTimeAsync(5000);
    expect(times.map(rounded)).toEqual([0, 200]);
  });

  it('waits for in-flight work when it stops, and accepts no more keys', async () => {
    const work = latch();
    const queue = createTestQueue({ handle: work.handle });
    queue.add('a');
    await vi.advanceTimersByTimeAsync(0);
    let stopped = false;
    const stop = queue.stop().then(() => {
      stopped = true;
    });
    queue.add('b');
    await vi.advanceTimersByTimeAsync(0);
    expect(stopped).toBe(false);
    await work.end('a');
    await stop;
    expect(work.running).toEqual(['a']);
  });
});
