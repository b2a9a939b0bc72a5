/** Captures the state of objects before an action. */
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import { listFieldOwners } from './field-owners.js';
import { isAppliedBy } from './managed-fields.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { CONCURRENT_REQUESTS, getObjectIfServed } from '../../objects/objects.js';
import { checkPriorStateSize } from '../../objects/prior-store.js';
import type { PriorDocument } from '../../objects/prior.js';
import { readSubresourcePart } from './subresource.js';
import { isCreatedByDrill } from './drill-objects.js';
import { listExistingClaims } from './drill-set-claims.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';

/** Reads the current state of the tasks' objects, in the form in which it is recorded. */
export async function readPriorDocuments(
  tasks: readonly ObjectTask[],
  {
    kube,
    manager,
    signal,
    task,
    renewLimit,
  }: Pick<Attempt, 'kube' | 'manager' | 'signal' | 'task' | 'renewLimit'>,
): Promise<PriorDocument[]> {
  async function read({
    object,
    operation,
    patchType,
    selected,
    subresource,
  }: ObjectTask): Promise<PriorDocument> {
    const key = keyOf(object);
    const { apiVersion, kind } = key;
    const live = selected?.object ?? (await getObjectIfServed(kube, key, signal));
    const mayCreate = operation === 'Apply' && selected === undefined && subresource === undefined;
    // An Apply creates such an object again, so its undo deletes it.
    const isReplaced =
      live !== undefined &&
      (live.metadata.deletionTimestamp !== undefined || isCreatedByDrill(live, { task }));
    const found = mayCreate && isReplaced ? undefined : live;
    const value =
      selected?.replicas === undefined
        ? subresource && found && (await readSubresourcePart(kube, key, { subresource, signal }, found))
        : { spec: { replicas: selected.replicas } };
    const claims =
      found &&
      task.run.fence &&
      (await listExistingClaims({ ...found, apiVersion, kind }, object, { kube, signal }));
    if (tasks.length > 1) renewLimit?.();
    return {
      key,
      operation,
      object: found === undefined ? null : toRecordedObject({ ...found, apiVersion, kind }, manager),
      ...(found !== undefined && {
        owners: listFieldOwners(found, { writesStatus: subresource === 'status' }),
      }),
      intent: object,
      ...claims,
      ...(patchType === 'strategic' && { patchType }),
      ...(selected !== undefined && { selectedBy: selected.by }),
      ...(subresource !== undefined && { part: { subresource, value: value ?? {} } }),
    };
  }
  const documents = await mapWithLimit(tasks, CONCURRENT_REQUESTS, read);
  // Restoring the values matters more than restoring their managers.
  return checkPriorStateSize(documents) === undefined
    ? documents
    : documents.map(({ owners: _, ...rest }) => rest);
}

/**
 * Prepares an object for recording. It keeps only the managedFields entry of the manager that is about to apply,
 * which shows the fields that the apply may remove.
 */
export function toRecordedObject(object: KubeObject, manager: string): KubeObject {
  const { managedFields, ...metadata } = object.metadata;
  const own = managedFields?.filter(isAppliedBy(manager)) ?? [];
  return { ...object, metadata: { ...metadata, ...(own.length > 0 && { managedFields: own }) } };
}
