import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { startLongTimer } from './long-timer.js';

const DAY_MS = 24 * 3_600_000;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('fires once after 30 days, which exceeds the limit of a Node.js timer', () => {
  const fire = vi.fn();
  startLongTimer(30 * DAY_MS, fire);
  vi.advanceTimersByTime(30 * DAY_MS - 1);
  expect(fire).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(fire).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(30 * DAY_MS);
  expect(fire).toHaveBeenCalledOnce();
});

it('can be cancelled after the first underlying timer has elapsed', () => {
  const fire = vi.fn();
  const end = startLongTimer(30 * DAY_MS, fire);
  vi.advanceTimersByTime(26 * DAY_MS);
  end();
  vi.advanceTimersByTime(30 * DAY_MS);
  expect(fire).not.toHaveBeenCalled();
});
