/** Separate from poll.ts, which the fault harness loads outside Vitest. */
import { expect, vi } from 'vitest';
import { PATIENCE_MS } from './poll.js';

/** Retries `expect(await read()).toEqual(expected)` until it passes, also when `read` throws. */
export const pollUntilEqual = (read: () => Promise<unknown>, expected: unknown, timeout = PATIENCE_MS) =>
  vi.waitFor(async () => expect(await read()).toEqual(expected), { timeout, interval: 50 });
