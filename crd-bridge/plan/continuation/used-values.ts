/** Keeps the values with which actions have taken effect, when a continuation runs their sources again (S12.4). Pure. */
import { readPassedValues } from '../../../api/plan/snapshot/passed-values.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import type { OutlinedAction } from './actions.js';
import { isPassedFrom, readsFrom, undoReadsFrom } from './data-flow.js';
import { needsUndo } from './treatment.js';

/** An approval that asks again accepts only these values, so that one recovery does not act on two answers. */
export function findUsedInputs(
  approval: OutlinedAction,
  outline: readonly OutlinedAction[],
): Record<string, unknown> | undefined {
  const values = approval.status.outputs?.values;
  if (approval.type !== 'Approval' || approval.treatment === 'keep' || values === undefined) return undefined;
  // A lookup that changes nothing may have handed the values on, so it counts too.
  const isUsed = outline.some(
    (one) =>
      (needsUndo(one) || (one.treatment === 'keep' && one.status.phase === 'Succeeded')) &&
      (readsFrom(one, approval) || undoReadsFrom(one, approval)),
  );
  return isUsed ? values : undefined;
}

/** @returns the fields to add to the status with which the action starts */
export function carryUsedValues(
  action: OutlinedAction,
  outline: readonly OutlinedAction[],
  recorded: readonly StageStatus[],
): Pick<ActionStatus, 'outputs' | 'passed'> {
  const { input, status } = action;
  const values = findUsedInputs(action, outline);
  if (values !== undefined) return { outputs: { values, keptValues: Object.keys(values) } };
  if (input.passedFrom === undefined || !needsUndo(action)) return {};
  const mayChange = outline.some((one) => one.treatment !== 'keep' && isPassedFrom(action, one));
  return { passed: mayChange ? readPassedValues(input, status, recorded) : status.passed };
}
