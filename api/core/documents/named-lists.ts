/** Finds lists of named items, such as containers, and what they lose when a patch replaces them entirely. */
import { isObject } from '../json.js';
import { formatTruncatedList } from '../text.js';

/** Whether a value is a non-empty list in which every item has a name. */
export const isNamedList = (value: unknown): value is Record<string, unknown>[] =>
  Array.isArray(value) && value.length > 0 && value.every(isNamed);

const isNamed = (item: unknown): boolean =>
  isObject(item) && typeof item.name === 'string' && item.name !== '';

/** A list that a JSON merge patch replaces. */
export interface ReplacedList {
  /** For example, `spec.template.spec.containers`. */
  path: string;
  names: string[];
}

/** Finds the outermost lists of named items in a JSON merge patch. */
export function findNamedLists(patch: unknown, path = ''): ReplacedList[] {
  if (isNamedList(patch)) return [{ path, names: patch.map(({ name }) => String(name)) }];
  if (!isObject(patch)) return [];
  return Object.entries(patch).flatMap(([key, value]) => findNamedLists(value, memberPath(path, key)));
}

export interface LostItems {
  path: string;
  /** Names of the removed items. */
  items: string[];
  /** Fields removed from the remaining items, by item name. */
  fields: { item: string; fields: string[] }[];
}

/**
 * Finds what lists of named items lost between two states of an object.
 *
 * @param patch only the lists that this patch writes are checked
 */
export function findLostItems(patch: unknown, before: unknown, after: unknown, path = ''): LostItems[] {
  if (Array.isArray(patch)) {
    const lost = isNamedList(before) ? diffNamedList(before, after, path) : undefined;
    return lost === undefined ? [] : [lost];
  }
  if (!isObject(patch) || !isObject(before)) return [];
  const now = isObject(after) ? after : {};
  return Object.entries(patch).flatMap(([key, value]) =>
    findLostItems(value, before[key], now[key], memberPath(path, key)),
  );
}

function diffNamedList(
  before: readonly Record<string, unknown>[],
  after: unknown,
  path: string,
): LostItems | undefined {
  const left = new Map<unknown, unknown>(
    (Array.isArray(after) ? (after as unknown[]) : []).map((item) => [
      isObject(item) ? item.name : undefined,
      item,
    ]),
  );
  const items = before.filter(({ name }) => !left.has(name)).map(({ name }) => String(name));
  const fields = before.flatMap((item) => {
    const gone = left.has(item.name) ? findLostFields(item, left.get(item.name), '') : [];
    return gone.length === 0 ? [] : [{ item: String(item.name), fields: gone }];
  });
  return items.length + fields.length === 0 ? undefined : { path, items, fields };
}

/** Returns the fields of `before` that `after` lacks. A changed value does not count as lost. */
function findLostFields(before: unknown, after: unknown, path: string): string[] {
  if (isNamedList(before)) {
    const left = new Map(
      (Array.isArray(after) ? (after as unknown[]) : []).map((item) => [
        isObject(item) ? item.name : undefined,
        item,
      ]),
    );
    return before.flatMap((item) => {
      const where = `${path}[${String(item.name)}]`;
      return left.has(item.name) ? findLostFields(item, left.get(item.name), where) : [where];
    });
  }
  if (!isObject(before)) return [];
  const now = isObject(after) ? after : {};
  return Object.entries(before).flatMap(([key, value]) => {
    const where = memberPath(path, key);
    return Object.hasOwn(now, key) ? findLostFields(value, now[key], where) : [where];
  });
}

const MAX_LISTED = 8;

/** Formats losses for a message: `spec.template.spec.containers: item "sidecar"; fields of "web": env, ports`. */
export function describeLosses(losses: readonly LostItems[]): string {
  return losses
    .map(({ path, items, fields }) => {
      const parts = [
        items.length === 0
          ? undefined
          : `${items.length === 1 ? 'item' : 'items'} ${formatTruncatedList(
              items.map((name) => JSON.stringify(name)),
              MAX_LISTED,
            )}`,
        ...fields
          .slice(0, MAX_LISTED)
          .map(
            (one) => `fields of ${JSON.stringify(one.item)}: ${formatTruncatedList(one.fields, MAX_LISTED)}`,
          ),
      ];
      return `${path}: ${parts.filter((part) => part !== undefined).join('; ')}`;
    })
    .join(', ');
}

export const KEEP_OMITTED_ITEMS_HINT =
  'to keep omitted items, use patchType: strategic (built-in kinds only) or operation Apply';

export const memberPath = (path: string, key: string): string => {
  if (!/^[A-Za-z_][A-Za-z0-9_-]*$/.test(key)) return `${path}[${JSON.stringify(key)}]`;
  return path === '' ? key : `${path}.${key}`;
};
