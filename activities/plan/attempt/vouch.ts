import type { VouchOutcome, VouchTask } from '../../../workflows/plan/contract-tasks.js';
import { NotVouched, NotYetVouched, tryVouchedAgain } from './vouching.js';
import type { Vouching } from './vouching.js';

/**
 * Verifies that an approval answer received by a stage came from the bridge, so that access to Temporal alone is not
 * enough to approve anything.
 *
 * @throws ApplicationFailure while the run or the answer cannot be verified yet
 */
export async function vouchFor({ run, stage, answer }: VouchTask, vouching: Vouching): Promise<VouchOutcome> {
  try {
    await vouching.run(run, stage);
    await vouching.answer(run, answer);
    return { kind: 'vouched' };
  } catch (error) {
    if (error instanceof NotVouched) return { kind: 'refused', message: error.message };
    if (error instanceof NotYetVouched) throw tryVouchedAgain(error);
    throw error;
  }
}
