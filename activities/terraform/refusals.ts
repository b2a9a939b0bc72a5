import { ApplicationFailure } from '@temporalio/common';
import { ServerRefused } from '../../components/terraform/shared/server-requests.js';
import type { Refused } from '../../workflows/terraform/contract-activities.js';

/** Refusals that no other try will change: the run is unknown, over, or asked for in a wrong way. */
const FINAL: ReadonlySet<string> = new Set([
  'UnknownOperation',
  'UnknownRequest',
  'Ended',
  'BadRequest',
  'OtherTurn',
]);

/**
 * Asks the server; a refusal that stays one ends the activity for good. What may be mended meanwhile, such as a token that is
 * not right, is tried again.
 *
 * @param alsoFinal reasons that stay besides
 */
export async function askServer<T>(
  asked: Promise<T>,
  alsoFinal: ReadonlySet<string> = new Set(),
): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof ServerRefused && (FINAL.has(error.reason) || alsoFinal.has(error.reason)))
      throw ApplicationFailure.nonRetryable(error.message, error.reason);
    throw error;
  }
}

/** A refusal as an answer. */
export const refused = (reason: string, message: string): Refused => ({ kind: 'refused', reason, message });
