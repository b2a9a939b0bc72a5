/**
 * The automatic undo for one object. It deletes what the action created and restores what it changed, but never
 * overwrites later changes by others (S3.16, S5.47). Every step is idempotent.
 */
import { ANNOTATIONS, FIELD_MANAGER } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { isAlreadyExists, isConflict } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { isMarkedBy, isMarkedSince, withMarksOf, withoutMarks } from '../../objects/marks.js';
import { deleteObject, replacedMessage } from '../../objects/object-delete.js';
import type { Deletion } from '../../objects/object-delete.js';
import { waitUntilGone } from '../../objects/object-wait.js';
import { isDeepSubset, getObjectIfServed, withoutServerFields } from '../../objects/objects.js';
import type { AfterDocument } from '../../objects/prior.js';
import { restoreFieldOwners } from './owner-restore.js';
import { findRecreatingController, findRenamingController } from './recreated.js';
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
  isRecreatedByUndo,
  isSameObject,
  leaveToOtherRun,
  mayOverwrite,
  unmarkedEffect,
  WRITE_TRIES,
} from './undo-conflict.js';
import type { UndoContext, UndoEffect } from './undo-conflict.js';
import { undoneUid } from '../../../../workflows/plan/contract.js';

/**
 * Deletes an object that the action created. A different object with the same name is left alone, unless an undo
 * recreated it after a later action of the run deleted the original.
 */
export async function deleteCreatedObject(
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
      const found = await attempt.kube.get(key, { signal: attempt.signal });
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
      return mayCreate ? await recreate(prior, context) : deletedSinceEffect(key, context);
    }
    const isUnmarked = after === undefined && !isMarkedBy(current, context.forwardKey);
    if (isUnmarked && !mayHaveLostMark(prior, current, context))
      return { kind: 'already', message: `${describeKey(key)} was not changed by the action` };
    const left = leaveToOtherRun(current, prior.object, context);
    if (left !== undefined) return left;
    const overwrite = mayOverwrite(prior, current, context);
    if (isUnmarked && !overwrite) return unmarkedEffect(key, 'changed', context);
    const plan = planObjectRestore(prior, after, current, context.forwardKey, { overwrite });
    switch (plan.kind) {
      case 'nothing':
        return { kind: 'already', message: `${describeKey(key)} already has its previous values` };
      case 'conflict':
        return changedSinceEffect(prior, current, plan.conflicts, context);
      case 'patch':
        break;
    }
    attempt.beforeEffect();
    try {
      await attempt.kube.patch(key, plan.patch, {
        kind: plan.type,
        fieldManager: FIELD_MANAGER,
        signal: attempt.signal,
      });
      return { kind: 'undone', message: `${describeKey(key)} restored${plan.overwritten ?? ''}` };
    } catch (error) {
      if (!isConflict(error) || tries >= WRITE_TRIES) throw error;
    }
  }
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
  | { kind: 'patch'; type: 'merge' | 'json'; patch: unknown; overwritten?: string };

