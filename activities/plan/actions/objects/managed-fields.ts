/** Uses managedFields to determine which fields a server-side apply owns and which it removes. */
import { isDeepStrictEqual } from 'node:util';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import type { KubeObject, ManagedFields } from '../../../../kube/object.js';
import { joinMasks, ListMask } from './field-mask.js';
import type { FieldMask } from './field-mask.js';
import { fieldPath } from './restore.js';

/** Whether an entry belongs to this manager's server-side apply. */
export const isAppliedBy =
  (manager: string) =>
  (entry: ManagedFields): boolean =>
    entry.manager === manager && entry.operation === 'Apply' && entry.subresource === undefined;

/** Whether this manager wrote the action's key annotation with an operation other than apply. */
export function isMarkWrittenBy(object: KubeObject, manager: string): boolean {
  const key = ['f:metadata', 'f:annotations', `f:${ANNOTATIONS.key}`];
  return (object.metadata.managedFields ?? []).some(
    ({ manager: by, operation, fieldsV1 }) =>
      by === manager &&
      operation === 'Update' &&
      key.reduce<unknown>((fields, name) => (isObject(fields) ? fields[name] : undefined), fieldsV1) !==
        undefined,
  );
}

/**
 * The fields that were owned through server-side apply when the object was recorded, or undefined if there are none. A
 * later apply that omitted them has removed them. A record keeps only the entries of the manager that was about to
 * apply.
 */
export function recordedFields(object: KubeObject): FieldMask | undefined {
  const masks = (object.metadata.managedFields ?? []).flatMap(({ operation, fieldsV1 }) =>
    operation === 'Apply' && fieldsV1 !== undefined ? [maskOfFields(fieldsV1)] : [],
  );
  return masks.length === 0 ? undefined : masks.reduce(joinMasks);
}

function maskOfFields(fields: unknown): FieldMask {
  const masks = Object.entries(isObject(fields) ? fields : {})
    .filter(([element]) => element !== '.')
    .map(([element, inner]): FieldMask => {
      const [rest, mask] = [element.slice(2), maskOfFields(inner)];
      if (element.startsWith('f:')) return { [rest]: mask };
      if (element.startsWith('i:')) return true;
      const item = JSON.parse(rest) as unknown;
      return new ListMask(element.startsWith('k:') ? Object.keys(item as object) : [], [{ item, mask }]);
    });
  return masks.length === 0 ? true : masks.reduce(joinMasks);
}

/** A field that an apply removed. */
export interface RemovedField {
  /** A readable path, such as `spec.replicas` or `spec.template.spec.containers[name="web"].env`. */
  path: string;
  /** The value that the server put in its place, if any. */
  now: unknown;
}

/**
 * Finds the fields that a server-side apply removed: those that its manager owned before and no longer specifies. A
 * field that another manager also owns is unchanged and is not listed.
 */
export function findRemovedFields(
  before: KubeObject | undefined,
  stored: KubeObject,
  manager: string,
): RemovedField[] {
  const owned = (object: KubeObject | undefined): Record<string, unknown> | undefined =>
    object?.metadata.managedFields?.find(isAppliedBy(manager))?.fieldsV1;
  const had = owned(before);
  if (had === undefined) return [];
  const removed: RemovedField[] = [];
  compare({ had, has: owned(stored), before, now: stored }, '', removed);
  return removed;
}

/** The owned fields and the value at one path, before and after the apply. */
interface FieldState {
  had: Record<string, unknown>;
  has: unknown;
  before: unknown;
  now: unknown;
}

function compare({ had, has, before, now }: FieldState, path: string, removed: RemovedField[]): void {
  for (const [key, owned] of Object.entries(had)) {
    if (key === '.') continue;
    const inner: Record<string, unknown> = isObject(owned) ? owned : {};
    const isLeaf = Object.keys(inner).every((name) => name === '.');
    const still = isObject(has) ? has[key] : undefined;
    const [was, is] = [valueAt(before, key), valueAt(now, key)];
    if (was === undefined || (still !== undefined && isLeaf)) continue;
    const where = path + elementPath(path, key);
    if (is === undefined) removed.push({ path: where, now: undefined });
    else if (!isLeaf) compare({ had: inner, has: still, before: was, now: is }, where, removed);
    else if (!isDeepStrictEqual(was, is)) removed.push({ path: where, now: is });
  }
}

/** A map or list that an apply owns as one field, before and after the apply. */
export interface AtomicValue {
  path: string;
  was: unknown;
  is: unknown;
}

/** Finds the existing maps and lists that an apply replaced instead of merging. They are leaves of its field set. */
export function findAtomicValues(before: KubeObject, stored: KubeObject, manager: string): AtomicValue[] {
  const visit = (fields: unknown, { path, was, is }: AtomicValue): AtomicValue[] => {
    if (!isObject(fields) || typeof was !== 'object' || was === null || is === undefined) return [];
    if (Object.keys(fields).length === 0) return [{ path, was, is }];
    return Object.entries(fields).flatMap(([key, inner]) =>
      key === '.'
        ? []
        : visit(inner, { path: path + elementPath(path, key), was: valueAt(was, key), is: valueAt(is, key) }),
    );
  };
  const owned = stored.metadata.managedFields?.find(isAppliedBy(manager))?.fieldsV1;
  return visit(owned, { path: '', was: before, is: stored });
}

/** Resolves a field set element (`f:name`, `k:{"name":"web"}`, `v:"text"` or `i:0`) within a value. */
export function valueAt(value: unknown, element: string): unknown {
  const rest = element.slice(2);
  if (element.startsWith('f:'))
    return isObject(value) && Object.hasOwn(value, rest) ? value[rest] : undefined;
  if (!Array.isArray(value)) return undefined;
  const items = value as unknown[];
  if (element.startsWith('i:')) return items[Number(rest)];
  const wanted = JSON.parse(rest) as unknown;
  if (element.startsWith('v:')) return items.find((item) => isDeepStrictEqual(item, wanted));
  const keys = isObject(wanted) ? Object.entries(wanted) : [];
  return items.find(
    (item) => isObject(item) && keys.every(([key, text]) => isDeepStrictEqual(item[key], text)),
  );
}

function elementPath(path: string, element: string): string {
  const rest = element.slice(2);
  if (element.startsWith('f:')) {
    const name = fieldPath([rest]);
    return path === '' || name.startsWith('[') ? name : `.${name}`;
  }
  if (!element.startsWith('k:')) return `[${rest}]`;
  const keys = JSON.parse(rest) as Record<string, unknown>;
  return `[${Object.entries(keys)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join(',')}]`;
}

const NAMED_FIELDS = 8;

/** Formats fields for a message. The current value is shown only if it cannot be a secret. */
export function describeRemovedFields(removed: readonly RemovedField[]): string {
  const names = removed.map(({ path, now }) =>
    typeof now === 'number' || typeof now === 'boolean' ? `${path} (now ${now})` : path,
  );
  return formatTruncatedList(names, NAMED_FIELDS);
}
