/** What an action or a custom rollback does with the result of the check. */
import { keyOf } from '../../../../../kube/client.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import type { ObjectTask } from '../../../objects/object-task.js';
import { withNotes, type ObjectEffect } from '../object-effect.js';
import { objectErrorToResult } from '../object-errors.js';
import { onlyHoldsData } from './check.js';
import { releaseClaims } from './claim-holds.js';
import { isClaim, usuallyOwnsClaims } from './claims.js';
import { withRetainWhenScaled } from './stateful-set.js';
import { buildLossRefusal, buildTaskCheck, checkTask, previewTasks, type LossRefusal } from './tasks.js';

/**
 * Refuses an action before its first write if any of its tasks lacks consent. A rollback goes past objects that only
 * hold data, which are then in `left`.
 */
export async function admitTasks(
  tasks: ObjectTask[],
  attempt: Attempt,
): Promise<AttemptResult | { tasks: ObjectTask[]; left?: LossRefusal }> {
  try {
    const checked = await previewTasks(tasks, attempt, buildTaskCheck(tasks, attempt));
    const kept = checked.filter(({ losses }) => losses.length > 0);
    if (kept.length === 0) return { tasks };
    const refusal = buildLossRefusal(kept);
    if (attempt.task.direction === 'forward' || !kept.every(({ key }) => onlyHoldsData(key)))
      return { kind: 'failed', effect: 'None', ...refusal };
    return { tasks: tasks.filter((task) => !kept.some((one) => one.task === task)), left: refusal };
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'None');
  }
}

/** Checks a task again just before its write, because earlier tasks can take minutes, and sets a retention policy. */
export async function performChecked(
  task: ObjectTask,
  all: readonly ObjectTask[],
  attempt: Attempt,
  execute: (task: ObjectTask) => Promise<ObjectEffect>,
): Promise<ObjectEffect> {
  const { object } = task;
  if (!isClaim(object) && !usuallyOwnsClaims(object)) return execute(task);
  const check = buildTaskCheck(all, attempt);
  const { losses, note, mustRetain } = await checkTask(task, attempt, check);
  if (losses.length > 0)
    return { kind: 'failed', effect: 'None', ...buildLossRefusal([{ key: keyOf(object), losses }]) };
  const effect = await execute(mustRetain ? { ...task, object: withRetainWhenScaled(object) } : task);
  if (effect.kind === 'done') await releaseClaims(keyOf(object), check);
  return withNotes(effect, [note]);
}
