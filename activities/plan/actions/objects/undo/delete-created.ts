/** The automatic undo for an object that the action created (S3.16). Every step is idempotent. */
import { MIGRATION_NAME } from '../../../../../api/migration/names.js';
import type { Migration } from '../../../../../api/migration/schema.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { retryOnConflict } from '../../../../../kube/retry-on-conflict.js';
import { deleteObject, replacedMessage } from '../../../objects/object-delete.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import { deleteCausedClaims } from '../drill-set-claims.js';
import {
  checkDeletion,
  decideUndo,
  describeKept,
  listEntries,
  mayKeepRunning,
  type Loss,
} from '../losses/check.js';
import { markIfStale } from '../losses/kept-objects.js';
import { buildUndoCheck } from '../losses/tasks.js';
import {
  conflictPolicyOf,
  isRecreatedByUndo,
  leaveToOtherRun,
  lossConflictEffect,
} from '../undo-conflict.js';
import type { UndoContext, UndoEffect } from '../undo-conflict.js';
import { deleteWorkload, listPodsToAwait, needsForeground } from './deleted-workloads.js';

/**
 * Deletes an object that the action created, unless that would lose data. A different object with the same name is
 * left alone, unless an undo recreated it after a later action of the run deleted the original. If it may be running,
 * the undo stops there (S16.5).
 */
export async function deleteCreatedObject(
  { key, uid }: { key: ObjectKey; uid: string },
  context: UndoContext,
): Promise<UndoEffect> {
  const { kube, signal, task } = context.attempt;
  return retryOnConflict(async () => {
    const current = await getObjectIfServed(kube, key, signal);
    if (current === undefined) return passDeleted(key, `${describeKey(key)} is already gone`, context);
    if (key.kind === MIGRATION_NAME.kind && isUnfinishedMigration(current))
      return {
        kind: 'skipped',
        reason: 'LeftInUse',
        message: `${describeKey(key)} was kept, because its clusters may still need "drover migration rollback" or "clean"; delete it after that`,
      };
    const isReplacement = current.metadata.uid !== uid && !isRecreatedByUndo(current, context);
    // A real run replaces what a drill created, and after a takeover the name is that of this site's own object.
    const isExpected = task.run.fence !== undefined || task.forward?.ranIn !== undefined;
    if (isReplacement && (isExpected || !mayKeepRunning(current)))
      return passDeleted(key, replacedMessage(key, current), context);
    return (
      leaveToOtherRun(current, undefined, context) ??
      (await deleteChecked({ key, isReplacement }, current, context))
    );
  });
}

/** The pods of an object that another client has deleted can outlast it. After a takeover, they are not in this cluster. */
async function passDeleted(key: ObjectKey, message: string, context: UndoContext): Promise<UndoEffect> {
  const { attempt } = context;
  if (attempt.task.forward?.ranIn !== undefined) return { kind: 'already', message };
  const { pods, isComplete } = await listPodsToAwait(key, attempt);
  context.awaitedPods.push(...pods);
  const doubt = isComplete ? '' : `, but ${attempt.identity} may not check whether it has left pods`;
  return { kind: 'already', message: message + doubt };
}

/** Only the migration can finish the clusters that it has left pending, and deleting it undoes nothing. */
function isUnfinishedMigration(object: KubeObject): boolean {
  const { status } = object as Partial<Migration>;
  const hasOpenStage = status?.conditions?.some((one) => one.status !== 'True') === true;
  return status?.phase === 'Failed' || (status?.phase === 'Completed' && hasOpenStage);
}

async function deleteChecked(
  { key, isReplacement }: { key: ObjectKey; isReplacement: boolean },
  current: KubeObject,
  context: UndoContext,
): Promise<UndoEffect> {
  const { attempt } = context;
  const { uid, resourceVersion, deletionTimestamp } = current.metadata;
  const check = buildUndoCheck(attempt, { overwrites: conflictPolicyOf(attempt) === 'Overwrite' });
  const { losses, note: retained } = await checkDeletion(current, { ...check, isReplacement });
  if (losses.length > 0) {
    await markIfStale(current, attempt);
    return keepObject(key, current, losses, context);
  }
  const isDrill = attempt.task.run.fence !== undefined;
  // Once the StatefulSet is gone, a repeated attempt could not tell which claims it has caused.
  if (isDrill) await deleteCausedClaims({ set: current }, attempt);
  const note = deletionTimestamp === undefined ? await context.beforeDelete?.(current) : undefined;
  const message = [`${describeKey(key)} deleted`, retained, note].filter(Boolean).join('; ');
  const owned = await listPodsToAwait(key, attempt);
  context.awaitedPods.push(...owned.pods);
  if (needsForeground(key, current, owned, attempt)) {
    context.deletedWorkloads.push(await deleteWorkload(key, current, attempt));
    return { kind: 'undone', message };
  }
  const result = await deleteObject(
    attempt.kube,
    { key, uid },
    {
      signal: attempt.signal,
      deadline: attempt.deadline,
      // A real run may take over a drill's object at any time.
      resourceVersion: isDrill && retained === undefined ? resourceVersion : undefined,
      finalizerWaitMs: context.finalizerWaitMs,
      beforeEffect: () => attempt.beforeEffect(),
    },
  );
  switch (result.kind) {
    case 'deleted':
      return { kind: 'undone', message };
    case 'absent':
      return result.replacedBy === undefined
        ? { kind: 'already', message: `${describeKey(key)} is already gone` }
        : deleteCreatedObject({ key, uid: uid ?? '' }, context);
    case 'terminating':
      return { kind: result.final ? 'failed' : 'retry', reason: 'StillTerminating', message: result.message };
  }
}

function keepObject(key: ObjectKey, current: KubeObject, losses: Loss[], context: UndoContext): UndoEffect {
  const message = describeKept(key, losses);
  switch (decideUndo(current, losses)) {
    case 'stay':
      return {
        kind: 'already',
        message: `${message}; if it is empty, run "kubectl delete ${key.kind.toLowerCase()} ${key.name}"`,
      };
    case 'leave':
      return { kind: 'skipped', reason: 'LeftInUse', message, unaccepted: listEntries(losses) };
    case 'conflict':
      return lossConflictEffect(key, losses, context);
  }
}
