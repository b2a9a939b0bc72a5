import { setTimeout as sleep } from 'node:timers/promises';
import { Refused } from '../../../components/terraform/runner/refused.js';

/** What was to be fetched did not come; another try may help. */
export class NotFetched extends Error {
  override readonly name = 'NotFetched';
}

const MAX_ATTEMPTS = 4;

/**
 * Tries four times (T5.2).
 *
 * @param pauseMs before the second try; twice as much before each later one
 * @throws Refused `FetchFailed` when none has helped
 */
export async function insistent<T>(
  work: (attempt: number) => Promise<T>,
  { pauseMs, signal }: { pauseMs: number; signal: AbortSignal },
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work(attempt);
    } catch (error) {
      if (!(error instanceof NotFetched)) throw error;
      if (attempt === MAX_ATTEMPTS)
        throw new Refused({
          reason: 'FetchFailed',
          message: `${error.message} (tried ${MAX_ATTEMPTS} times)`,
        });
      await sleep(pauseMs * 2 ** (attempt - 1), undefined, { signal });
    }
  }
}
