/**
 * The API server applies a JSON patch before it compares the resourceVersion. If another writer has removed a path that
 * the patch needs, the response is therefore 422 Invalid instead of 409 Conflict.
 */
import { isObject } from '../api/core/json.js';
import { KubeError } from './error.js';
import type { KubeObject } from './object.js';

/** Returns a Conflict if the rejected patch was made for an earlier version of the object, and otherwise `error`. */
export async function toConflictIfStale(
  error: unknown,
  patch: unknown,
  readObject: () => Promise<KubeObject>,
): Promise<unknown> {
  const pinned = findPinnedVersion(patch);
  if (pinned === undefined || !mayBeInapplicable(error)) return error;
  const { name, resourceVersion } = (await readObject()).metadata;
  if (resourceVersion === pinned) return error;
  return new KubeError(`"${name}" has been modified since it was read (${error.message})`, {
    code: 409,
    reason: 'Conflict',
    cause: error,
  });
}

/** A failed validation lists its causes. */
const mayBeInapplicable = (error: unknown): error is KubeError =>
  error instanceof KubeError && error.code === 422 && (error.details?.causes ?? []).length === 0;

const findPinnedVersion = (patch: unknown): unknown =>
  Array.isArray(patch)
    ? patch.filter(isObject).find(({ op, path }) => op === 'replace' && path === '/metadata/resourceVersion')
        ?.value
    : undefined;
