import { expect, it, onTestFinished, vi } from 'vitest';
import type { CommandContext } from './context.js';
import { limitWatch } from './watch-limit.js';

it('honors a timeout that exceeds the limit of a Node.js timer [O12.4]', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const limit = limitWatch({ options: { timeout: 2 ** 32 } } as CommandContext);
  onTestFinished(() => limit.dispose());
  vi.advanceTimersByTime(2 ** 32 - 1);
  expect(limit.wasReached()).toBe(false);
  vi.advanceTimersByTime(1);
  expect(limit.wasReached()).toBe(true);
});
