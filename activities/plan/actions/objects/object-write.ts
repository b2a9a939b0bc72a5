/**
 * The five operations on one object: Create, Apply, Patch, Replace and Delete. Each is safe to retry after a lost
 * response, and reports what it created so that an undo removes only that (S3.9, S3.11).
 */
import { findLostItems } from '../../../../api/core/documents/named-lists.js';
import { retryOnConflict } from '../../../../kube/retry-on-conflict.js';
import { refuseAction } from '../../attempt/failure.js';
import type { ObjectTask } from '../../objects/object-task.js';
import type { FieldValidation } from '../../../../kube/client.js';
import { isAlreadyExists, isConflict, isNotFound, isRetryable, KubeError } from '../../../../kube/error.js';
import { describeKey, withoutManagedFields } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { keyOf } from '../../../../kube/client.js';
import type { Attempt } from '../../attempt/handler.js';
import { refusesMistakes } from '../../attempt/mistakes.js';
import { describeRemovedFields, findRemovedFields } from './managed-fields.js';
import { isMarkedBy, withMarks } from '../../objects/marks.js';
import { patchBody, buildReplaceBody, withResourceVersion } from './object-body.js';
import { deleteObject, replacedMessage } from '../../objects/object-delete.js';
import { getObjectIfServed, referenceTo } from '../../objects/objects.js';
import type { ObjectEffect, EffectBounds } from './object-effect.js';
import {
  checkCreateCollision,
  formatRemovedFields,
  formatLostListItems,
  doneEffect,
  waitForDeletion,
  notFoundEffect,
  describeFinalizers,
  withNotes,
} from './object-effect.js';
import { describeConflicts, ownershipConflicts, conflictsWithOtherManagers } from './ownership.js';
import { checkSelectorKept, checkWriteDoesSomething, mayDoNothing, reviewWrite } from './write-review.js';
import { partOf, readIfKeptRunning, writeSubresource } from './subresource.js';
import type { SubresourceTask } from './subresource.js';
import { releaseDrillClaim } from './drill-claim.js';
import { isCreatedByDrill, withDrillMark } from './drill-objects.js';
import { deleteCausedClaims } from './drill-set-claims.js';
import { checkDeletion } from './losses/check.js';
import { checkStaleClaim, decideReuse, describeRewrite } from './losses/kept-objects.js';
import { buildLossCheck, buildLossRefusal, isExemptRun } from './losses/tasks.js';
import { deleteWorkload, listPodsToAwait, needsForeground } from './undo/deleted-workloads.js';

export async function executeObjectTask(
  task: ObjectTask,
  attempt: Attempt,
  bounds: EffectBounds,
): Promise<ObjectEffect> {
  try {
    if (task.subresource !== undefined)
      return await writePart({ ...task, subresource: task.subresource }, attempt);
    return (await rejectIneffectiveWrite(task, attempt)) ?? (await operate(task, attempt, bounds));
  } catch (error) {
    const { uid, resourceVersion } = task.object.metadata;
    const isManifestPrecondition =
      isConflict(error) &&
      task.selected === undefined &&
      (uid !== undefined || resourceVersion !== undefined);
    if (!isManifestPrecondition) throw error;
    return refuseAction(
      'Conflict',
      `${describeKey(keyOf(task.object))}: ${error.message}. The manifest sets metadata.uid or metadata.resourceVersion, which match only one version of one object; remove them unless that is intended`,
    );
  }
}

async function writePart(task: SubresourceTask, attempt: Attempt): Promise<ObjectEffect> {
  const running = await readIfKeptRunning(task, attempt);
  if (running !== undefined)
    return {
      ...doneEffect(keyOf(task.object), running, {
        created: false,
        notes: ['it runs, and keeps its replicas'],
      }),
      part: partOf(running, 'scale'),
    };
  attempt.beforeEffect();
  const written = await writeSubresource(attempt.kube, task, writeOptions(task, attempt));
  if (written.kind === 'failed') return { ...written, effect: 'None' };
  const { stored, takenOver } = written;
  const notes = [takenOver && `took ownership from other managers: ${takenOver}`];
  return {
    ...doneEffect(keyOf(task.object), stored, { created: false, notes }),
    part: partOf(stored, task.subresource),
  };
}

