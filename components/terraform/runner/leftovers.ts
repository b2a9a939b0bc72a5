import { endSession } from '../../../shared/terraform/operation/process-session.js';
import type { OperationContext } from './context.js';
import { retryBriefly } from './retry.js';

/**
 * Ends the processes that the engine left behind, and returns their number. A failure is only logged, because the
 * state must still be saved.
 */
export async function endLeftovers(
  { times, log }: OperationContext,
  leader: number | undefined,
): Promise<number> {
  if (leader === undefined) return 0;
  return retryBriefly(() => endSession(leader, times.endSession)).catch((error: unknown) => {
    log.warn({ err: error }, 'cannot end the processes that the engine may have left behind');
    return 0;
  });
}
