/** Creates or repairs a hub object, without a write if it is as wanted. */
import { isObject } from '../../api/core/json.js';
import { keyOf } from '../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../kube/error.js';
import { describeKey, type KubeObject, type TypedObject } from '../../kube/object.js';
import type { PlacementHubClient } from './hub.js';

const MAX_ATTEMPTS = 5;

export type EnsureResult =
  | { kind: 'Written' | 'Unchanged' }
  | { kind: 'Conflict' | 'Deleting'; message: string };

/**
 * Whether `found` has every field of `wanted`. Lists must have the same length and order. Further fields are ignored,
 * because API servers add defaults and Go programs write empty values.
 */
export function hasAllFields(found: unknown, wanted: unknown): boolean {
  if (Array.isArray(wanted))
    return (
      Array.isArray(found) &&
      found.length === wanted.length &&
      wanted.every((item, index) => hasAllFields(found[index], item))
    );
  if (!isObject(wanted)) return found === wanted;
  return isObject(found) && Object.entries(wanted).every(([key, value]) => hasAllFields(found[key], value));
}

/** Creates the object, or merges it into an existing one that lacks any of its fields. */
export async function ensureHubObject(hub: PlacementHubClient, wanted: TypedObject): Promise<EnsureResult> {
  const key = keyOf(wanted);
  for (let n = 0; n < MAX_ATTEMPTS; n += 1) {
    const found = await hub.get<KubeObject>(key);
    if (found?.metadata.deletionTimestamp !== undefined)
      return { kind: 'Deleting', message: `${describeKey(key)} is being deleted` };
    if (hasAllFields(found, wanted)) return { kind: 'Unchanged' };
    const metadata = { ...wanted.metadata, resourceVersion: found?.metadata.resourceVersion };
    try {
      await (found === undefined
        ? hub.kube.create(wanted)
        : hub.kube.patch(key, { ...wanted, metadata }, { kind: 'merge' }));
      return { kind: 'Written' };
    } catch (error) {
      if (!isConflict(error) && !isAlreadyExists(error)) throw error;
    }
  }
  return { kind: 'Conflict', message: `${describeKey(key)}: update conflict after ${MAX_ATTEMPTS} attempts` };
}