/** Fails a write that the API server would accept and ignore. A dry run decides, so that the object gets no marks. */
async function rejectIneffectiveWrite(task: ObjectTask, attempt: Attempt): Promise<ObjectEffect | undefined> {
  if (!mayDoNothing(task)) return undefined;
  const { kube, manager, signal } = attempt;
  const key = keyOf(task.object);
  const options = { dryRun: true, ...writeOptions(task, attempt) };
  try {
    const before = await kube.get(key, { signal });
    const stored = await (task.operation === 'Apply'
      ? kube.patch(key, withoutManagedFields(task.object), { kind: 'apply', force: true, ...options })
      : kube.patch(key, patchBody(task.object), { kind: task.patchType ?? 'merge', ...options }));
    const refusal = checkWriteDoesSomething({ task, manager, before, stored });
    if (refusal === undefined) return undefined;
    const message = `${describeKey(key)} was not changed: ${refusal.message}`;
    return { kind: 'failed', reason: refusal.reason, message, effect: 'None' };
  } catch (error) {
    // The real write gets the same rejection, and explains it.
    if (error instanceof KubeError && !isRetryable(error)) return undefined;
    throw error;
  }
}

/** The notes on what a write ignored or replaced. */
const reviewNotes = (
  task: ObjectTask,
  { manager }: Attempt,
  stored: KubeObject,
  before?: KubeObject,
): string[] => reviewWrite({ task, manager, before, stored }).map(({ message }) => message);

function operate(task: ObjectTask, attempt: Attempt, bounds: EffectBounds): Promise<ObjectEffect> {
  switch (task.operation) {
    case 'Create':
      return create(task, attempt, bounds);
    case 'Apply':
      return apply(task, attempt, bounds);
    case 'Patch':
      return patch(task, attempt);
    case 'Replace':
      return replace(task, attempt);
    case 'Delete':
      return remove(task, attempt, bounds);
  }
}

/**
 * The field validation mode for a write. An undo is not validated, so restoring the prior state is never rejected for
 * its fields.
 */
export const fieldValidationFor = (
  { fieldValidation = 'Strict' }: Pick<ObjectTask, 'fieldValidation'>,
  direction: 'forward' | 'undo',
): FieldValidation | undefined => (direction === 'undo' ? undefined : fieldValidation);

const writeOptions = (task: ObjectTask, { manager, signal, task: { direction } }: Attempt) => ({
  fieldManager: manager,
  fieldValidation: fieldValidationFor(task, direction),
  signal,
});

