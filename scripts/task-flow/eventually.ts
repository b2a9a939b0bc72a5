import { setTimeout as sleep } from 'node:timers/promises';

/** A generous timeout for conditions that take seconds on an idle machine. */
const patienceMs = (): number => Number(process.env.DROVER_TEST_PATIENCE ?? 400) * 1000;

/**
 * Polls until the result is neither false nor undefined.
 * @param what describes the condition, for the timeout error
 */
export async function eventually<T>(
  what: string | (() => string),
  ask: () => T | false | undefined | Promise<T | false | undefined>,
): Promise<T> {
  const end = Date.now() + patienceMs();
  for (let pause = 20; ; pause = Math.min(pause * 1.1, 400)) {
    const answer = await ask();
    if (answer !== false && answer !== undefined) return answer;
    if (Date.now() > end)
      throw new Error(`timed out waiting for ${typeof what === 'string' ? what : what()}`);
    await sleep(pause);
  }
}
