import { setImmediate as tick } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { createWaitingLine } from './waiting-line.js';

it('admits the longest waiters first, and no newcomer ahead of them [T2.5]', async () => {
  const wait = createWaitingLine();
  const started: number[] = [];
  let hasRoom = false;
  const ask = (since: number, waitMs: number) =>
    wait({ since, waitMs }, () => Promise.resolve(hasRoom ? started.push(since) : 'full'));
  const waiting = [3, 1, 2].map((since) => ask(since, Infinity));
  await tick();
  hasRoom = true;
  expect(await ask(4, 0)).toBe('full');
  await Promise.all(waiting);
  expect(started).toEqual([1, 2, 3]);
});

it('is not blocked by a canceled waiter [T2.5]', async () => {
  const wait = createWaitingLine();
  const signal = AbortSignal.abort(new Error('cancelled'));
  await expect(wait({ since: 1, waitMs: Infinity, signal }, () => Promise.resolve('full'))).rejects.toThrow(
    'cancelled',
  );
  expect(await wait({ since: 2, waitMs: 0 }, () => Promise.resolve('started'))).toBe('started');
});
