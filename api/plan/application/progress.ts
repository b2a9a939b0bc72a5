/** How far the move of one application in a group has come (O12.17). Pure. */
import { isOpenRun } from '../runs/links.js';
import { summarizeOwedSteps } from '../runs/owed-steps.js';
import type { DRPlanExecution } from '../types.js';
import { checkMove } from './moves.js';
import { findMoveRun, type Move } from './next-move.js';

export const MOVE_STAGES = ['moved', 'running', 'waiting', 'failed', 'cancelled', 'not started'] as const;
export type MoveStage = (typeof MOVE_STAGES)[number];

export interface MoveProgress {
  stage: MoveStage;
  run: DRPlanExecution | undefined;
}

export function readMoveProgress(move: Move): MoveProgress {
  const made = findMoveRun(move);
  const latest = findMoveRun(move, () => true);
  // An attempt that was turned down is the news, unless the application has moved without it and owes nothing.
  const isSettled =
    made?.status?.phase === 'Succeeded' &&
    (latest?.spec.continueExecutionRef !== made.metadata.name || summarizeOwedSteps(made) === undefined);
  const run = isSettled ? made : latest;
  if (run === undefined)
    return { run, stage: checkMove(move.application, move.to) ? 'moved' : 'not started' };
  const { phase, waitingFor = 'Nested' } = run.status ?? {};
  if (isOpenRun(run)) return { run, stage: waitingFor === 'Nested' ? 'running' : 'waiting' };
  return { run, stage: phase === 'Succeeded' ? 'moved' : phase === 'Cancelled' ? 'cancelled' : 'failed' };
}
