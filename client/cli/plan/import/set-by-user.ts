import { isObject, parseJson } from '../../../../api/core/json.js';
import type { SetByUser } from './finding.js';

/** The annotation in which kubectl records what the user applied, without any defaults added later. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Reports whether an object was read from a cluster, in which case it may contain defaults. */
export function isFromCluster(object: Record<string, unknown>): boolean {
  const metadata = isObject(object.metadata) ? object.metadata : {};
  return typeof metadata.uid === 'string' || typeof metadata.resourceVersion === 'string';
}

/**
 * Returns a function that reports whether the user set a field. In a plain file, every field counts as set by the user.
 * For an object from a cluster, kubectl's last-applied annotation decides. Without that annotation, the result is
 * unknown.
 */
export function createSetByUserLookup(
  object: Record<string, unknown>,
): (path: readonly (string | number)[]) => SetByUser {
  if (!isFromCluster(object)) return () => 'yes';
  const applied = readLastApplied(object);
  if (applied === undefined) return () => 'unknown';
  return (path) => {
    let node: unknown = applied;
    for (const segment of path) {
      if (Array.isArray(node) && typeof segment === 'number') node = (node as unknown[])[segment];
      else if (isObject(node) && Object.hasOwn(node, segment)) node = node[segment];
      else return 'no';
    }
    return node === undefined ? 'no' : 'yes';
  };
}

function readLastApplied(object: Record<string, unknown>): unknown {
  const metadata = isObject(object.metadata) ? object.metadata : {};
  const annotations = isObject(metadata.annotations) ? metadata.annotations : {};
  const text = annotations[LAST_APPLIED];
  if (typeof text !== 'string') return undefined;
  const applied = parseJson(text);
  // The annotation must list the same actions or stages, or the indexes would not match.
  return isObject(applied) && sameLists(applied.spec, object.spec) ? applied : undefined;
}

function sameLists(applied: unknown, stored: unknown): boolean {
  return (['actions', 'stages'] as const).every((field) => {
    const names = (spec: unknown): string =>
      JSON.stringify(
        isObject(spec) && Array.isArray(spec[field])
          ? (spec[field] as unknown[]).map((item) => (isObject(item) ? item.name : item))
          : [],
      );
    return names(applied) === names(stored);
  });
}
