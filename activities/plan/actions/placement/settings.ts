/** What the move of one application and an evacuation have in common. */
import {
  buildEmergencyMark,
  buildLossAcceptance,
  type MoveWaitCondition,
  type PlacementMove,
} from '../../../../api/placement/move.js';
import type { PlacementAction } from '../../../../api/placement/recorded-plan.js';
import type { Attempt, Handler } from '../../attempt/handler.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';

export type PlacementHandler = Handler & Required<Pick<Handler, 'capture' | 'inspect'>>;

export const NOT_IN_A_DRILL = 'a Drill does not relocate';

/** Ending a test discards its copy, which may be the only usable one (P15.3). */
export const describeKeptTest = (primary: string): string =>
  `its test was not ended, because ${primary} is unavailable; promote the test or wait for ${primary}, and then revert again`;

export const isTestMove = ({ action, task }: Attempt): boolean =>
  action.placement?.dryRun === true || task.run.runMode === 'Drill';

export const waitConditionOf = (attempt: Attempt, action: PlacementAction | undefined): MoveWaitCondition =>
  attempt.action.placement?.until ?? (action === 'Failover' ? 'Available' : 'Completed');

/** What a request carries besides its move. A test must show what a real move would lose, so it accepts nothing (P27.4). */
export function buildMoveAnnotations(
  { action, task }: Attempt,
  control: DRPlacementControl,
  move: PlacementMove,
): Record<string, string> | undefined {
  if (move.dryRun) return undefined;
  const acceptance = action.placement?.acceptLoss === true ? buildLossAcceptance(control, move) : undefined;
  const mark = task.run.runMode === 'Emergency' ? buildEmergencyMark(control, move) : undefined;
  return (acceptance ?? mark) && { ...acceptance, ...mark };
}

/** The reason of an action that has started an application without all its data (P29.5). */
export const WITHOUT_DATA = 'WithoutData';

/** Otherwise the action fails, so that no later stage sends clients to that application. */
export const goesOnWithoutData = ({ action, task }: Attempt): boolean =>
  action.placement?.acceptLoss === true || task.run.runMode === 'Emergency';
