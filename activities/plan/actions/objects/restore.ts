/**
 * Pure functions that restore only the fields an action changed, and only while those fields still hold the action's
 * values (S3.16). Maps are compared key by key, and so are the lists that the write merged. Other lists are one value.
 */
import { isDeepStrictEqual } from 'node:util';
import { memberPath } from '../../../../api/core/documents/named-lists.js';
import { isObject } from '../../../../api/core/json.js';
import { ListMask } from './field-mask.js';
import type { FieldMask } from './field-mask.js';
import { indexItems, orderRestoredItems } from './list-items.js';

/** A JSON value, or undefined if absent. */
type Value = unknown;

/** A field that another client has changed since the action. */
export interface RestoreConflict {
  /** A readable path, such as `spec.replicas` or `metadata.labels["app.kubernetes.io/name"]`. */
  field: string;
  /** The value that the action set, or undefined if it removed the field. */
  expected: Value;
  found: Value;
  /** The value before the action. */
  prior: Value;
}

export type RestorePlan =
  | { kind: 'nothing' }
  /** `desired` is the value to write. `overwritten` is a suffix for messages that names the later changes it replaces. */
  | { kind: 'change'; desired: Value; overwritten: string }
  | { kind: 'conflict'; conflicts: RestoreConflict[] };

/** An object's state before the action, after the action, and now. */
export interface RestoreStates {
  prior: Value;
  after: Value;
  current: Value;
  /** The fields that the action wrote. Absent means all fields. */
  mask?: FieldMask | undefined;
  /**
   * Whether only the action wrote between `prior` and `after`. If so, differences outside the mask are side effects of
   * the action's write, and are restored too if they are unchanged since. Otherwise they were made by others and are
   * kept.
   */
  exact?: boolean | undefined;
  /** Restores fields that another client has changed since, instead of reporting a conflict. */
  overwrite?: boolean | undefined;
  /** Returns `spec.replicas` to zero from any count. */
  stopsAnyCount?: boolean | undefined;
}

/** Plans the restore of one object. */
export function planRestore(states: RestoreStates): RestorePlan {
  const conflicts: RestoreConflict[] = [];
  const { prior, after, current, mask = true, exact = false, overwrite = false, stopsAnyCount } = states;
  const desired = restore({ prior, after, current, mask }, '', {
    conflicts,
    exact,
    overwrite,
    stopsAnyCount,
  });
  if (conflicts.length > 0 && !overwrite) return { kind: 'conflict', conflicts };
  if (isDeepStrictEqual(desired, current)) return { kind: 'nothing' };
  const fields = conflicts.map(({ field }) => field).join(', ');
  return {
    kind: 'change',
    desired,
    overwritten: fields === '' ? '' : `, overwriting later changes to ${fields}`,
  };
}

/** Whether any field still has a value that the action gave it. */
export const keepsAnyEffect = ({ prior, after, current, mask = true }: RestoreStates): boolean =>
  !isDeepStrictEqual(
    restore({ prior, after, current, mask }, '', { conflicts: [], exact: false, overwrite: false }),
    current,
  );

/** The JSON merge patch that turns one value into another. */
export function createMergePatch(from: Value, to: Value): unknown {
  if (!isObject(from) || !isObject(to)) return to;
  const patch: Record<string, unknown> = {};
  for (const key of keysOf(from, to)) {
    const [a, b] = [at(from, key), at(to, key)];
    if (isDeepStrictEqual(a, b)) continue;
    patch[key] = b === undefined ? null : createMergePatch(a, b);
  }
  return patch;
}

/** One operation of a JSON patch (RFC 6902). */
export type JsonPatchOperation =
  | { op: 'add' | 'replace'; path: string; value: unknown }
  | { op: 'remove'; path: string };

/**
 * Creates the JSON patch that turns one map into another. Needed for null values, which a merge patch treats as
 * removals.
 */
