/**
 * Extracts the values at known paths from a streamed JSON document. A 256 MiB state or plan is never held in memory or
 * serialized again, so numbers that JavaScript cannot represent stay intact (T8.5).
 */
import { createJsonReader, type JsonReader } from './tokens.js';

/**
 * The keys from the root to a value. `[]` matches any array element, and `{}` matches any object field.
 *
 * @example ['resources', '[]', 'type']
 */
export type JsonPathPattern = readonly string[];

export interface FoundValue<Name extends string> {
  name: Name;
  /** The index or key that matched each `[]` and `{}`. */
  at: readonly (number | string)[];
  /** The byte offset of the value. `end` is exclusive. */
  start: number;
  end: number;
  /** The JSON text of a string, number, boolean or null. Undefined for an array or object. */
  text: string | undefined;
}

/** A node in the tree of paths. */
interface Branch {
  fields: Map<string, Branch>;
  element?: Branch;
  anyField?: Branch;
  names: string[];
}

interface OpenValue {
  kind: 'list' | 'object' | 'scalar';
  start: number;
  here: readonly Branch[];
  /** The key or index of the child that is being read. */
  key: number | string;
}

/**
 * Creates a reader that reports each value at the given paths when the value ends. A duplicate key in an object is
 * reported twice.
 *
 * @param onBegin called with the byte offset at which such a value starts. If it is given, the caller collects the
 *   bytes itself, so scalars are reported without their text and can have any length.
 */
export function createJsonPathReader<Name extends string>(
  paths: Readonly<Record<Name, JsonPathPattern>>,
  onValue: (found: FoundValue<Name>) => void,
  onBegin?: (start: number) => void,
): JsonReader {
  const root = [buildPathTree(paths)];
  const open: OpenValue[] = [];
  return createJsonReader({
    valueBegins(kind, start) {
      const parent = open.at(-1);
      const here = parent === undefined ? root : childBranches(parent);
      open.push({ kind, start, here, key: kind === 'list' ? -1 : '' });
      const isWanted = here.some(({ names }) => names.length > 0);
      if (isWanted) onBegin?.(start);
      return kind === 'scalar' && isWanted && onBegin === undefined;
    },
    valueEnds(end, text) {
      const { here, start } = open.pop()!;
      for (const { names } of here) {
        for (const name of names as Name[]) onValue({ name, at: matchedKeys(paths[name]), start, end, text });
      }
    },
    wantsKeys: () =>
      open.at(-1)!.here.some(({ fields, anyField }) => fields.size > 0 || anyField !== undefined),
    key(key) {
      open.at(-1)!.key = key;
    },
  });

  /** Returns the keys that matched a path's wildcards. Call it when the value at the path has ended. */
  function matchedKeys(path: JsonPathPattern): (number | string)[] {
    return path.flatMap((key, depth) => (key === '[]' || key === '{}' ? [open[depth]!.key] : []));
  }
}

/** Returns the branches that match the next child of `parent`. */
function childBranches(parent: OpenValue): readonly Branch[] {
  if (parent.here.length === 0) return parent.here;
  if (parent.kind === 'list') {
    parent.key = Number(parent.key) + 1;
    return parent.here.flatMap(({ element }) => element ?? []);
  }
  const key = String(parent.key);
  return parent.here.flatMap(({ fields, anyField }) => [fields.get(key) ?? [], anyField ?? []].flat());
}

function buildPathTree(paths: Readonly<Record<string, JsonPathPattern>>): Branch {
  const root: Branch = { fields: new Map(), names: [] };
  for (const [name, path] of Object.entries(paths)) {
    let at = root;
    for (const key of path) at = branchAt(at, key);
    at.names.push(name);
  }
  return root;
}

function branchAt(branch: Branch, key: string): Branch {
  const fresh = (): Branch => ({ fields: new Map(), names: [] });
  if (key === '[]') return (branch.element ??= fresh());
  if (key === '{}') return (branch.anyField ??= fresh());
  const next = branch.fields.get(key) ?? fresh();
  branch.fields.set(key, next);
  return next;
}
