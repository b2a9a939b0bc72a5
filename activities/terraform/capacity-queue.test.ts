import { setImmediate as tick } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createCapacityQueue } from './capacity-queue.js';

it('admits the longest waiters first, and no newcomer ahead of them [T2.5]', async () => {
  const wait = createCapacityQueue();
  const started: number[] = [];
  let hasCapacity = false;
  const requestSlot = (since: number, waitMs: number) =>
    wait({ since, waitMs }, () => Promise.resolve(hasCapacity ? started.push(since) : 'full'));
  const waiting = [3, 1, 2].map((since) => requestSlot(since, Infinity));
  await tick();
  hasCapacity = true;
  expect(await requestSlot(4, 0)).toBe('full');
  await Promise.all(waiting);
  expect(started).toEqual([1, 2, 3]);
});

it('is not blocked by a cancelled waiter [T2.5]', async () => {
  const wait = createCapacityQueue();
  const signal = AbortSignal.abort(new Error('cancelled'));
  await expect(wait({ since: 1, waitMs: Infinity, signal }, () => Promise.resolve('full'))).rejects.toThrow(
    'cancelled',
  );
  expect(await wait({ since: 2, waitMs: 0 }, () => Promise.resolve('started'))).toBe('started');
});
