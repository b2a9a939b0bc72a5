import { activityInfo, ApplicationFailure } from '@temporalio/activity';
import type { Sealer, SealPurpose } from '../../../api/core/seal.js';

/** The input of a workflow that the bridge starts outside a run. */
interface SealedInput {
  workflowId: string;
  /** RFC 3339. */
  notAfter: string;
  seal?: string;
}

/**
 * Verifies that the bridge sealed an input for the workflow that scheduled this activity, and that it has not expired
 * (O11.6).
 *
 * @param covered returns the value that the seal covers
 * @throws ApplicationFailure, which is retried only if the key is unknown
 */
export async function assertSealedInput<T extends SealedInput>(
  input: T,
  { sealer, purpose, covered }: { sealer: Sealer; purpose: SealPurpose; covered: (input: T) => unknown },
): Promise<void> {
  // A forged input may violate its type.
  const given = { ...input };
  const found = await sealer.verify(purpose, covered(given), given.seal);
  if (found.kind === 'unknownKey') {
    const message = `the input is sealed with key "${found.keyId}", which is not in the worker's keyring`;
    throw ApplicationFailure.retryable(message, 'SealKeyUnknown');
  }
  if (found.kind === 'wrong' || given.workflowId !== activityInfo().workflowExecution?.workflowId) {
    const message = 'the bridge did not start this workflow, so nothing was read or sent';
    throw ApplicationFailure.nonRetryable(message, 'NotSealed');
  }
  if (Date.now() > Date.parse(given.notAfter))
    throw ApplicationFailure.nonRetryable(`the request expired at ${given.notAfter}`, 'Expired');
}
