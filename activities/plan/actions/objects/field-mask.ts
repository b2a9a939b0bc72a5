/** Describes which fields of an object an action wrote. */
import { isObject } from '../../../../api/core/json.js';
import { isRequestedItem } from './list-items.js';
import type { MergeKeys } from './list-items.js';

/** `true` for a whole subtree, a mask per map key, or a mask per item of a merged list. */
export type FieldMask = true | ListMask | { [key: string]: FieldMask };

/** The items that a write merged into a list. */
export class ListMask {
  readonly keys: readonly string[];
  readonly items: readonly { item: unknown; mask: FieldMask }[];

  constructor(keys: ListMask['keys'], items: ListMask['items']) {
    this.keys = keys;
    this.items = items;
  }

  /** The mask of a stored item, or undefined if the write did not name it. */
  maskOf(stored: unknown): FieldMask | undefined {
    const named = this.items.filter(({ item }) => isRequestedItem(item, stored, this.keys));
    return named.length === 0 ? undefined : named.map(({ mask }) => mask).reduce(joinMasks);
  }
}

/** Strategic merge patch directives that refer to a sibling list, such as `$setElementOrder/containers`. */
export const LIST_DIRECTIVE = /^\$(?:setElementOrder|deleteFromPrimitiveList)\/(.*)$/s;

/** Whether a map has a strategic merge patch directive, such as `$patch`, that applies to all of it. */
export const hasMapDirective = (body: Record<string, unknown>): boolean =>
  Object.hasOwn(body, '$patch') || Object.hasOwn(body, '$retainKeys');

/** The keys by which a list of a request is merged. An item that is only `$patch: replace` makes it replace the list. */
export function findListKeys(list: readonly unknown[], merged: MergeKeys | undefined): string[] | undefined {
  const keys = merged?.keys;
  const hasKey = (item: unknown): boolean =>
    keys?.length === 0 || (isObject(item) && keys?.some((key) => key in item) === true);
  return list.every(hasKey) ? keys : undefined;
}

/**
 * The mask of the fields that a body specifies.
 *
 * @param merged the lists that the write merges. Any other list is one field.
 */
export function fieldMaskOf(body: unknown, merged?: MergeKeys): FieldMask {
  if (Array.isArray(body)) {
    const keys = findListKeys(body, merged);
    const items = (body as unknown[]).map((item) => ({ item, mask: fieldMaskOf(item, merged) }));
    return keys === undefined ? true : new ListMask(keys, items);
  }
  if (!isObject(body) || Object.keys(body).length === 0 || hasMapDirective(body)) return true;
  const masks = Object.entries(body).map(([key, value]): FieldMask => {
    const list = LIST_DIRECTIVE.exec(key)?.[1];
    if (list === undefined) return { [key]: fieldMaskOf(value, merged?.fields.get(key)) };
    const named = key.startsWith('$setElementOrder') ? [] : value;
    return { [list]: fieldMaskOf(named, merged?.fields.get(list)) };
  });
  return masks.reduce(joinMasks);
}

/** The union of two masks. */
export function joinMasks(a: FieldMask, b: FieldMask): FieldMask {
  if (a instanceof ListMask && b instanceof ListMask)
    return new ListMask([...new Set([...a.keys, ...b.keys])], [...a.items, ...b.items]);
  if (a === true || b === true || a instanceof ListMask || b instanceof ListMask) return true;
  const joined: { [key: string]: FieldMask } = { ...a };
  for (const [key, mask] of Object.entries(b)) {
    const known = Object.hasOwn(joined, key) ? joined[key] : undefined;
    joined[key] = known === undefined ? mask : joinMasks(known, mask);
  }
  return joined;
}
