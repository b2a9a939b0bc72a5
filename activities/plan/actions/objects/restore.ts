/**
 * Pure functions that restore only the fields an action changed, and only while those fields still hold the action's
 * values (S3.16). Maps are compared key by key, lists as a whole.
 */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../../api/core/json.js';

/** A JSON value, or undefined if absent. */
type Value = unknown;

/** The fields that an action wrote: `true` for a whole subtree, or a mask per map key. */
export type FieldMask = true | { [key: string]: FieldMask };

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
}

/** Plans the restore of one object. */
export function planRestore(states: RestoreStates): RestorePlan {
  const conflicts: RestoreConflict[] = [];
  const { prior, after, current, mask = true, exact = false, overwrite = false } = states;
  const desired = restore({ prior, after, current, mask }, [], { conflicts, exact, overwrite });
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
    restore({ prior, after, current, mask }, [], { conflicts: [], exact: false, overwrite: false }),
    current,
  );

/** The mask of the fields that a body specifies. Maps are traversed, and any other value is one field. */
export function fieldMaskOf(body: Value): FieldMask {
  if (!isObject(body) || Object.keys(body).length === 0) return true;
  return Object.fromEntries(Object.entries(body).map(([key, value]) => [key, fieldMaskOf(value)]));
}

/** The union of two masks. */
export function joinMasks(a: FieldMask, b: FieldMask): FieldMask {
  if (a === true || b === true) return true;
  const joined: { [key: string]: FieldMask } = { ...a };
  for (const [key, mask] of Object.entries(b)) {
    const known = Object.hasOwn(joined, key) ? joined[key] : undefined;
    joined[key] = known === undefined ? mask : joinMasks(known, mask);
  }
  return joined;
}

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
export function fieldPath(path: readonly string[]): string {
  return path.reduce((text, key) => {
    if (!/^[A-Za-z_][A-Za-z0-9_-]*$/.test(key)) return `${text}[${JSON.stringify(key)}]`;
    return text === '' ? key : `${text}.${key}`;
  }, '');
}

interface FieldState {
  prior: Value;
  after: Value;
  current: Value;
  /** Undefined if the action did not write this field. */
  mask: FieldMask | undefined;
}

/** Computes the value to restore at one path. */
function restore(
  { prior, after, current, mask }: FieldState,
  path: readonly string[],
  context: { conflicts: RestoreConflict[]; exact: boolean; overwrite: boolean },
): Value {
  if (mask === undefined && !context.exact) return current;
  const areMaps = isMapOrAbsent(prior) && isMapOrAbsent(after) && isMapOrAbsent(current);
  const isWhole = mask === undefined || mask === true || !areMaps;
  if (isWhole) {
    if (isDeepStrictEqual(prior, after)) return current;
    if (isDeepStrictEqual(current, after)) return prior;
    if (isDeepStrictEqual(current, prior)) return current;
  }
  if (!areMaps) {
    // A field that the action did not write is restored if possible, but never causes a conflict.
    if (mask === undefined) return current;
    context.conflicts.push({ field: fieldPath(path), expected: after, found: current, prior });
    return context.overwrite ? prior : current;
  }
  const result: Record<string, unknown> = {};
  for (const key of new Set([...keysOf(prior, after), ...keysOf(current, undefined)])) {
    const inner = typeof mask === 'object' ? (Object.hasOwn(mask, key) ? mask[key] : undefined) : mask;
    const fieldState = {
      prior: at(prior, key),
      after: at(after, key),
      current: at(current, key),
      mask: inner,
    };
    const value = restore(fieldState, [...path, key], context);
    if (value !== undefined) result[key] = value;
  }
  if (Object.keys(result).length > 0) return result;
  // A map that the action added is removed with its last key, because an empty selector differs from no selector.
  if (prior === undefined) return after === undefined ? current : undefined;
  return current === undefined ? undefined : result;
}

const isMapOrAbsent = (value: Value): value is Record<string, unknown> | undefined =>
  value === undefined || isObject(value);

function keysOf(a: Record<string, unknown> | undefined, b: Record<string, unknown> | undefined): Set<string> {
  return new Set([...Object.keys(a ?? {}), ...Object.keys(b ?? {})]);
}

const at = (map: Record<string, unknown> | undefined, key: string): Value =>
  map !== undefined && Object.hasOwn(map, key) ? map[key] : undefined;
