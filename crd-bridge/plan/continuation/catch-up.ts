/** The rules for continuing a recovery that has succeeded, to do the steps that it has tolerated (S9.9). Pure. */
import { hasRecovered, isOwed } from '../../../api/plan/runs/owed-steps.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { rejectStart } from '../start/start-rejected.js';
import type { ContinuationRequest, OutlinedAction } from './actions.js';

export const catchesUp = ({ predecessor }: Pick<ContinuationRequest, 'predecessor'>): boolean =>
  hasRecovered(predecessor);

export function assertChoosesOwedStep(
  { predecessor }: ContinuationRequest,
  outline: readonly OutlinedAction[],
): void {
  if (predecessor.status?.phase !== 'Succeeded') return;
  const owed = outline.filter(({ status }) => isOwed(status));
  if (!owed.some(({ treatment }) => treatment === 'repeat' || treatment === 'skip'))
    rejectStart(
      'NotContinuable',
      `execution "${predecessor.metadata.name}" has succeeded, so it can be continued only for the steps that it has tolerated; repeat or skip one of ${formatActions(owed)}`,
    );
}

/** The target is expected to be back. So an owed step has its normal limits, and a second failure fails the run. */
export function withNormalLimits(
  input: ActionInput,
  { status, treatment, isInFinally }: OutlinedAction,
): ActionInput {
  // A finally stage runs again unasked, perhaps while its own target is still down.
  if (!isOwed(status) || (isInFinally === true && treatment !== 'repeat')) return input;
  const { emergency: _, ...normal } = input;
  return normal;
}
