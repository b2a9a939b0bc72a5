/**
 * Pure functions that give restored fields back to their former managers (S3.67). An undo's write makes Drover their
 * owner, so the next apply of Helm or Argo CD would conflict.
 */
import { isDeepStrictEqual } from 'node:util';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { Subresource } from '../../../../api/plan/validate/manifest-parts.js';
import type { KubeObject, ManagedFields } from '../../../../kube/object.js';
import { valueAt } from './managed-fields.js';

/** The elements that lead to one field, such as `f:spec`, `f:replicas`. */
type FieldPath = readonly string[];

/** The entries to record before an action. Those of the status matter only to an action that writes it. */
export const listFieldOwners = ({ metadata }: KubeObject, { writesStatus = false } = {}): ManagedFields[] =>
  (metadata.managedFields ?? []).filter(({ subresource }) => writesStatus || subresource !== 'status');

/**
 * Computes the managedFields of a restored object. Each field that `managers` own and that has its prior value goes to
 * the managers that had it before, or to none. All other ownership stays.
 *
 * @returns undefined if nothing changes
 */
export function planOwnerRestore(
  prior: { object: KubeObject; owners: readonly ManagedFields[]; subresource?: Subresource | undefined },
  current: KubeObject,
  managers: readonly string[],
): ManagedFields[] | undefined {
  const entries = current.metadata.managedFields ?? [];
  // The owner of the key annotation shows a later undo that a recreated object is still the one that the run created.
  const isRecreated = current.metadata.uid !== prior.object.metadata.uid;
  const isRestored = (path: FieldPath): boolean =>
    !(isRecreated && path.at(-1) === `f:${ANNOTATIONS.key}`) && hasPriorValue(path, prior.object, current);
  const released = new Set<string>();
  const next = entries.map((entry) => {
    const paths = pathsOf(entry.fieldsV1);
    const isWritten = (entry.subresource === 'status') === (prior.subresource === 'status');
    if (!managers.includes(entry.manager ?? '') || !isWritten) return { entry, paths };
    const restored = new Set(paths.filter(isRestored));
    for (const path of restored) released.add(JSON.stringify(path));
    return { entry, paths: paths.filter((path) => !restored.has(path)) };
  });
  // A Scale omits a count of zero, so scaling to it removes the count from every manager.
  const owned = new Set(next.flatMap(({ paths }) => paths.map((path) => JSON.stringify(path))));
  const isLostCount = (path: FieldPath): boolean =>
    prior.subresource === 'scale' &&
    path.at(-1) !== '.' &&
    typeof path.reduce<unknown>(valueAt, current) === 'number' &&
    !owned.has(JSON.stringify(path)) &&
    isRestored(path);
  for (const owner of prior.owners) {
    const paths = pathsOf(owner.fieldsV1).filter(
      (path) => released.has(JSON.stringify(path)) || isLostCount(path),
    );
    const known = next.find(({ entry }) => isSameManager(entry, owner));
    if (known === undefined) next.push({ entry: owner, paths });
    else known.paths = [...known.paths, ...paths];
  }
  const planned = next.flatMap(({ entry, paths }) =>
    paths.length === 0 ? [] : [{ ...entry, fieldsV1: fieldSetOf(paths) }],
  );
  return isDeepStrictEqual(planned, entries) ? undefined : planned;
}

/** The API server keeps one entry for each API version of an update, but only one for an apply. */
const isSameManager = (a: ManagedFields, b: ManagedFields): boolean =>
  a.manager === b.manager &&
  a.operation === b.operation &&
  a.subresource === b.subresource &&
  (a.operation === 'Apply' || a.apiVersion === b.apiVersion);

/** `.` stands for the existence of a map or list item, whatever it contains. */
function hasPriorValue(path: FieldPath, prior: KubeObject, current: KubeObject): boolean {
  const elements = path.filter((element) => element !== '.');
  const [was, is] = [prior, current].map((object) => elements.reduce<unknown>(valueAt, object));
  return path.at(-1) === '.' ? (was === undefined) === (is === undefined) : isDeepStrictEqual(was, is);
}

export function pathsOf(fields: unknown, path: FieldPath = []): FieldPath[] {
  const children = isObject(fields) ? Object.entries(fields) : [];
  if (children.length === 0) return path.length === 0 ? [] : [path];
  return children.flatMap(([element, inner]) => pathsOf(inner, [...path, element]));
}

function fieldSetOf(paths: readonly FieldPath[]): Record<string, unknown> {
  const root: Record<string, unknown> = {};
  for (const path of paths) {
    let node = root;
    for (const element of path) node = (node[element] ??= {}) as Record<string, unknown>;
  }
  return root;
}
