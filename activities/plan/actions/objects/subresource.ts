/**
 * Writes to the `status` and `scale` subresources (S8.16). They accept no labels or annotations, so a write is
 * recognized by its values instead of by marks.
 */
import { isObject } from '../../../../api/core/json.js';
import type { Reason } from '../../../../api/plan/reasons.js';
import type { Subresource } from '../../../../api/plan/validate/manifest-parts.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeClient, WriteOptions } from '../../../../kube/client.js';
import { isNotFound, KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { describeConflicts, conflictsWithOtherManagers, ownershipConflicts } from './ownership.js';

export type SubresourceTask = ObjectTask & { subresource: Subresource };

type Part = Record<string, unknown>;

/** The part of an object, or of a Scale, that a subresource writes. A Scale omits a count of zero. */
export function partOf({ status, spec }: KubeObject, subresource: Subresource): Part {
  if (subresource === 'status') return status === undefined ? {} : { status };
  return { spec: { replicas: (isObject(spec) ? spec.replicas : undefined) ?? 0 } };
}

/**
 * Reads the current part of an object. The replica count comes from the subresource, because a custom resource can
 * keep it in any field.
 *
 * @returns undefined if the object has gone, or its kind has no such subresource
 */
export async function readSubresourcePart(
  kube: KubeClient,
  key: ObjectKey,
  { subresource, signal }: { subresource: Subresource; signal: AbortSignal },
  object: KubeObject,
): Promise<Part | undefined> {
  if (subresource === 'status') return partOf(object, subresource);
  if (!(await hasSubresource(kube, key, subresource))) return undefined;
  const scale = await kube.get(key, { subresource, signal });
  return scale && partOf(scale, subresource);
}

/** Returns the Scale of an object that `onlyIfStopped` leaves as it is. */
export async function readIfKeptRunning(
  { object, onlyIfStopped }: SubresourceTask,
  { kube, signal }: { kube: KubeClient; signal: AbortSignal },
): Promise<KubeObject | undefined> {
  const key = keyOf(object);
  if (onlyIfStopped !== true || !(await hasSubresource(kube, key, 'scale'))) return undefined;
  const scale = await kube.get(key, { subresource: 'scale', signal });
  return isObject(scale?.spec) && Number(scale.spec.replicas ?? 0) > 0 ? scale : undefined;
}

async function hasSubresource(
  kube: KubeClient,
  { apiVersion, kind }: ObjectKey,
  name: Subresource,
): Promise<boolean> {
  if ((await kube.resolve(apiVersion, kind)).subresources.includes(name)) return true;
  // An earlier action may have just changed the CRD.
  return (await kube.resolve(apiVersion, kind, { refresh: true })).subresources.includes(name);
}

/** The result of writing a subresource. */
export type SubresourceWrite =
  /** `takenOver` describes the fields that other managers owned. */
  | { kind: 'written'; stored: KubeObject; takenOver?: string }
  | { kind: 'failed'; reason: string; message: string };

/**
 * Kubernetes 1.36 fails an apply that changes the scale of a custom resource, after it has checked for conflicts. For
 * that single field, a merge patch has the same effect.
 */
const isScaleConversionFault = (error: unknown): boolean =>
  error instanceof KubeError &&
  error.code === 500 &&
  error.message.includes('invalid group/version: autoscaling/v1');

/** Sends a task's write to its subresource, which never creates the object. */
export async function writeSubresource(
  kube: KubeClient,
  task: SubresourceTask,
  options: WriteOptions & { fieldManager: string },
): Promise<SubresourceWrite> {
  const { object, operation, subresource, patchType = 'merge' } = task;
  const key = keyOf(object);
  const failed = (reason: Reason, why: string): SubresourceWrite => ({
    kind: 'failed',
    reason,
    message: `${describeKey(key)} ${why}`,
  });
  if (!(await hasSubresource(kube, key, subresource)))
    return failed('NoSubresource', `has no ${subresource} subresource; remove resource.subresource`);
  const body = subresource === 'scale' ? { ...object, apiVersion: 'autoscaling/v1', kind: 'Scale' } : object;
  const kind = operation === 'Apply' ? 'apply' : patchType;
  const send = (force: boolean): Promise<KubeObject> =>
    kube.patch(key, body, { ...options, subresource, kind, force }).catch((error: unknown) => {
      if (kind !== 'apply' || !isScaleConversionFault(error)) throw error;
      return kube.patch(key, body, { ...options, subresource, kind: 'merge' });
    });
  try {
    return { kind: 'written', stored: await send(false) };
  } catch (error) {
    if (isNotFound(error))
      return failed(
        'NotFound',
        `does not exist, so its ${subresource} cannot be written; correct kind, namespace and name`,
      );
    const conflicts = ownershipConflicts(error);
    if (conflicts === undefined) throw error;
    const others = conflictsWithOtherManagers(conflicts, options.fieldManager);
    if (others.length === 0) return { kind: 'written', stored: await send(true) };
    if (task.force === false)
      return failed('Conflict', `was not applied: ${describeConflicts(others)}, and force is false`);
    return { kind: 'written', stored: await send(true), takenOver: describeConflicts(others) };
  }
}
