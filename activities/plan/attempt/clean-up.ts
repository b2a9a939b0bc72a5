import { createHash } from 'node:crypto';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { ActionOutputs } from '../../../api/plan/types.js';
import { describeKey } from '../../../kube/object.js';
import type { CleanupOutcome, CleanupTask } from '../../../workflows/plan/contract/tasks.js';
import { checkDeletion, CLEAR } from '../actions/objects/losses/check.js';
import type { Clearance, LossCheck } from '../actions/objects/losses/check.js';
import {
  buildLossCheck,
  buildLossRefusal,
  buildUndoCheck,
  isExemptRun,
} from '../actions/objects/losses/tasks.js';
import type { KeptObject } from '../actions/objects/losses/tasks.js';
import { isMarkedBy } from '../objects/marks.js';
import { runHelper } from './attempt.js';
import { refuseAction } from './failure.js';
import { PODS_REMAIN } from './handler.js';
import type { Attempt, AttemptResult, Handler, Leftover } from './handler.js';
import { deleteObject } from '../objects/object-delete.js';
import { keyFromReference, getObjectIfServed } from '../objects/objects.js';
import type { AttemptDeps } from './prepare.js';

/** Maximum wait for a hook's object to be deleted (S1.22). */
const DELETE_WAIT_MS = 120_000;

type Done = Extract<CleanupOutcome, { kind: 'done' }>;

/**
 * Cleans up a hook's objects (S1.22). Before the hook, it deletes any objects with the names that the action is about
 * to create. After the hook, it deletes the objects that this action created, by UID. It is retried until they are gone
 * or its limits are reached. An object that is already gone counts as success.
 */
export async function cleanUpAction(
  task: CleanupTask,
  handler: Handler,
  deps: AttemptDeps,
): Promise<CleanupOutcome> {
  return runHelper<Done>(task, deps, {
    // The hook's `when` is evaluated only before the hook. Afterward, the caller knows that it was true.
    method: task.moment === 'before' ? 'capture' : 'settle',
    run: (attempt) => cleanUp(task, attempt, handler),
    interruptedMessage: 'interrupted before it was cleaned up',
  });
}

async function cleanUp(task: CleanupTask, attempt: Attempt, handler: Handler): Promise<AttemptResult | Done> {
  const found =
    task.moment === 'before' ? await findLeftovers(attempt, handler) : listCreatedObjects(task.made);
  if (found === undefined) return { kind: 'done' };
  if ('kind' in found) return found;
  // What others have edited must not hold up the hook, so before it only claims count.
  const check = task.moment === 'before' ? buildLossCheck(attempt) : buildUndoCheck(attempt);
  if (task.moment === 'before' && !isExemptRun(attempt)) {
    const blocked: KeptObject[] = [];
    for (const one of found) {
      const { losses } = await checkLeftover(one, { ...check, beforeEffect: undefined });
      if (losses.length > 0) blocked.push({ key: one.key, losses });
    }
    if (blocked.length > 0) return { kind: 'failed', effect: 'None', ...buildLossRefusal(blocked) };
  }
  const removed: string[] = [];
  const notes: string[] = [];
  const kept: KeptObject[] = [];
  for (const { key, uid } of found) {
    const { losses, note } = await checkLeftover({ key, uid }, check);
    if (losses.length > 0 && !isExemptRun(attempt)) {
      kept.push({ key, losses });
      continue;
    }
    if (note !== undefined) notes.push(note);
    const deletion = await deleteObject(
      attempt.kube,
      { key, uid },
      {
        signal: attempt.signal,
        finalizerWaitMs: DELETE_WAIT_MS,
        deadline: attempt.deadline,
        beforeEffect() {
          attempt.beforeEffect();
          attempt.remember({ ...attempt.remembered, isDeleting: true });
        },
      },
    );
    if (deletion.kind === 'terminating') {
      const { message } = deletion;
      return deletion.final
        ? refuseAction('HookCleanupFailed', message)
        : { kind: 'retry', reason: 'Terminating', message, round: 'Unclear' };
    }
    if (deletion.kind === 'deleted') removed.push(describeKey(key));
  }
  const refusal = kept.length === 0 ? undefined : buildLossRefusal(kept);
  if (refusal !== undefined && task.moment === 'before')
    return { kind: 'failed', effect: 'None', ...refusal };
  const stopUnconfirmed: string[] = [];
  for (const { waitForPods } of found) {
    const pods = await waitForPods?.();
    if (pods?.kind === 'waiting') {
      return attempt.signal.reason === 'timeout'
        ? { kind: 'retry', reason: PODS_REMAIN, message: pods.message, round: 'Unclear', afterMs: 1 }
        : { kind: 'interrupted', message: pods.message, effect: 'None' };
    }
    if (pods?.kind === 'unconfirmed') stopUnconfirmed.push(...pods.places);
  }
  const message = [removed.length > 0 && `removed ${removed.join(', ')}`, ...notes, refusal?.message]
    .filter(Boolean)
    .join('; ');
  return {
    kind: 'done',
    ...(message !== '' && { message }),
    ...refusal?.outputs,
    ...(stopUnconfirmed.length > 0 && { stopUnconfirmed }),
  };
}

async function checkLeftover({ key, uid }: Leftover, check: LossCheck): Promise<Clearance> {
  const current = await getObjectIfServed(check.kube, key, check.signal);
  const isSame = current !== undefined && (uid === undefined || current.metadata.uid === uid);
  return isSame ? checkDeletion(current, check) : CLEAR;
}

/** A continuation adopts what the same action has created. */
async function findLeftovers(
  attempt: Attempt,
  handler: Handler,
): Promise<Leftover[] | AttemptResult | undefined> {
  const { kube, signal, task } = attempt;
  const found = await handler.leftovers?.(attempt);
  if (!Array.isArray(found) || task.resume?.keepsKey !== true) return found;
  const live = await Promise.all(found.map(({ key }) => getObjectIfServed(kube, key, signal)));
  return found.filter((_, index) => live[index] === undefined || !isMarkedBy(live[index], attempt.key));
}

/** The objects that an action created, in reverse order. */
function listCreatedObjects({ created = [], jobRef }: ActionOutputs = {}): Leftover[] {
  const job: ObjectReference[] =
    jobRef === undefined ? [] : [{ ...jobRef, apiVersion: 'batch/v1', kind: 'Job' }];
  return [...job, ...created].reverse().flatMap((reference) => {
    const key = keyFromReference(reference);
    // Without a UID, the name may refer to a different object by now.
    return key === undefined || reference.uid === undefined ? [] : [{ key, uid: reference.uid }];
  });
}

/**
 * The label value that identifies a hook's Jobs, whose names differ between runs. It is a hash of the plan and the
 * action's position.
 */
export function hookId({ run, at, name }: Pick<Attempt['task'], 'run' | 'at' | 'name'>): string {
  const { namespace, name: plan } = run.plan;
  const position = JSON.stringify([namespace, plan, at.stage, at.workflow, name]);
  return createHash('sha256').update(position).digest('hex').slice(0, 32);
}
