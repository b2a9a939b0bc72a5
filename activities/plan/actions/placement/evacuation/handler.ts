/** A Failover or Relocate action with `from`, which moves every selected application of a cluster (P28.5). */
import { NOTHING_TESTED } from '../../../../../api/plan/drill/incomplete.js';
import type { PlacementAction } from '../../../../../api/placement/recorded-plan.js';
import { acceptedFinding } from '../../../../core/finding.js';
import type { Attempt } from '../../../attempt/handler.js';
import { isAutomaticUndo } from '../../objects/object-action.js';
import { isTestMove, NOT_IN_A_DRILL, type PlacementHandler } from '../settings.js';
import { createMoveJournal } from './journal.js';
import { preflightEvacuation } from './preflight.js';
import { runEvacuation, settleEvacuation } from './run.js';
import { settleEvacuationUndo, undoEvacuation } from './undo.js';

export function createEvacuationHandler(
  action: PlacementAction,
  senderStopsWithinMs?: number,
): PlacementHandler {
  const doesNothing = (attempt: Attempt): boolean => action === 'Relocate' && isTestMove(attempt);
  return {
    capture: createMoveJournal,
    run: async (attempt) =>
      doesNothing(attempt)
        ? { kind: 'succeeded', reason: NOTHING_TESTED, message: NOT_IN_A_DRILL }
        : runEvacuation(attempt, action),
    inspect: async (attempt) =>
      doesNothing(attempt) ? acceptedFinding(NOT_IN_A_DRILL) : preflightEvacuation(attempt, action),
    settle: (attempt) =>
      isAutomaticUndo(attempt)
        ? settleEvacuationUndo(attempt)
        : settleEvacuation(attempt, senderStopsWithinMs),
    undo: undoEvacuation,
  };
}
