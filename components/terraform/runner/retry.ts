import { setTimeout as sleep } from 'node:timers/promises';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';

const FIRST_PAUSE_MS = 250;
const MAX_PAUSE_MS = 5000;
const SHORTAGE_MS = 5000;

/**
 * Retries a request until the server answers.
 *
 * @param forMs how long to retry
 * @param isOver stops retrying early when it returns true
 * @throws ServerRefused immediately, or the last error when the time is up
 */
export async function retryUntilAnswered<T>(
  request: () => Promise<T>,
  { forMs, isOver = () => false }: { forMs: number; isOver?: () => boolean },
): Promise<T> {
  const deadline = Date.now() + forMs;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, MAX_PAUSE_MS)) {
    try {
      return await request();
    } catch (error) {
      if (error instanceof ServerRefused || isOver() || Date.now() + pause > deadline) throw error;
      await sleep(pause);
    }
  }
}

/** Retries work on this host for a few seconds, because a shortage of memory or file descriptors often passes. */
export const retryBriefly = <T>(work: () => Promise<T>): Promise<T> =>
  retryUntilAnswered(work, { forMs: SHORTAGE_MS });
