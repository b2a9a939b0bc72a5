/**
 * Waits while a site that was off holds its open runs (S10.12). The action's own activity has ended by then, so the
 * wait counts against none of its limits.
 */
import { ActivityFailure, ApplicationFailure, sleep } from '@temporalio/workflow';
import { isPatched } from '../../core/patches.js';
import { HELD, type ActionTask } from '../contract/tasks.js';
import { holdActivities } from '../options.js';

const MAX_PAUSE_MS = 900_000;

/** @returns what the next activity inherits, if the activity has ended because its run is held */
export function readHold(error: unknown): Pick<ActionTask, 'takenOver'> | undefined {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  if (!(cause instanceof ApplicationFailure) || cause.type !== HELD || !isPatched('awaits-release'))
    return undefined;
  return cause.details?.[0] ?? {};
}

/** @param holds how often the action was held before, which paces it if two components disagree */
export async function awaitRelease(task: ActionTask, holds: number): Promise<void> {
  if (holds > 0) await sleep(Math.min(1000 * 2 ** holds, MAX_PAUSE_MS), { summary: 'held again' });
  await holdActivities(task).awaitRelease(task);
}
