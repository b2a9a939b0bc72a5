/**
 * The automatic undo for one object that existed before the action. It restores what the action changed, but never
 * overwrites later changes by others (S3.16, S5.47). Every step is idempotent.
 */
import { ANNOTATIONS, FIELD_MANAGER } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { isConflict } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { WRITE_TRIES } from '../../../../kube/retry-on-conflict.js';
import { isMarkedBy, isMarkedSince, withMarksOf, withoutMarks } from '../../objects/marks.js';
import { timeLeftToWait, waitUntilGone } from '../../objects/object-wait.js';
import { getObjectIfServed, toServedKey, withoutServerFields } from '../../objects/objects.js';
import type { AfterDocument } from '../../objects/prior.js';
import { listClaimsBeforeDrill } from './drill-set-claims.js';
import { checkScaleDown } from './losses/check.js';
import { releaseClaims } from './losses/claim-holds.js';
import { withRetainWhenScaled } from './losses/stateful-set.js';
import { buildLossCheck } from './losses/tasks.js';
import { restoreFieldOwners } from './owner-restore.js';
import { listWrittenFields } from './requested-fields.js';
import { isMergeable, createJsonPatch, createMergePatch, keepsAnyEffect, planRestore } from './restore.js';
import { intendedResult, writtenFields } from './written-fields.js';
import type { RecordedObject } from './written-fields.js';
import { describeGoneObject } from './selected-effect.js';
import { isRecreatedWithPart, restoreSubresource } from './subresource-undo.js';
import {
  changedSinceEffect,
  conflictEffect,
  deletedSinceEffect,
  isEffectUnknown,
  isSameObject,
  leaveToOtherRun,
  lossConflictEffect,
  mayOverwrite,
  mayStopAnyCount,
  movedFieldEffect,
  unmarkedEffect,
} from './undo-conflict.js';
import type { UndoContext, UndoEffect } from './undo-conflict.js';
import { acceptRecreated, hasRecordedContent, recreateObject } from './undo/recreate.js';
import { undoneUid } from '../../../../workflows/plan/contract.js';

/**
 * Restores an object's recorded values, and then their field managers.
 *
 * @param after the state the action left; undefined if the action ended without a result. In that case the object is
 *   compared with the intended write, and is left unchanged if it lacks the action's mark.
 */
export async function restoreObject(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  context: UndoContext,
): Promise<UndoEffect> {
  if (await isSelectedAndGone(prior, after, context))
    return { kind: 'already', message: describeGoneObject(prior.key) };
  if (await isNamesake(prior, context))
    return { kind: 'skipped', message: `${describeKey(prior.key)} is another object` };
  if (await isReplacedSinceDrill(prior, context))
    return { kind: 'already', message: `${describeKey(prior.key)}, as the drill created it, is gone` };
  const effect = await (prior.part === undefined
    ? restoreValues(prior, after, context)
    : restoreSubresource(prior, prior.part, after, context));
  if (effect.kind !== 'undone' && effect.kind !== 'already') return effect;
  const { kube, signal } = context.attempt;
  await releaseClaims(prior.key, { kube, signal, beforeEffect: () => context.attempt.beforeEffect() });
  const note = await restoreFieldOwners(prior, context.attempt);
  return note === undefined ? effect : { ...effect, message: `${effect.message}; ${note}` };
}

/** After a takeover, this site's own object can have the same name and values. Only the mark shows a copy (S10.7). */
async function isNamesake({ key }: RecordedObject, { attempt, forwardKey }: UndoContext): Promise<boolean> {
  if (attempt.task.forward?.ranIn === undefined) return false;
  const current = await getObjectIfServed(attempt.kube, key, attempt.signal);
  return current !== undefined && !isMarkedBy(current, forwardKey);
}

/** A real run replaces what a drill created, and with it the drill's later changes (O4.10). */
async function isReplacedSinceDrill(prior: RecordedObject, context: UndoContext): Promise<boolean> {
  const { kube, signal, task } = context.attempt;
  const isOfDrill = (object: KubeObject | undefined): boolean =>
    object?.metadata.annotations?.[ANNOTATIONS.createdByDrill] === undoneUid(task.run);
  if (!isOfDrill(prior.object)) return false;
  const current = await getObjectIfServed(kube, prior.key, signal);
  if (current === undefined) return prior.operation !== 'Delete';
  return current.metadata.uid !== prior.object.metadata.uid && !isOfDrill(current);
}

