/** The automatic undo for an object that the action created (S3.16). Every step is idempotent. */
import { MIGRATION_NAME } from '../../../../../api/migration/names.js';
import type { Migration } from '../../../../../api/migration/schema.js';
import { hasContents } from '../../../../../api/plan/undo/contents.js';
import { isConflict } from '../../../../../kube/error.js';
import { describeKey } from '../../../../../kube/object.js';
import type { ObjectKey } from '../../../../../kube/object.js';
import { undoneUid } from '../../../../../workflows/plan/contract.js';
import { deleteObject, replacedMessage } from '../../../objects/object-delete.js';
import type { Deletion } from '../../../objects/object-delete.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import { isRecreatedByUndo, leaveToOtherRun, WRITE_TRIES } from '../undo-conflict.js';
import type { UndoContext, UndoEffect } from '../undo-conflict.js';
import { describeDeletionLosses, findDeletionLosses } from './deletion-losses.js';

/**
 * Deletes an object that the action created. A different object with the same name is left alone, unless an undo
 * recreated it after a later action of the run deleted the original. So is a Namespace or CRD that others use.
 */
export async function deleteCreatedObject(
  created: { key: ObjectKey; uid: string },
  context: UndoContext,
): Promise<UndoEffect> {
  if (await isUnfinishedMigration(created.key, context))
    return {
      kind: 'skipped',
      reason: 'LeftInUse',
      message: `${describeKey(created.key)} was kept, because its clusters may still need "drover migration rollback" or "clean"; delete it after that`,
    };
  if (!hasContents(created.key)) return deleteUnlessWritten(created, context);
  const { kube, signal, task, identity, action } = context.attempt;
  const current = await getObjectIfServed(kube, created.key, signal);
  const isOwn =
    current !== undefined && (current.metadata.uid === created.uid || isRecreatedByUndo(current, context));
  if (!isOwn || current.metadata.deletionTimestamp !== undefined)
    return deleteUnlessWritten(created, context);
  const ownUids = [undoneUid(task.run), task.run.uid];
  const { lost, unlisted } = await findDeletionLosses(current, {
    kube,
    signal,
    ownUids,
    recorded: task.contents,
    isRemote: action.target !== undefined,
  });
  if (lost.length > 0)
    return { kind: 'skipped', reason: 'LeftInUse', message: describeDeletionLosses(created.key, lost) };
  const effect = await deleteUnlessWritten(created, context);
  if (unlisted.length === 0 || effect.kind !== 'undone') return effect;
  const basis = task.contents === undefined ? 'its own labels' : "Drover's records";
  const note = `only ${basis} were checked for its contents, because ${identity} may not list ${unlisted.join(', ')}; "drover rbac" adds that permission`;
  return { ...effect, message: `${effect.message}; ${note}` };
}

/** Only the migration can finish the clusters that it has left pending, and deleting it undoes nothing. */
async function isUnfinishedMigration(key: ObjectKey, { attempt }: UndoContext): Promise<boolean> {
  if (key.kind !== MIGRATION_NAME.kind) return false;
  const { status } = ((await getObjectIfServed(attempt.kube, key, attempt.signal)) ??
    {}) as Partial<Migration>;
  const hasOpenStage = status?.conditions?.some((one) => one.status !== 'True') === true;
  return status?.phase === 'Failed' || (status?.phase === 'Completed' && hasOpenStage);
}

async function deleteUnlessWritten(
  created: { key: ObjectKey; uid: string },
  context: UndoContext,
): Promise<UndoEffect> {
  const { attempt } = context;
  if (attempt.task.run.fence === undefined) return deleteVersion(created, context);
  for (let tries = 1; ; tries += 1) {
    const current = await getObjectIfServed(attempt.kube, created.key, attempt.signal);
    const left =
      current?.metadata.uid === created.uid ? leaveToOtherRun(current, undefined, context) : undefined;
    try {
      return left ?? (await deleteVersion(created, context, current?.metadata.resourceVersion));
    } catch (error) {
      if (!isConflict(error) || tries >= WRITE_TRIES) throw error;
    }
  }
}

async function deleteVersion(
  created: { key: ObjectKey; uid: string },
  context: UndoContext,
  resourceVersion?: string,
): Promise<UndoEffect> {
  const { attempt } = context;
  const { key } = created;
  let note: string | undefined;
  const remove = async (uid: string): Promise<Deletion> => {
    if (context.beforeDelete !== undefined) {
      const found = await getObjectIfServed(attempt.kube, key, attempt.signal);
      if (found?.metadata.uid === uid && found.metadata.deletionTimestamp === undefined) {
        note = await context.beforeDelete(found);
      }
    }
    return deleteObject(
      attempt.kube,
      { key, uid },
      {
        signal: attempt.signal,
        deadline: attempt.deadline,
        resourceVersion,
        finalizerWaitMs: context.finalizerWaitMs,
        beforeEffect: () => attempt.beforeEffect(),
      },
    );
  };
  let result = await remove(created.uid);
  const other = result.kind === 'absent' ? result.replacedBy : undefined;
  if (other?.metadata.uid !== undefined && isRecreatedByUndo(other, context)) {
    result = await remove(other.metadata.uid);
  }
  switch (result.kind) {
    case 'deleted':
      return {
        kind: 'undone',
        message: `${describeKey(key)} deleted${note === undefined ? '' : `; ${note}`}`,
      };
    case 'absent':
      return {
        kind: 'already',
        message:
          result.replacedBy === undefined
            ? `${describeKey(key)} is already gone`
            : replacedMessage(key, result.replacedBy),
      };
    case 'terminating':
      return { kind: result.final ? 'failed' : 'retry', reason: 'StillTerminating', message: result.message };
  }
}
