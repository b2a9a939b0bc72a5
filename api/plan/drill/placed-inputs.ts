import type { ActionInput, StageInput } from '../snapshot/run.js';
import { positionOf } from '../undo/undo.js';

/** Lists the actions of a compiled run with their positions. */
export const listPlacedInputs = (
  stages: readonly StageInput[],
): { position: string; action: ActionInput }[] =>
  stages.flatMap(({ index: stage, workflows }) =>
    workflows.flatMap(({ actions }, workflow) =>
      actions.map((input, action) => ({ position: positionOf({ stage, workflow, action }), action: input })),
    ),
  );
