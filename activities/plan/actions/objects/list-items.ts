/**
 * Pure functions for lists that the API server merges item by item. The keys come from managedFields, which every
 * object and every record of prior state has, so no schema is needed.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../../api/core/json.js';
import type { ManagedFields } from '../../../../kube/object.js';

/** Which lists at and below one path are merged. The items of a list share their `fields`. */
export interface MergeKeys {
  /** The fields that identify an item. Empty for a set of values, and absent if the value is not a merged list. */
  keys?: string[];
  fields: Map<string, MergeKeys>;
}

export function findMergeKeys(entries: readonly ManagedFields[]): MergeKeys {
  const root: MergeKeys = { fields: new Map() };
  for (const { fieldsV1 } of entries) addMergeKeys(root, fieldsV1);
  return root;
}

function addMergeKeys(node: MergeKeys, fieldSet: unknown): void {
  for (const [element, inner] of Object.entries(isObject(fieldSet) ? fieldSet : {})) {
    const rest = element.slice(2);
    if (element.startsWith('f:')) {
      const child = node.fields.get(rest) ?? { fields: new Map() };
      node.fields.set(rest, child);
      addMergeKeys(child, inner);
    } else if (element.startsWith('k:')) {
      node.keys = [...new Set([...(node.keys ?? []), ...Object.keys(JSON.parse(rest) as object)])];
      addMergeKeys(node, inner);
    } else if (element.startsWith('v:')) node.keys ??= [];
  }
}

/** Whether a stored item is the one that a request names. A request may omit a key that has a default. */
export function isRequestedItem(requested: unknown, item: unknown, keys: readonly string[]): boolean {
  if (keys.length === 0) return isDeepStrictEqual(requested, item);
  if (!isObject(requested) || !isObject(item)) return false;
  return keys.every((key) => requested[key] === undefined || requested[key] === item[key]);
}

/** Formats an item's identity as part of a path, such as `[name=app]`. */
export function formatItemKey(item: unknown, keys: readonly string[]): string {
  if (keys.length === 0 || !isObject(item)) return `[${JSON.stringify(item)}]`;
  const format = (value: unknown): string =>
    typeof value === 'string' && /^[\w./-]+$/.test(value) ? value : JSON.stringify(value);
  const present = keys.filter((key) => item[key] !== undefined);
  return `[${present.map((key) => `${key}=${format(item[key])}`).join(',')}]`;
}

/** A list's items in order, by {@link formatItemKey}. */
export type ItemIndex = ReadonlyMap<string, unknown>;

/** Indexes a list, or an absent one. Returns undefined for another value, and if two items have the same key. */
export function indexItems(list: unknown, keys: readonly string[]): ItemIndex | undefined {
  if (list === undefined) return new Map();
  if (!Array.isArray(list)) return undefined;
  const index = new Map((list as unknown[]).map((item) => [formatItemKey(item, keys), item]));
  return index.size === list.length ? index : undefined;
}

/**
 * Orders the items of a restored list, which matters for init containers and for variables that refer to others. The
 * current order stays, except that the action's own reordering is reversed and removed items return to their places.
 */
export function orderRestoredItems(prior: ItemIndex, after: ItemIndex, current: ItemIndex): string[] {
  const isCommon = (id: string): boolean => prior.has(id) && after.has(id) && current.has(id);
  const commonOrder = (index: ItemIndex): string[] => [...index.keys()].filter(isCommon);
  const isReorderedSince = !isDeepStrictEqual(commonOrder(after), commonOrder(current));
  const wanted = commonOrder(isReorderedSince ? current : prior);
  const order = [...current.keys()].map((id) => (isCommon(id) ? (wanted.shift() ?? id) : id));
  let position = 0;
  for (const id of prior.keys()) {
    if (!current.has(id)) order.splice(position, 0, id);
    position = order.indexOf(id) + 1;
  }
  return [...new Set([...order, ...after.keys()])];
}
