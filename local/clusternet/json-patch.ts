import { isDeepStrictEqual } from 'node:util';

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/** One operation of an RFC 6902 JSON patch. */
export interface PatchOperation {
  op: string;
  path: string;
  from?: string;
  value?: Json;
}

/** Applies an RFC 7386 merge patch: null removes a key, and lists are replaced as a whole. */
export function applyClusternetMergePatch(target: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch;
  const result: { [key: string]: Json } = isObject(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = applyClusternetMergePatch(result[key], value);
  }
  return result;
}

/**
 * Applies a JSON patch to a copy of a document as Clusternet v0.18 does, which deviates from RFC 6902. `replace` adds a
 * key that is missing. If an operation's parent, or the key that it removes, does not exist, the whole patch is
 * silently ignored.
 *
 * @throws Error for an unknown operation, a failed `test` or a list index that is out of range.
 */
export function applyClusternetJsonPatch(document: Json, operations: PatchOperation[]): Json {
  const holder: { root: Json } = { root: structuredClone(document) };
  for (const operation of operations) {
    if (!applyOperation(holder, operation)) return document;
  }
  return holder.root;
}

/** Returns the value at a JSON pointer, or undefined if there is none. */
export function readJsonPointer(document: Json, path: string): Json | undefined {
  return read({ root: document }, path);
}

const operations: ReadonlySet<string> = new Set(['add', 'replace', 'remove', 'test', 'copy', 'move']);

function applyOperation(holder: { root: Json }, operation: PatchOperation): boolean {
  const { op, path, value = null } = operation;
  const isWhole = path === '' && (op === 'replace' || op === 'test');
  if (!path.includes('/') && !isWhole && operations.has(op)) return false;
  switch (op) {
    case 'add':
      return write(holder, path, structuredClone(value), 'add');
    case 'replace':
      return write(holder, path, structuredClone(value), 'replace');
    case 'remove':
      return remove(holder, path);
    case 'test': {
      if (descend(holder, segments(path).slice(0, -1)) === undefined) return false;
      const current = read(holder, path) ?? null;
      if (!isDeepStrictEqual(current, value)) throw new Error(`JSON patch test failed at ${path}`);
      return true;
    }
    case 'copy':
    case 'move': {
      const from = operation.from ?? '';
      const parent = descend(holder, segments(from).slice(0, -1));
      const source = read(holder, from) ?? null;
      if (parent === undefined || (op === 'move' && !remove(holder, from))) return false;
      return write(holder, path, structuredClone(source), 'add');
    }
    default:
      throw new Error(`unknown JSON patch operation "${op}"`);
  }
}

function segments(path: string): string[] {
  // The document is wrapped under an artificial key, so that every path has a parent.
  return ['root', ...path.split('/').slice(1)].map((s) => s.replaceAll('~1', '/').replaceAll('~0', '~'));
}

function descend(from: Json, names: string[]): Json | undefined {
  let current: Json | undefined = from;
  for (const name of names) {
    if (Array.isArray(current)) current = /^\d+$/.test(name) ? current[Number(name)] : undefined;
    else if (isObject(current) && Object.hasOwn(current, name)) current = current[name];
    else return undefined;
  }
  return current;
}

function read(holder: { root: Json }, path: string): Json | undefined {
  return descend(holder, segments(path));
}

function write(holder: { root: Json }, path: string, value: Json, how: 'add' | 'replace'): boolean {
  const names = segments(path);
  const last = names.pop()!;
  const parent = descend(holder, names);
  if (Array.isArray(parent)) {
    if (how === 'add') {
      parent.splice(last === '-' ? parent.length : parseIndex(parent, last, path, parent.length), 0, value);
      return true;
    }
    if (!/^\d+$/.test(last) || Number(last) >= parent.length) return false;
    parent.splice(Number(last), 1, value);
    return true;
  }
  if (!isObject(parent)) return false;
  parent[last] = value;
  return true;
}

function remove(holder: { root: Json }, path: string): boolean {
  const names = segments(path);
  const last = names.pop()!;
  const parent = descend(holder, names);
  if (Array.isArray(parent)) {
    parent.splice(parseIndex(parent, last, path, parent.length - 1), 1);
    return true;
  }
  if (!isObject(parent) || !Object.hasOwn(parent, last)) return false;
  delete parent[last];
  return true;
}

function parseIndex(list: Json[], name: string, path: string, limit: number): number {
  if (/^\d+$/.test(name) && Number(name) <= limit) return Number(name);
  throw new Error(`JSON patch path ${path}: index ${name} is out of range for a list of ${list.length}`);
}

function isObject(value: Json | undefined): value is { [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
