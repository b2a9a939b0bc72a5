import { setTimeout as sleep } from 'node:timers/promises';

/** A generous timeout for conditions that take seconds on an idle machine. */
const timeoutMs = (): number => Number(process.env.DROVER_TEST_PATIENCE ?? 400) * 1000;

/**
 * Polls until the result is neither false nor undefined.
 * @param what describes the condition, for the timeout error
 */
export async function eventually<T>(
  what: string | (() => string),
  poll: () => T | false | undefined | Promise<T | false | undefined>,
): Promise<T> {
  const end = Date.now() + timeoutMs();
  for (let pause = 20; ; pause = Math.min(pause * 1.1, 400)) {
    const result = await poll();
    if (result !== false && result !== undefined) return result;
    if (Date.now() > end)
      throw new Error(`timed out waiting for ${typeof what === 'string' ? what : what()}`);
    await sleep(pause);
  }
}