/** Plans the restore of one object as a patch that applies only to the version that was read. */
export function planObjectRestore(
  prior: RecordedObject,
  after: AfterDocument | undefined,
  current: KubeObject,
  forwardKey: string,
  { overwrite = false } = {},
): ObjectRestore {
  const plan = planRestore({
    prior: comparable(prior.object),
    after: comparable(after?.object ?? intendedResult(prior, current)),
    current: comparable(current),
    mask: writtenFields(prior, current),
    exact: after?.exact,
    overwrite,
  });
  if (plan.kind === 'conflict') return plan;
  const values = plan.kind === 'change' ? (plan.desired as KubeObject) : comparable(current);
  // Restores the previous marks, unless another action has written its own since.
  const desired = withMarksOf(values, isMarkedBy(current, forwardKey) ? prior.object : current);
  const now = withoutServerFields(current);
  const noted = plan.kind === 'change' && plan.overwritten !== '' && { overwritten: plan.overwritten };
  const { resourceVersion, uid } = current.metadata;
  if (!isMergeable(now, desired)) {
    const operations = createJsonPatch(now, desired);
    const pins = Object.entries({ resourceVersion, uid }).map(([field, value]) => ({
      op: 'replace' as const,
      path: `/metadata/${field}`,
      value,
    }));
    return { kind: 'patch', type: 'json', patch: [...operations, ...pins], ...noted };
  }
  const patch = createMergePatch(now, desired) as Record<string, unknown>;
  if (Object.keys(patch).length === 0) return { kind: 'nothing' };
  const metadata = isObject(patch.metadata) ? patch.metadata : {};
  return {
    kind: 'patch',
    type: 'merge',
    patch: { ...patch, metadata: { ...metadata, resourceVersion, uid } },
    ...noted,
  };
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
      { key, uid: current.metadata.uid ?? uid },
      {
        signal: attempt.signal,
        timeoutMs: Math.min(context.finalizerWaitMs, attempt.deadline - Date.now() - 1500),
      },
    );
    if (gone.gone) return recreate(prior, context);
    return {
      kind: 'retry',
      reason: 'StillTerminating',
      message: `${describeKey(key)} is still being deleted (finalizers: ${(gone.left.metadata.finalizers ?? []).join(', ') || 'none'}); it can be created again when it is gone`,
    };
  }
  if (current.metadata.uid === uid) {
    return { kind: 'already', message: `${describeKey(key)} was not deleted` };
  }
  if (isDeepSubset(comparable(toRecreatableObject(prior.object)), comparable(current))) {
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

/** A controller's copy differs from the original in assigned values, such as a pod's node, but replaces it. */
function acceptRecreated(prior: RecordedObject, current: KubeObject | undefined): UndoEffect | undefined {
  const controller = current && findRecreatingController(prior, current);
  if (controller === undefined) return undefined;
  return { kind: 'already', message: `${describeKey(prior.key)} has been recreated by ${controller}` };
}

async function recreate(prior: RecordedObject, context: UndoContext): Promise<UndoEffect> {
  const { attempt } = context;
  const controller = findRenamingController(prior.object);
  if (controller !== undefined) {
    const message = `${describeKey(prior.key)} is not created again, because ${controller} replaces its pods`;
    return { kind: 'already', message };
  }
  attempt.beforeEffect();
  try {
    await attempt.kube.create(toRecreatableObject(prior.object), {
      fieldManager: FIELD_MANAGER,
      signal: attempt.signal,
    });
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return (
      acceptRecreated(prior, await attempt.kube.get(prior.key, { signal: attempt.signal })) ?? {
        kind: 'retry',
        reason: 'Conflict',
        message: `${describeKey(prior.key)} was created by another client while the undo was recreating it`,
      }
    );
  }
  const content = prior.key.kind === 'Namespace' ? '; its contents are not restored' : '';
  return { kind: 'undone', message: `${describeKey(prior.key)} created again${content}` };
}

/** Strips an object so that it can be created again. */
export function toRecreatableObject(object: KubeObject): KubeObject {
  const body = withoutServerFields(object);
  if (object.kind !== 'Job' || !isObject(body.spec) || body.spec.manualSelector === true) return body;
  // These are generated for each Job and refer to the old UID.
  const { selector: _, ...spec } = body.spec;
  const template = isObject(spec.template) ? spec.template : {};
  const metadata = isObject(template.metadata) ? template.metadata : {};
  const labels = Object.fromEntries(
    Object.entries(isObject(metadata.labels) ? metadata.labels : {}).filter(
      ([label]) => !/(^|\/)(controller-uid|job-name)$/.test(label),
    ),
  );
  return { ...body, spec: { ...spec, template: { ...template, metadata: { ...metadata, labels } } } };
}

const comparable = (object: KubeObject): KubeObject => withoutMarks(withoutServerFields(object));
