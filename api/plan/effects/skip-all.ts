/** A revert that ends a run's effects without touching a target. Workflow code imports this file. */
import { isRollbackHook } from '../order/hooks.js';
import type { StageInput } from '../snapshot/run.js';
import type { DRPlanExecutionSpec } from '../types.js';
import { positionOf } from '../undo/undo.js';

/** The entry of `skipActions` that skips everything. */
export const SKIP_ALL = '*';

export const skipsAll = (skip: readonly string[] | undefined): boolean => skip?.includes(SKIP_ALL) === true;

export const isSkipAllRevert = ({ operationType, skipActions }: DRPlanExecutionSpec): boolean =>
  operationType === 'Revert' && skipsAll(skipActions);

/**
 * Replaces {@link SKIP_ALL} with the positions of all actions and hooks. Only the automatic undo of a Plan action stays,
 * because it passes the choice on to its nested run.
 */
export function expandSkips(
  skip: readonly string[] | undefined,
  stages: readonly StageInput[],
): readonly string[] | undefined {
  if (!skipsAll(skip)) return skip;
  return stages.flatMap(({ workflows }, stage) =>
    workflows.flatMap(({ actions }, workflow) =>
      actions.flatMap((input, action) =>
        input.type === 'Plan' && input.rollback === undefined && !isRollbackHook(input)
          ? []
          : positionOf({ stage, workflow, action }),
      ),
    ),
  );
}
