import type {
  VerifyAnswerOutcome,
  VerifyAnswerTask,
  VerifyRequestTask,
} from '../../../workflows/plan/contract/tasks.js';
import { SealRejected, SealNotYetVerified, retryVerificationLater } from './task-verifier.js';
import type { TaskVerifier } from './task-verifier.js';

/**
 * Verifies that an approval answer received by a stage came from the bridge, so that access to Temporal alone is not
 * enough to approve anything.
 *
 * @throws ApplicationFailure while the run or the answer cannot be verified yet
 */
export const verifyApprovalAnswer = (
  { run, stage, answer }: VerifyAnswerTask,
  verifier: TaskVerifier,
): Promise<VerifyAnswerOutcome> =>
  toVerifyOutcome(async () => {
    await verifier.run(run, stage);
    await verifier.answer(run, answer);
  });

/** Like {@link verifyApprovalAnswer}, for a request to steer the run. */
export const verifySteerRequest = (
  { run, stage, request }: VerifyRequestTask,
  verifier: TaskVerifier,
): Promise<VerifyAnswerOutcome> =>
  toVerifyOutcome(async () => {
    await verifier.run(run, stage);
    await verifier.request(run, request);
  });

async function toVerifyOutcome(verify: () => Promise<void>): Promise<VerifyAnswerOutcome> {
  try {
    await verify();
    return { kind: 'vouched' };
  } catch (error) {
    if (error instanceof SealRejected) return { kind: 'refused', message: error.message };
    if (error instanceof SealNotYetVerified) throw retryVerificationLater(error);
    throw error;
  }
}
