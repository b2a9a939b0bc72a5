/** The fields that a manifest sets. */
import { isNamedList } from '../../core/documents/named-lists.js';
import { isObject } from '../../core/json.js';

/** Keys from the root of an object. An item of a list of named items is its name: `['spec', 'containers', 'app', 'image']`. */
export type FieldPath = readonly string[];

export const WHOLE_OBJECT: FieldPath = [];

/** @param options.keepsListItems false for a JSON merge patch, which replaces every list as a whole */
export function listManifestFields(
  { apiVersion: _v, kind: _k, metadata, ...body }: Record<string, unknown>,
  { keepsListItems }: { keepsListItems: boolean },
): FieldPath[] {
  const listLeaves = (value: unknown, path: FieldPath): FieldPath[] => {
    if (keepsListItems && isNamedList(value))
      return value.flatMap(({ name, ...item }) => listLeaves(item, [...path, String(name)]));
    if (!isObject(value)) return [path];
    return Object.entries(value).flatMap(([key, member]) => listLeaves(member, [...path, key]));
  };
  const { name: _n, namespace: _s, ...rest } = isObject(metadata) ? metadata : {};
  return listLeaves({ metadata: rest, ...body }, []);
}

/** Whether a field is the other one, or lies within it. */
export const isWithinField = (field: FieldPath, outer: FieldPath): boolean =>
  outer.every((key, index) => key === field[index]);
