/** What the move of one application and an evacuation have in common. */
import type { MoveWaitCondition } from '../../../../api/placement/move.js';
import type { PlacementAction } from '../../../../api/placement/recorded-plan.js';
import type { Attempt, Handler } from '../../attempt/handler.js';

export type PlacementHandler = Handler & Required<Pick<Handler, 'capture' | 'inspect'>>;

export const NOT_IN_A_DRILL = 'a Drill does not relocate';

/** Ending a test discards its copy, which may be the only usable one (P15.3). */
export const describeKeptTest = (primary: string): string =>
  `its test was not ended, because ${primary} is unavailable; promote the test or wait for ${primary}, and then revert again`;

export const isTestMove = ({ action, task }: Attempt): boolean =>
  action.placement?.dryRun === true || task.run.runMode === 'Drill';

export const waitConditionOf = (attempt: Attempt, action: PlacementAction | undefined): MoveWaitCondition =>
  attempt.action.placement?.until ?? (action === 'Failover' ? 'Available' : 'Completed');
