/** Handles the errors that tasks throw. */
import { failed, pending, TaskError } from 'drover/operator';
import type { Pending } from 'drover/operator';

/** Whether an error is a refusal, as opposed to an outcome that is not known. */
export const isDefiniteFailure = (error: unknown): error is TaskError =>
  error instanceof TaskError && error.kind === 'failed';

/** Resolves to the result, or to undefined if it fails with one of the given reasons. */
export const ignoreFailures = <T>(reasons: readonly string[], result: Promise<T>): Promise<T | undefined> =>
  result.catch((error: unknown) => {
    if (error instanceof TaskError && reasons.includes(error.reason)) return undefined;
    throw error;
  });

/** Prefixes the message of a definite failure with a spec path. */
export const withSpecPath = <T>(path: string, work: Promise<T>): Promise<T> =>
  work.catch((error: unknown) => {
    throw isDefiniteFailure(error) ? failed(error.reason, `${path}: ${error.message}`) : error;
  });

/**
 * For a task whose failures are fixed outside the spec, such as in a Secret or at the storage. The task waits with the
 * failure as its condition, and continues soon after the fix.
 */
export const waitOnFailure =
  <Context, Result>(run: (c: Context) => Promise<Result>) =>
  (c: Context): Promise<Result | Pending> =>
    run(c).catch((error: unknown) => {
      if (!isDefiniteFailure(error)) throw error;
      return pending(error.message, { reason: error.reason });
    });
