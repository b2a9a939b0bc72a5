/** Enough of JSON patch (RFC 6902) and JSON merge patch (RFC 7386) to predict the effect of an override. */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../json.js';
import { splitPointer } from './json-pointer.js';

/** Applies a JSON merge patch: null removes a key, and lists are replaced entirely. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  const result: Record<string, unknown> = isObject(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = mergePatch(result[key], value);
  }
  return result;
}

/** An operation's index and the path that it refers to. */
export interface PatchLocation {
  operation: number;
  path: string;
}

/**
 * The result of a JSON patch. On success: the patched copy, and the keys that `replace` added because they did not
 * exist. On failure: the operation that failed and the document at that point. Clusternet v0.18 skips the whole patch
 * after `missing`, and deploys nothing at all after `test` or `index`.
 */
export type JsonPatchResult =
  | { ok: true; document: unknown; added: PatchLocation[] }
  | ({ ok: false; why: 'missing' | 'test' | 'index'; document: unknown } & PatchLocation);

type Outcome = 'done' | 'added' | 'missing' | 'test' | 'index';

/** Applies operations in order to a copy. Invalid operations are skipped, because validation reports them. */
export function applyJsonPatch(document: unknown, operations: readonly unknown[]): JsonPatchResult {
  const holder = { root: structuredClone(document) };
  const added: PatchLocation[] = [];
  for (const [index, operation] of operations.entries()) {
    if (!isObject(operation) || typeof operation.path !== 'string') continue;
    const { path, from } = operation;
    const outcome = applyOperation(holder, operation, path);
    const isSourceMissing =
      outcome === 'missing' && typeof from === 'string' && find(holder, from) === undefined;
    const location = { operation: index, path: isSourceMissing ? from : path };
    if (outcome === 'added') added.push(location);
    else if (outcome !== 'done') return { ok: false, why: outcome, document: holder.root, ...location };
  }
  return { ok: true, document: holder.root, added };
}

function applyOperation(holder: Holder, operation: Record<string, unknown>, path: string): Outcome {
  const { op, value } = operation;
  switch (op) {
    case 'test':
      if (walk(holder, toKeys(path).slice(0, -1)) === undefined) return 'missing';
      return isDeepStrictEqual(find(holder, path), value) ? 'done' : 'test';
    case 'add':
    case 'replace':
      return set(holder, path, structuredClone(value), op);
    case 'remove':
      return unset(holder, path);
    case 'copy':
    case 'move': {
      const from = typeof operation.from === 'string' ? operation.from : '';
      const source = find(holder, from);
      if (source === undefined) return 'missing';
      if (op === 'move') unset(holder, from);
      return set(holder, path, structuredClone(source), 'add');
    }
    default:
      return 'done';
  }
}

interface Holder {
  root: unknown;
}

/** Splits a JSON pointer into keys, starting with the holder's `root`. */
const toKeys = (path: string): string[] => ['root', ...splitPointer(path)];

function walk(from: unknown, names: readonly string[]): unknown {
  let at = from;
  for (const name of names) {
    if (Array.isArray(at)) at = /^\d+$/.test(name) ? (at as unknown[])[Number(name)] : undefined;
    else at = isObject(at) && Object.hasOwn(at, name) ? at[name] : undefined;
  }
  return at;
}

/** Returns the longest prefix of a path that exists in a document, and the value there. */
export function findNearestValue(document: unknown, path: string): { path: string; value: unknown } {
  const names = path.split('/').slice(1);
  for (let length = names.length; length > 0; length -= 1) {
    const reached = `/${names.slice(0, length).join('/')}`;
    const value = find({ root: document }, reached);
    if (value !== undefined) return { path: reached, value };
  }
  return { path: '', value: document };
}

const find = (holder: Holder, path: string): unknown => walk(holder, toKeys(path));

function set(holder: Holder, path: string, value: unknown, how: 'add' | 'replace'): Outcome {
  const names = toKeys(path);
  const last = names.pop() ?? '';
  const parent = walk(holder, names);
  if (Array.isArray(parent)) {
    const index = last === '-' && how === 'add' ? parent.length : /^\d+$/.test(last) ? Number(last) : NaN;
    if (!(index < parent.length + (how === 'add' ? 1 : 0))) return how === 'add' ? 'index' : 'missing';
    parent.splice(index, how === 'add' ? 0 : 1, value);
    return 'done';
  }
  if (!isObject(parent)) return 'missing';
  const isNew = !Object.hasOwn(parent, last);
  parent[last] = value;
  return how === 'replace' && isNew ? 'added' : 'done';
}

function unset(holder: Holder, path: string): Outcome {
  const names = toKeys(path);
  const last = names.pop() ?? '';
  const parent = walk(holder, names);
  if (Array.isArray(parent)) {
    if (!/^\d+$/.test(last) || Number(last) >= parent.length) return 'index';
    parent.splice(Number(last), 1);
    return 'done';
  }
  if (!isObject(parent) || !Object.hasOwn(parent, last)) return 'missing';
  delete parent[last];
  return 'done';
}
