/** Applies the signal and the timeout of a call, and converts its errors. */
import { errorMessage } from '../../api/core/errors.js';
import { KubeError } from '../../kube/error.js';
import { startLongTimer } from '../../kube/long-timer.js';
import { abortable } from '../../kube/abortable.js';
import { DroverError, type DroverErrorCode } from './errors.js';
import type { CallOptions } from './types.js';

/** A call in progress. */
export interface Call {
  /** Aborts with a DroverError as its reason. */
  signal: AbortSignal;
  /** Releases the timer, the listener and any open request. */
  end(): void;
}

/** @param what describes the call in error messages, such as `watch of execution shop/first` */
export function beginCall(what: string, { signal, timeoutMs }: CallOptions): Call {
  if (timeoutMs !== undefined && !(timeoutMs > 0))
    throw new DroverError('Invalid', `timeoutMs is ${timeoutMs}; pass a positive number, or omit it`);
  const controller = new AbortController();
  const abort = (): void =>
    controller.abort(new DroverError('Aborted', `${what} was aborted`, { cause: signal?.reason }));
  const expire = (): void =>
    controller.abort(new DroverError('Timeout', `${what} timed out after ${timeoutMs} ms`));
  const stopTimer = timeoutMs === undefined ? undefined : startLongTimer(timeoutMs, expire);
  if (signal?.aborted === true) abort();
  else signal?.addEventListener('abort', abort);
  return {
    signal: controller.signal,
    end() {
      stopTimer?.();
      signal?.removeEventListener('abort', abort);
      controller.abort();
    },
  };
}

/** Runs the requests of one call. */
export async function runCall<T>(
  what: string,
  options: CallOptions,
  work: (call: { signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const call = beginCall(what, options);
  const { signal } = call;
  try {
    signal.throwIfAborted();
    // API discovery and credential plugins do not take a signal themselves.
    return await abortable(work({ signal }), signal);
  } catch (error) {
    throw toDroverError(error);
  } finally {
    call.end();
  }
}

export function toDroverError(error: unknown): DroverError {
  if (error instanceof DroverError) return error;
  const message = errorMessage(error);
  if (!(error instanceof KubeError)) return new DroverError('ApiError', message, { cause: error });
  const reason = error.details?.causes?.[0]?.reason ?? error.reason;
  return new DroverError(classify(error.code, reason), message, { cause: error, reason });
}

function classify(status: number, reason: string): DroverErrorCode {
  if (reason === 'AlreadyExists' || reason === 'NotFound') return reason;
  if (status === 0) return 'Unreachable';
  if (status === 401 || reason === 'Forbidden' || reason === 'NotAuthorized') return 'Forbidden';
  // Admission webhooks also respond with 403 when they reject a request for reasons other than permissions.
  if (status === 403) return 'Refused';
  return status === 400 || status === 422 ? 'Invalid' : 'ApiError';
}
