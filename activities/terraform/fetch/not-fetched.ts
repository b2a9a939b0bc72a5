import { setTimeout as sleep } from 'node:timers/promises';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';

/** A fetch failed, and a retry may help. */
export class NotFetched extends Error {
  override readonly name = 'NotFetched';
}

/** Every attempt has failed, and none with a refusal from the host. */
export class FetchExhausted extends OperationRefused {}

const MAX_ATTEMPTS = 4;

/**
 * Runs `work`, making up to four attempts (T5.2).
 *
 * @param pauseMs the delay before the second attempt; it doubles for each later attempt
 * @throws OperationRefused `FetchFailed` if every attempt fails
 */
export async function withFetchRetries<T>(
  work: (attempt: number) => Promise<T>,
  { pauseMs, signal }: { pauseMs: number; signal: AbortSignal },
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work(attempt);
    } catch (error) {
      if (!(error instanceof NotFetched)) throw error;
      if (attempt === MAX_ATTEMPTS)
        throw new FetchExhausted({
          reason: 'FetchFailed',
          message: `${error.message} (tried ${MAX_ATTEMPTS} times)`,
        });
      await sleep(pauseMs * 2 ** (attempt - 1), undefined, { signal });
    }
  }
}
