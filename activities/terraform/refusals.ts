import { ApplicationFailure } from '@temporalio/common';
import { ServerRefused } from '../../runtime/terraform/server-requests.js';
import type { TfRefusedAnswer } from '../../workflows/terraform/contract/activities.js';

/** Rejections that a retry cannot fix: the run is unknown or finished, or the request is invalid. */
const PERMANENT_REASONS: ReadonlySet<string> = new Set([
  'UnknownOperation',
  'UnknownRequest',
  'Ended',
  'BadRequest',
  'OtherTurn',
]);

/**
 * Awaits a server request, and turns a permanent rejection into a non-retryable activity failure. Errors that can be
 * fixed in the meantime, such as a wrong token, remain retryable.
 *
 * @param alsoFinal additional reasons to treat as permanent
 */
export async function awaitServerResponse<T>(
  request: Promise<T>,
  alsoFinal: ReadonlySet<string> = new Set(),
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (
      error instanceof ServerRefused &&
      (PERMANENT_REASONS.has(error.reason) || alsoFinal.has(error.reason))
    )
      throw ApplicationFailure.nonRetryable(error.message, error.reason);
    throw error;
  }
}

/** Builds a rejection that an activity returns instead of throwing. */
export const refusedAnswer = (reason: string, message: string): TfRefusedAnswer => ({
  kind: 'refused',
  reason,
  message,
});