/** Objects with a label come and go, and one that is gone no longer has the action's effect (S8.13). */
async function isSelectedAndGone(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  context: UndoContext,
): Promise<boolean> {
  if (after?.untouched === true) return true;
  if (prior.selectedBy === undefined || prior.operation === 'Delete') return false;
  const current = await getObjectIfServed(context.attempt.kube, prior.key, context.attempt.signal);
  if (current === undefined) return true;
  return !isSameObject(prior, current, context) && !(await isRecreatedWithPart(prior, current, context));
}

async function restoreValues(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  context: UndoContext,
): Promise<UndoEffect> {
  const { attempt } = context;
  const { key } = prior;
  for (let tries = 1; ; tries += 1) {
    const current = await getObjectIfServed(attempt.kube, key, attempt.signal);
    if (prior.operation === 'Delete' || current === undefined) {
      const mayCreate = prior.operation === 'Delete' || removesFirst(prior);
      if (current !== undefined) return await undoDeleteOfExisting(prior, current, context);
      return mayCreate ? await recreateObject(prior, attempt) : deletedSinceEffect(prior, context);
    }
    const isUnmarked = after === undefined && !isMarkedBy(current, context.forwardKey);
    if (isUnmarked && !mayHaveLostMark(prior, current, context))
      return { kind: 'already', message: `${describeKey(key)} was not changed by the action` };
    const left = leaveToOtherRun(current, prior.object, context);
    if (left !== undefined) return left;
    const overwrite = mayOverwrite(prior, current, context);
    if (isUnmarked && !overwrite) return unmarkedEffect(key, 'changed', context);
    const moved = findMovedField(prior, after, current, context);
    if (moved !== undefined) return movedFieldEffect(key, moved, current, context);
    const stopsAnyCount = mayStopAnyCount(prior, current, context);
    const plan = planObjectRestore(prior, after, current, context.forwardKey, { overwrite, stopsAnyCount });
    switch (plan.kind) {
      case 'nothing':
        return { kind: 'already', message: `${describeKey(key)} already has its previous values` };
      case 'conflict':
        return changedSinceEffect(prior, current, plan.conflicts, context);
      case 'patch':
        break;
    }
    const change = { next: plan.desired, setsPolicy: true, existing: listClaimsBeforeDrill(prior, attempt) };
    const { losses, mustRetain, note } = await checkScaleDown(current, change, buildLossCheck(attempt));
    if (losses.length > 0) return lossConflictEffect(key, losses, context);
    const write = mustRetain ? buildRestorePatch(current, withRetainWhenScaled(plan.desired)) : plan;
    attempt.beforeEffect();
    try {
      await attempt.kube.patch(toServedKey(key, current), write.patch, {
        kind: write.type,
        // Another version may lack a recorded field, which must not be dropped silently.
        ...(current.apiVersion !== key.apiVersion && { fieldValidation: 'Strict' }),
        fieldManager: FIELD_MANAGER,
        signal: attempt.signal,
      });
      const message = `${describeKey(key)} restored${plan.overwritten ?? ''}`;
      return { kind: 'undone', message: note === undefined ? message : `${message}; ${note}` };
    } catch (error) {
      if (!isConflict(error) || tries >= WRITE_TRIES) throw error;
    }
  }
}

/** A field that is absent in another version may only have another name there. After the undo, the mark is gone. */
function findMovedField(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  current: KubeObject,
  { forwardKey }: UndoContext,
): string | undefined {
  if (current.apiVersion === prior.key.apiVersion || !isMarkedBy(current, forwardKey)) return undefined;
  return listWrittenFields(prior, current, after).find(
    ({ written, found }) => written !== undefined && found === undefined,
  )?.field;
}

const mayHaveLostMark = (prior: RecordedObject, current: KubeObject, context: UndoContext): boolean =>
  (isEffectUnknown(context) || isMarkedSince(current, prior.object)) &&
  isSameObject(prior, current, context) &&
  keepsAnyEffect({
    prior: comparable(prior.object),
    after: comparable(intendedResult(prior, current)),
    current: comparable(current),
    mask: writtenFields(prior, current),
  });

