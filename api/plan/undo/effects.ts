import type { ActionStatus, StageStatus } from '../types.js';
import { positionOf } from './undo.js';

/** Whether any action has an effect that has not been undone yet. */
export function hasEffects(
  stages: readonly StageStatus[] | undefined,
  undone: readonly string[] = [],
): boolean {
  const gone = new Set(undone);
  return (stages ?? []).some((stage, s) =>
    stage.workflowExecutions?.some((workflow, w) =>
      workflow.actionStatuses?.some(
        (action, a) => mayHaveEffect(action) && !gone.has(positionOf({ stage: s, workflow: w, action: a })),
      ),
    ),
  );
}

/** A skipped action can also have an effect, because a user can skip an action that failed. */
const mayHaveEffect = ({ phase, effect }: ActionStatus): boolean =>
  phase === 'Succeeded' ||
  effect === 'Done' ||
  effect === 'Unknown' ||
  (phase === 'Failed' && effect !== 'None');