async function create(task: ObjectTask, attempt: Attempt, bounds: EffectBounds): Promise<ObjectEffect> {
  const { object } = task;
  const { kube, signal } = attempt;
  const key = keyOf(object);
  attempt.beforeEffect();
  try {
    const stored = await kube.create(
      withMarks(withDrillMark(object, attempt), attempt),
      writeOptions(task, attempt),
    );
    return doneEffect(key, stored, { created: true, notes: reviewNotes(task, attempt, stored) });
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
  const found = await kube.get(key, { signal });
  if (found === undefined) {
    return {
      kind: 'retry',
      reason: 'Conflict',
      message: `${describeKey(key)} already existed when the action tried to create it, but was deleted immediately afterward`,
      effect: 'None',
    };
  }
  if (isCreatedByDrill(found, attempt)) return replaceDrillObject(found, task, attempt, bounds);
  const created = isMarkedBy(found, attempt.key);
  if (!created && decideReuse(found, object, attempt) === 'rewrite') {
    const body = patchBody(withMarks(withDrillMark(object, attempt), attempt));
    const stored = await kube.patch(key, body, { kind: 'merge', ...writeOptions(task, attempt) });
    return doneEffect(key, stored, { created: true, notes: [describeRewrite(found)] });
  }
  const note = created
    ? 'already created by an earlier attempt'
    : 'already created by an earlier run, and used as it is';
  return checkCreateCollision(found, object, attempt) ?? doneEffect(key, found, { created, notes: [note] });
}

async function replaceDrillObject(
  found: KubeObject,
  task: ObjectTask,
  attempt: Attempt,
  bounds: EffectBounds,
): Promise<ObjectEffect> {
  const { losses, note } = await checkDeletion(found, buildLossCheck(attempt));
  if (losses.length > 0 && !isExemptRun(attempt))
    return { kind: 'failed', effect: 'None', ...buildLossRefusal([{ key: keyOf(found), losses }]) };
  // Once the StatefulSet is gone, a repeated attempt could not tell which claims it has caused.
  await deleteCausedClaims({ set: found }, attempt);
  const release = await releaseDrillClaim(found, attempt);
  if (release.kind === 'used') {
    const message = `${describeKey(keyOf(task.object))} is a drill's and is being deleted, but pod ${release.pod} of a real run has already used it; delete the pod or its Job, and run the plan again with the claim created first`;
    return { kind: 'failed', reason: 'Conflict', message, effect: 'Done' };
  }
  if ((found.metadata.finalizers ?? []).length > 0)
    attempt.reportProgress(
      `waiting until ${describeKey(keyOf(task.object))}, which a drill created, is deleted${describeFinalizers(found)}; delete what still uses it${release.kind === 'forbidden' ? ` (${release.message})` : ''}`,
    );
  const removed = await remove({ ...task, prior: undefined }, attempt, bounds, found.metadata.uid);
  if (removed.kind !== 'done') return removed;
  const { problem } = await deleteCausedClaims({ set: found }, attempt);
  return withNotes(await operate(task, attempt, bounds), [note, problem]);
}

async function apply(task: ObjectTask, attempt: Attempt, bounds: EffectBounds): Promise<ObjectEffect> {
  const { kube, manager } = attempt;
  const key = keyOf(task.object);
  const before = await stateBefore(task, key, attempt);
  const mayCreate = !task.prior?.object && task.selected === undefined;
  if (mayCreate && before.object !== undefined && isCreatedByDrill(before.object, attempt))
    return replaceDrillObject(before.object, task, attempt, bounds);
  if (mayCreate && before.object?.metadata.deletionTimestamp !== undefined)
    return (await waitForDeletion(before.object, 'None', attempt)) ?? apply(task, attempt, bounds);
  const stale = before.object && checkStaleClaim(before.object, task);
  if (stale !== undefined) return refuseAction(stale.reason, stale.message);
  const mistake = checkSelectorKept({ task, manager, before: before.object });
  if (mistake !== undefined && refusesMistakes(attempt))
    return refuseAction(mistake.reason, `${describeKey(key)} was not applied: ${mistake.message}`);
  const wanted = withoutManagedFields(task.object);
  const body = withMarks(before.existed ? wanted : withDrillMark(wanted, attempt), attempt);
  const send = (force: boolean): Promise<Written> =>
    writeWithPrecondition(task, (pin) =>
      kube.patch(key, withResourceVersion(body, pin), {
        kind: 'apply',
        force,
        ...writeOptions(task, attempt),
      }),
    );
  attempt.beforeEffect();
  let written: Written;
  let note: string | undefined;
  try {
    written = await send(false);
  } catch (error) {
    const conflicts = ownershipConflicts(error);
    if (conflicts === undefined) throw error;
    const others = conflictsWithOtherManagers(conflicts, manager);
    if (task.force === false && others.length > 0) {
      return refuseAction(
        'Conflict',
        `${describeKey(key)} was not applied: ${describeConflicts(others)}, and force is false. Omit these fields, have their manager release them, or set force to true`,
      );
    }
    written = await send(true);
    if (others.length > 0) note = `took ownership from other managers: ${describeConflicts(others)}`;
  }
  // It has been deleted since it was read, and only a finalizer keeps it.
  if (task.selected === undefined && written.stored.metadata.deletionTimestamp !== undefined)
    return (await waitForDeletion(written.stored, 'Done', attempt)) ?? apply(task, attempt, bounds);
  const removed = findRemovedFields(before.object, written.stored, manager);
  return doneEffect(key, written.stored, {
    created: !before.existed,
    exact: written.exact,
    notes: [
      note,
      removed.length === 0 ? undefined : formatRemovedFields('removed', describeRemovedFields(removed)),
      ...reviewNotes(task, attempt, written.stored, before.object),
    ],
  });
}

async function patch(task: ObjectTask, attempt: Attempt): Promise<ObjectEffect> {
  const { object, patchType = 'merge', prior } = task;
  const key = keyOf(object);
  const body = patchBody(withMarks(object, attempt));
  attempt.beforeEffect();
  try {
    const { stored, exact } = await writeWithPrecondition(task, (pin) =>
      attempt.kube.patch(key, withResourceVersion(body, pin), {
        kind: patchType,
        ...writeOptions(task, attempt),
      }),
    );
    const lost = patchType === 'merge' ? findLostItems(patchBody(object), prior?.object, stored) : [];
    const notes = [
      lost.length === 0 ? undefined : formatLostListItems(lost),
      ...reviewNotes(task, attempt, stored),
    ];
    return doneEffect(key, stored, { created: false, exact, notes });
  } catch (error) {
    if (isNotFound(error)) return notFoundEffect(key, 'patched', 'Apply');
    throw error;
  }
}

async function replace(task: ObjectTask, attempt: Attempt): Promise<ObjectEffect> {
  const { object } = task;
  const { kube, signal } = attempt;
  const key = keyOf(object);
  return retryOnConflict(async () => {
    const current = await kube.get(key, { signal });
    if (current === undefined) return notFoundEffect(key, 'replaced', 'Apply or Create');
    attempt.beforeEffect();
    try {
      const body = buildReplaceBody(withMarks(withDrillMark(object, attempt, current), attempt), current);
      const stored = await kube.replace(body, writeOptions(task, attempt));
      return doneEffect(key, stored, { created: false, notes: reviewNotes(task, attempt, stored) });
    } catch (error) {
      if (isNotFound(error)) return notFoundEffect(key, 'replaced', 'Apply or Create');
      throw error;
    }
  });
}

async function remove(
  task: ObjectTask,
  attempt: Attempt,
  bounds: EffectBounds,
  uid = task.prior?.object?.metadata.uid,
): Promise<ObjectEffect> {
  const key = keyOf(task.object);
  const prior = task.prior?.object;
  if (prior === null) {
    const now = await attempt.kube.get(key, { signal: attempt.signal });
    const note = now === undefined ? `${describeKey(key)} did not exist` : replacedMessage(key, now);
    return { kind: 'done', reference: referenceTo(key), created: false, stored: null, note };
  }
  // A custom rollback waits for the pods after all of its writes.
  const current =
    attempt.task.workloadWaitMs === undefined
      ? undefined
      : await getObjectIfServed(attempt.kube, key, attempt.signal);
  const isTarget = current !== undefined && (uid === undefined || uid === current.metadata.uid);
  if (isTarget && needsForeground(key, current, await listPodsToAwait(key, attempt), attempt)) {
    const deleted = await deleteWorkload(key, current, attempt);
    return { kind: 'done', reference: referenceTo(key, deleted.uid), created: false, stored: null };
  }
  const result = await deleteObject(
    attempt.kube,
    { key, uid },
    {
      gracePeriodSeconds: task.gracePeriodSeconds,
      signal: attempt.signal,
      deadline: attempt.deadline,
      finalizerWaitMs: bounds.finalizerWaitMs,
      beforeEffect: () => attempt.beforeEffect(),
    },
  );
  const gone = {
    kind: 'done',
    reference: referenceTo(key, prior?.metadata.uid),
    created: false,
    stored: null,
  } as const;
  switch (result.kind) {
    case 'deleted':
      return gone;
    case 'absent':
      if (result.replacedBy !== undefined) return { ...gone, note: replacedMessage(key, result.replacedBy) };
      return prior === undefined ? { ...gone, note: `${describeKey(key)} did not exist` } : gone;
    case 'terminating':
      return {
        kind: result.final ? 'failed' : 'retry',
        reason: 'StillTerminating',
        message: result.message,
        effect: 'Done',
      };
  }
}

/** The object before this action and whether it existed, as far as that can be determined after a lost attempt. */
async function stateBefore(
  task: ObjectTask,
  key: ObjectKey,
  attempt: Attempt,
): Promise<{ object: KubeObject | undefined; existed: boolean }> {
  const recorded = task.prior?.object;
  if (recorded !== undefined && recorded !== null) return { object: recorded, existed: true };
  const object = await attempt.kube.get(key, { signal: attempt.signal });
  // If it was recorded as absent, an object with our mark came from an earlier attempt. Any other was created by
  // another client in the meantime.
  const existed = object !== undefined && (task.prior === undefined || !isMarkedBy(object, attempt.key));
  return { object, existed };
}

interface Written {
  stored: KubeObject;
  exact: boolean;
}

/**
 * Sends a write with the recorded resourceVersion as a precondition. If it succeeds, every difference comes from this
 * write, and the undo can restore every field. If another client has written since, the write is resent without the
 * precondition, and the undo restores only the fields that the action specifies.
 */
async function writeWithPrecondition(
  { prior, object }: ObjectTask,
  send: (pin: string | undefined) => Promise<KubeObject>,
): Promise<Written> {
  const { uid, resourceVersion: pin } = prior?.object?.metadata ?? {};
  // A `resourceVersion` in the manifest is the author's own precondition.
  if (pin !== undefined && object.metadata.resourceVersion === undefined) {
    try {
      const stored = await send(pin);
      // An apply recreates an object that has been deleted since.
      return { stored, exact: stored.metadata.uid === uid };
    } catch (error) {
      const hasChanged = (isConflict(error) && ownershipConflicts(error) === undefined) || isNotFound(error);
      if (!hasChanged) throw error;
    }
  }
  return { stored: await send(undefined), exact: false };
}
