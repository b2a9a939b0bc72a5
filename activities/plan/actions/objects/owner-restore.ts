/** Writes the former field managers back after an undo has restored an object's values (S3.67). */
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import { retryOnConflict } from '../../../../kube/retry-on-conflict.js';
import type { Attempt } from '../../attempt/handler.js';
import { getObjectIfServed, toServedKey } from '../../objects/objects.js';
import type { PriorDocument } from '../../objects/prior.js';
import { planOwnerRestore } from './field-owners.js';

/**
 * Returns the fields that have their prior values to their former managers. This is a second write, because the API
 * server assigns every changed field to the writer. After a crash between the two, the next attempt finds the values
 * restored and repeats only this write.
 *
 * @returns a note if the write is rejected, which must not stop a revert whose values are restored
 */
export async function restoreFieldOwners(
  { key, object, owners, part }: PriorDocument,
  attempt: Attempt,
): Promise<string | undefined> {
  if (object === null || owners === undefined) return undefined;
  const { kube, manager, signal } = attempt;
  const prior = { object, owners, subresource: part?.subresource };
  return retryOnConflict(async () => {
    const current = await getObjectIfServed(kube, key, signal);
    const planned = current && planOwnerRestore(prior, current, [FIELD_MANAGER, manager]);
    if (current === undefined || planned === undefined) return undefined;
    const { resourceVersion, uid } = current.metadata;
    // The API server ignores an empty list, and clears the field for a list with one empty entry.
    const managedFields = planned.length === 0 ? [{}] : planned;
    attempt.beforeEffect();
    await kube.patch(
      toServedKey(key, current),
      { metadata: { managedFields, resourceVersion, uid } },
      { kind: 'merge', fieldManager: FIELD_MANAGER, signal },
    );
    return undefined;
  }).catch((error: unknown) => {
    if (!(error instanceof KubeError) || isRetryable(error)) throw error;
    return `the restored fields of ${describeKey(key)} were not returned to their former managers, so the next server-side apply may need --force-conflicts: ${error.message}`;
  });
}
