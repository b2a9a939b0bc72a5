import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createKeyTimers } from './key-timers.js';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

function setup() {
  const fired: string[] = [];
  return { fired, timers: createKeyTimers((key) => fired.push(key)) };
}

it('fires a key once, at the earlier of two times', () => {
  const { fired, timers } = setup();
  timers.set('a', 200);
  timers.set('a', 100);
  timers.set('a', 300);
  timers.set('b', 150);
  vi.advanceTimersByTime(100);
  expect(fired).toEqual(['a']);
  vi.advanceTimersByTime(1000);
  expect(fired).toEqual(['a', 'b']);
});

it('lets a key be set again after it fires', () => {
  const { fired, timers } = setup();
  timers.set('a', 100);
  vi.advanceTimersByTime(100);
  timers.set('a', 100);
  vi.advanceTimersByTime(100);
  expect(fired).toEqual(['a', 'a']);
});

it('never fires a key that was cleared', () => {
  const { fired, timers } = setup();
  for (const key of ['a', 'b', 'c']) timers.set(key, 100);
  timers.clear('a');
  timers.clear('unknown');
  vi.advanceTimersByTime(99);
  timers.clearAll();
  vi.advanceTimersByTime(1000);
  expect(fired).toEqual([]);
});

it('fires an overdue key without a negative delay, for which Node.js would log a warning', async () => {
  vi.useRealTimers();
  const { fired, timers } = setup();
  const start = vi.spyOn(globalThis, 'setTimeout');
  timers.set('a', -Date.now());
  const delays = start.mock.calls.map(([, ms]) => ms);
  start.mockRestore();
  expect(delays).toEqual([0]);
  await expect.poll(() => fired).toEqual(['a']);
});

it('waits for a delay that exceeds the limit of a Node.js timer', () => {
  const { fired, timers } = setup();
  timers.set('a', 2 ** 32);
  vi.advanceTimersByTime(2 ** 32 - 1);
  expect(fired).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(fired).toEqual(['a']);
});
