/** Helpers shared by all handlers of Kubernetes objects. */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../api/core/json.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import type { KubeClient } from '../../../kube/client.js';
import { isKindNotFound, KubeError } from '../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';

/** The requests that one action has in flight when it handles many objects. */
export const CONCURRENT_REQUESTS = 16;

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
  if (!isObject(part)) return isDeepStrictEqual(part, whole);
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

/**
 * Gets an object through any version that the cluster serves, because an upgrade can retire the version in `key` and
 * keep the object. The result's `apiVersion` is the one to write through.
 *
 * @returns undefined if the object does not exist, or no version serves its kind
 */
export async function getObjectIfServed(
  kube: KubeClient,
  key: ObjectKey,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  try {
    return await kube.get(key, { signal });
  } catch (error) {
    if (!isKindNotFound(error)) throw error;
  }
  const apiVersion = await findServedVersion(kube, key, signal);
  return apiVersion === undefined ? undefined : kube.get({ ...key, apiVersion }, { signal });
}

/** The key through which {@link getObjectIfServed} found an object. */
export const toServedKey = (key: ObjectKey, { apiVersion = key.apiVersion }: KubeObject): ObjectKey => ({
  ...key,
  apiVersion,
});

/** Finds the most preferred version of an API group that serves a kind now. */
export async function findServedVersion(
  kube: KubeClient,
  { apiVersion, kind }: Pick<ObjectKey, 'apiVersion' | 'kind'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (!apiVersion.includes('/')) return undefined;
  const path = `/apis/${apiVersion.slice(0, apiVersion.indexOf('/'))}`;
  const group = await kube
    .raw<{ versions?: { groupVersion: string }[] }>({ method: 'GET', path, signal })
    .catch((error: unknown) => {
      if (error instanceof KubeError && error.code === 404) return undefined;
      throw error;
    });
  for (const { groupVersion } of group?.versions ?? []) {
    try {
      return (await kube.resolve(groupVersion, kind, { refresh: true, signal })).apiVersion;
    } catch (error) {
      if (!isKindNotFound(error)) throw error;
    }
  }
  return undefined;
}
