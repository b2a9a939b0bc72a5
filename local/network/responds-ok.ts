import { fetch, type Dispatcher } from 'undici';

const TIMEOUT_MS = 2000;

/**
 * Returns whether a URL responds with 200.
 *
 * @param dispatcher for a server that requires a client certificate
 * @throws Error with the cause if there is no response within 2 s
 */
export async function respondsOk(url: string, dispatcher?: Dispatcher): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(url, { signal, ...(dispatcher !== undefined && { dispatcher }) });
    await response.text();
    return response.status === 200;
  } catch (error) {
    const { cause, message, name } = error as Error & { cause?: { code?: string; message?: string } };
    const why = name === 'TimeoutError' ? 'timed out' : cause?.message || cause?.code || message;
    throw new Error(`${url} cannot be reached: ${why}`, { cause: error });
  }
}