export function createJsonPatch(
  from: Record<string, unknown>,
  to: Record<string, unknown>,
  path = '',
): JsonPatchOperation[] {
  return [...keysOf(from, to)].flatMap((key): JsonPatchOperation[] => {
    const [a, b] = [at(from, key), at(to, key)];
    const where = `${path}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    if (isDeepStrictEqual(a, b)) return [];
    if (b === undefined) return [{ op: 'remove', path: where }];
    if (isObject(a) && isObject(b)) return createJsonPatch(a, b, where);
    return [{ op: a === undefined ? 'add' : 'replace', path: where, value: b }];
  });
}

/** Whether a merge patch can turn `from` into `to`. It cannot if `to` has a null that `from` lacks. */
export function isMergeable(from: Value, to: Value): boolean {
  if (isDeepStrictEqual(from, to)) return true;
  if (!isObject(to)) return !containsNull(to);
  // A patch over a non-map value replaces it, but drops its own nulls.
  if (!isObject(from)) return !containsNull(to);
  return Object.entries(to).every(([key, value]) => isMergeable(at(from, key), value));
}

function containsNull(value: Value): boolean {
  if (value === null) return true;
  if (Array.isArray(value)) return (value as unknown[]).some(containsNull);
  return isObject(value) && Object.values(value).some(containsNull);
}

/** Formats a field path for display. */
export const fieldPath = (path: readonly string[]): string => path.reduce(memberPath, '');

interface FieldState {
  prior: Value;
  after: Value;
  current: Value;
  /** Undefined if the action did not write this field. */
  mask: FieldMask | undefined;
}

interface RestoreContext {
  conflicts: RestoreConflict[];
  exact: boolean;
  overwrite: boolean;
  stopsAnyCount?: boolean | undefined;
}

/** Computes the value to restore at one path. */
function restore(state: FieldState, path: string, context: RestoreContext): Value {
  const { prior, after, current, mask } = state;
  if (mask === undefined && !context.exact) return current;
  if (mask instanceof ListMask) return restoreList({ ...state, mask }, path, context);
  if (!isMapOrAbsent(prior) || !isMapOrAbsent(after) || !isMapOrAbsent(current))
    return restoreWhole(state, path, context);
  const isUncontested = isDeepStrictEqual(prior, after) || isAnyOf(current, prior, after);
  if (typeof mask !== 'object' && isUncontested) return restoreWhole(state, path, context);
  const result: Record<string, unknown> = {};
  for (const key of new Set([...keysOf(prior, after), ...keysOf(current, undefined)])) {
    const inner = typeof mask === 'object' ? (Object.hasOwn(mask, key) ? mask[key] : undefined) : mask;
    const fieldState = {
      prior: at(prior, key),
      after: at(after, key),
      current: at(current, key),
      mask: inner,
    };
    const value = restore(fieldState, memberPath(path, key), context);
    if (value !== undefined) result[key] = value;
  }
  return Object.keys(result).length > 0 ? result : restoreEmpty(state, result);
}

function restoreWhole(
  { prior, after, current, mask }: FieldState,
  path: string,
  context: RestoreContext,
): Value {
  if (isDeepStrictEqual(prior, after)) return current;
  if (isAnyOf(current, prior, after)) return prior;
  // A field that the action did not write is restored if possible, but never causes a conflict.
  if (mask === undefined) return current;
  if (context.stopsAnyCount === true && path === 'spec.replicas' && prior === 0) return prior;
  context.conflicts.push({ field: path, expected: after, found: current, prior });
  return context.overwrite ? prior : current;
}

/** A map or list that the action added is removed with its last entry: an empty selector differs from no selector. */
function restoreEmpty({ prior, after, current }: FieldState, empty: Value): Value {
  if (prior === undefined) return after === undefined ? current : undefined;
  return current === undefined ? undefined : empty;
}

function restoreList(state: FieldState & { mask: ListMask }, path: string, context: RestoreContext): Value {
  const [prior, after, current] = [state.prior, state.after, state.current].map((list) =>
    indexItems(list, state.mask.keys),
  );
  if (prior === undefined || after === undefined || current === undefined)
    return restoreWhole(state, path, context);
  const items = orderRestoredItems(prior, after, current).flatMap((id) => {
    const item = { prior: prior.get(id), after: after.get(id), current: current.get(id) };
    const mask = state.mask.maskOf(item.after ?? item.prior ?? item.current);
    const value = restoreItem({ ...item, mask }, path + id, context);
    return value === undefined ? [] : [value];
  });
  return items.length > 0 ? items : restoreEmpty(state, items);
}

/** An item is added and removed as a whole, because a part of one would be invalid. */
function restoreItem(state: FieldState, path: string, context: RestoreContext): Value {
  const { prior, after, current, mask } = state;
  if (prior !== undefined && after !== undefined && current !== undefined)
    return restore(state, path, context);
  if (mask === undefined) return context.exact ? restoreWhole(state, path, context) : current;
  if (after === undefined) return restoreWhole(state, path, context);
  // The action added the item, or another client has removed it. Only the written fields can be in conflict.
  const known = context.conflicts.length;
  restore(state, path, context);
  const isContested = context.conflicts.length > known;
  return isContested ? (context.overwrite ? prior : current) : undefined;
}

const isAnyOf = (value: Value, ...others: Value[]): boolean =>
  others.some((other) => isDeepStrictEqual(value, other));

const isMapOrAbsent = (value: Value): value is Record<string, unknown> | undefined =>
  value === undefined || isObject(value);

function keysOf(a: Record<string, unknown> | undefined, b: Record<string, unknown> | undefined): Set<string> {
  return new Set([...Object.keys(a ?? {}), ...Object.keys(b ?? {})]);
}

const at = (map: Record<string, unknown> | undefined, key: string): Value =>
  map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;
