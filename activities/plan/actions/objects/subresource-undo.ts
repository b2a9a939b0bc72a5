/** The automatic undo of a write to a subresource (S8.16). */
import { isDeepStrictEqual } from 'node:util';
import { mergePatch } from '../../../../api/core/documents/json-patch.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { isConflict } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { WRITE_TRIES } from '../../../../kube/retry-on-conflict.js';
import { getObjectIfServed, toServedKey } from '../../objects/objects.js';
import type { AfterDocument } from '../../objects/prior.js';
import { fieldMaskOf } from './field-mask.js';
import { listClaimsBeforeDrill } from './drill-set-claims.js';
import { checkScaleDown } from './losses/check.js';
import { buildLossCheck } from './losses/tasks.js';
import { createMergePatch, planRestore } from './restore.js';
import { partOf, readSubresourcePart } from './subresource.js';
import {
  changedSinceEffect,
  deletedSinceEffect,
  leaveToOtherRun,
  lossConflictEffect,
  mayOverwrite,
  mayStopAnyCount,
} from './undo-conflict.js';
import type { UndoContext, UndoEffect } from './undo-conflict.js';
import type { RecordedObject } from './written-fields.js';

/**
 * Whether an object with a new UID is the action's own, which the undo of a later Delete has created again. A
 * subresource write leaves no mark, but such an object has the written value, and field managers with their old times.
 */
export async function isRecreatedWithPart(
  { key, part, intent, owners = [] }: RecordedObject,
  current: KubeObject,
  { attempt: { kube, signal } }: UndoContext,
): Promise<boolean> {
  const hasOldOwner = current.metadata.managedFields?.some(({ manager, time }) =>
    owners.some((owner) => owner.manager === manager && owner.time === time),
  );
  if (part === undefined || hasOldOwner !== true) return false;
  const { subresource, value } = part;
  const found = await readSubresourcePart(kube, toServedKey(key, current), { subresource, signal }, current);
  return isDeepStrictEqual(found, mergePatch(value, partOf(intent, subresource)));
}

/** @param after undefined if the action ended without a result, in which case its write may not have happened */
export async function restoreSubresource(
  prior: RecordedObject,
  { subresource, value }: NonNullable<RecordedObject['part']>,
  after: AfterDocument | undefined,
  context: UndoContext,
): Promise<UndoEffect> {
  const { attempt } = context;
  const { kube, signal } = attempt;
  const { key } = prior;
  const intent = partOf(prior.intent, subresource);
  let retained = '';
  for (let tries = 1; ; tries += 1) {
    const object = await getObjectIfServed(kube, key, signal);
    const current =
      object && (await readSubresourcePart(kube, toServedKey(key, object), { subresource, signal }, object));
    if (object === undefined || current === undefined) return deletedSinceEffect(prior, context);
    const left = leaveToOtherRun(object, prior.object, context);
    if (left !== undefined) return left;
    const plan = planRestore({
      prior: value,
      after: prior.startsOnDemand === true ? current : (after?.part ?? mergePatch(value, intent)),
      current,
      mask: fieldMaskOf(intent),
      overwrite: mayOverwrite(prior, object, context),
      stopsAnyCount: mayStopAnyCount(prior, object, context),
    });
    if (plan.kind === 'nothing')
      return { kind: 'already', message: `${describeKey(key)} already has its previous ${subresource}` };
    if (plan.kind === 'conflict') return changedSinceEffect(prior, object, plan.conflicts, context);
    const next = mergePatch(object, plan.desired) as KubeObject;
    const change = { next, setsPolicy: false, existing: listClaimsBeforeDrill(prior, attempt) };
    const { losses, note } = await checkScaleDown(object, change, buildLossCheck(attempt));
    if (losses.length > 0) return lossConflictEffect(key, losses, context);
    if (note !== undefined && retained === '' && tries < WRITE_TRIES) {
      // The new policy is a new version of the object.
      retained = `; ${note}`;
      continue;
    }
    attempt.beforeEffect();
    try {
      const { resourceVersion, uid } = object.metadata;
      const patch = {
        ...(createMergePatch(current, plan.desired) as KubeObject),
        metadata: { resourceVersion, uid },
      };
      await kube.patch(toServedKey(key, object), patch, {
        kind: 'merge',
        subresource,
        fieldManager: FIELD_MANAGER,
        signal,
      });
      return {
        kind: 'undone',
        message: `${subresource} of ${describeKey(key)} restored${plan.overwritten}${retained}`,
      };
    } catch (error) {
      if (!isConflict(error) || tries >= WRITE_TRIES) throw error;
    }
  }
}
