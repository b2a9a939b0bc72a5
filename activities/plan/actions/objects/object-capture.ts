/** Captures the state of objects before an action. */
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import { isAppliedBy } from './managed-fields.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { getObjectIfServed } from '../../objects/objects.js';
import type { PriorDocument } from '../../objects/prior.js';

/** Reads the current state of the tasks' objects, in the form in which it is recorded. */
export async function readPriorDocuments(
  tasks: readonly ObjectTask[],
  { kube, manager, signal }: Pick<Attempt, 'kube' | 'manager' | 'signal'>,
): Promise<PriorDocument[]> {
  const documents: PriorDocument[] = [];
  for (const { object, operation, patchType } of tasks) {
    const key = keyOf(object);
    const { apiVersion, kind } = key;
    const found = await getObjectIfServed(kube, key, signal);
    documents.push({
      key,
      operation,
      object: found === undefined ? null : toRecordedObject({ ...found, apiVersion, kind }, manager),
      intent: object,
      ...(patchType === 'strategic' && { patchType }),
    });
  }
  return documents;
}

/**
 * Prepares an object for recording. Of its managedFields, only the entry of the manager that is about to apply is
 * needed later.
 */
export function toRecordedObject(object: KubeObject, manager: string): KubeObject {
  const { managedFields, ...metadata } = object.metadata;
  const own = managedFields?.filter(isAppliedBy(manager)) ?? [];
  return { ...object, metadata: { ...metadata, ...(own.length > 0 && { managedFields: own }) } };
}
