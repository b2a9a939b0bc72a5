import { expect, it } from 'vitest';
import { clampTimerDelay, sleepUnlessAborted } from './poll.js';

it('does not end a sleep at once if it exceeds the limit of a Node.js timer', async () => {
  const signal = AbortSignal.timeout(50);
  await sleepUnlessAborted(2 ** 32, signal);
  expect(signal.aborted).toBe(true);
});

it('limits a delay to the range of a timer', () => {
  expect([-1000, 0, 5, 2 ** 31, Infinity].map(clampTimerDelay)).toEqual([0, 0, 5, 2 ** 31 - 1, 2 ** 31 - 1]);
});