export type ObjectRestore =
  | Exclude<ReturnType<typeof planRestore>, { kind: 'change' }>
  | ({ kind: 'patch'; desired: KubeObject; overwritten?: string } & RestorePatch);

interface RestorePatch {
  type: 'merge' | 'json';
  patch: unknown;
}

/** Plans the restore of one object as a patch that applies only to the version that was read. */
export function planObjectRestore(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  current: KubeObject,
  forwardKey: string,
  { overwrite = false, stopsAnyCount = false } = {},
): ObjectRestore {
  const plan = planRestore({
    prior: comparable(prior.object),
    after: comparable(after?.object ?? intendedResult(prior, current)),
    current: comparable(current),
    mask: writtenFields(prior, current),
    exact: after?.exact,
    overwrite,
    stopsAnyCount,
  });
  if (plan.kind === 'conflict') return plan;
  const values = plan.kind === 'change' ? (plan.desired as KubeObject) : comparable(current);
  // Restores the previous marks, unless another action has written its own since.
  const desired = withMarksOf(values, isMarkedBy(current, forwardKey) ? prior.object : current);
  const now = withoutServerFields(current);
  if (isMergeable(now, desired) && Object.keys(createMergePatch(now, desired) as object).length === 0)
    return { kind: 'nothing' };
  const noted = plan.kind === 'change' && plan.overwritten !== '' && { overwritten: plan.overwritten };
  return { kind: 'patch', desired, ...buildRestorePatch(current, desired), ...noted };
}

function buildRestorePatch(current: KubeObject, desired: KubeObject): RestorePatch {
  const now = withoutServerFields(current);
  const { resourceVersion, uid } = current.metadata;
  if (!isMergeable(now, desired)) {
    const operations = createJsonPatch(now, desired);
    const pins = Object.entries({ resourceVersion, uid }).map(([field, value]) => ({
      op: 'replace' as const,
      path: `/metadata/${field}`,
      value,
    }));
    return { type: 'json', patch: [...operations, ...pins] };
  }
  const patch = createMergePatch(now, desired) as Record<string, unknown>;
  const metadata = isObject(patch.metadata) ? patch.metadata : {};
  return { type: 'merge', patch: { ...patch, metadata: { ...metadata, resourceVersion, uid } } };
}

/** A Replace that deletes and then creates leaves no object if it is interrupted in between. */
const removesFirst = (prior: RecordedObject): boolean =>
  prior.operation === 'Replace' && prior.key.kind === 'Subscription';

/** Undoes a Delete when an object with that name exists: the original, a restored copy, or another client's object. */
async function undoDeleteOfExisting(
  prior: RecordedObject,
  current: KubeObject,
  context: UndoContext,
): Promise<UndoEffect> {
  const { key } = prior;
  const { attempt } = context;
  const uid = prior.object.metadata.uid ?? '';
  if (current.metadata.deletionTimestamp !== undefined) {
    const gone = await waitUntilGone(
      attempt.kube,
      { key: toServedKey(key, current), uid: current.metadata.uid ?? uid },
      {
        signal: attempt.signal,
        timeoutMs: Math.min(context.finalizerWaitMs, timeLeftToWait(attempt)),
      },
    );
    if (gone.gone) return recreateObject(prior, attempt);
    return {
      kind: 'retry',
      reason: 'StillTerminating',
      message: `${describeKey(key)} is still being deleted (finalizers: ${(gone.left.metadata.finalizers ?? []).join(', ') || 'none'}); it can be created again when it is gone`,
    };
  }
  if (current.metadata.uid === uid) {
    return { kind: 'already', message: `${describeKey(key)} was not deleted` };
  }
  if (hasRecordedContent(prior, current)) {
    return { kind: 'already', message: `${describeKey(key)} has already been recreated` };
  }
  return (
    acceptRecreated(prior, current) ??
    conflictEffect(
      `${describeKey(key)}, which the action deleted, has since been recreated by another client with different content`,
      context,
      { key, canOverwrite: false, remedy: 'delete it, or give it the original content,' },
    )
  );
}

const comparable = (object: KubeObject): KubeObject => withoutMarks(withoutServerFields(object));
