/** Helpers shared by all handlers of Kubernetes objects. */
import { isObject } from '../../../api/core/json.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { KubeClient } from '../../../kube/client.js';
import { isKindNotFound } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';

/** Metadata that the server owns. */
const SERVER_METADATA = new Set([
  'creationTimestamp',
  'deletionGracePeriodSeconds',
  'deletionTimestamp',
  'generation',
  'managedFields',
  'resourceVersion',
  'selfLink',
  'uid',
]);

/** Removes status and server-populated metadata from an object. */
export function withoutServerFields(object: KubeObject): KubeObject {
  const { status: _, ...rest } = object;
  const metadata = Object.fromEntries(
    Object.entries(object.metadata).filter(([field]) => !SERVER_METADATA.has(field)),
  );
  return { ...rest, metadata: metadata as unknown as KubeObject['metadata'] };
}

export const isSameKey = (a: ObjectKey, b: ObjectKey): boolean =>
  a.apiVersion === b.apiVersion && a.kind === b.kind && a.namespace === b.namespace && a.name === b.name;

/** Builds an object reference for an action's outputs. */
export function referenceTo(key: ObjectKey, uid?: string): ObjectReference {
  return { ...pickKey(key), ...(uid !== undefined && { uid }) };
}

/** Extracts the key from a recorded reference. Returns undefined if the reference is incomplete. */
export function keyFromReference(reference: ObjectReference): ObjectKey | undefined {
  const { apiVersion, kind } = reference;
  return apiVersion === undefined || kind === undefined
    ? undefined
    : pickKey({ ...reference, apiVersion, kind });
}

function pickKey({ apiVersion, kind, name, namespace }: ObjectKey): ObjectKey {
  return { apiVersion, kind, name, ...(namespace !== undefined && { namespace }) };
}

/** Whether `whole` contains everything in `part`. Lists must be equal. */
export function isDeepSubset(part: unknown, whole: unknown): boolean {
  if (!isObject(part)) return JSON.stringify(part) === JSON.stringify(whole);
  if (!isObject(whole)) return false;
  return Object.entries(part).every(([key, value]) => isDeepSubset(value, whole[key]));
}

/** Like `isDeepSubset`, but the items of a list may also have more fields, because the API server adds defaults. */
export function matchesManifest(manifest: unknown, live: unknown): boolean {
  if (Array.isArray(manifest)) {
    return (
      Array.isArray(live) &&
      live.length === manifest.length &&
      manifest.every((item, index) => matchesManifest(item, live[index]))
    );
  }
  if (!isObject(manifest)) return manifest === live;
  return (
    isObject(live) && Object.entries(manifest).every(([key, value]) => matchesManifest(value, live[key]))
  );
}

/** Gets an object. Returns undefined if it does not exist or its kind is not served. */
export async function getObjectIfServed(
  kube: KubeClient,
  key: ObjectKey,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  try {
    return await kube.get(key, { signal });
  } catch (error) {
    if (isKindNotFound(error)) return undefined;
    throw error;
  }
}
