/** The fields of a kind, according to a cluster's OpenAPI document. */
import { isObject } from '../json.js';

/** The structure of a value. An absent property means unknown, so any value is accepted. */
export interface Shape {
  /** For a map: its declared fields. */
  fields?: Map<string, Shape>;
  /** For a map: the shape of values under arbitrary keys. */
  values?: Shape;
  /** For a map with fields: whether the API server preserves unknown fields. */
  isOpen?: boolean;
  /** For a list: the shape of its items. */
  items?: Shape;
  type?: 'map' | 'list' | 'string' | 'boolean' | 'integer' | 'number';
}

/** Returns the shape of a kind, or undefined if it is unknown. */
export type ShapeLookup = (apiVersion: string, kind: string) => Shape | undefined;

const REF = '#/components/schemas/';
/** Keywords that let a schema accept more than one shape. */
const OPEN_ENDED = ['oneOf', 'anyOf', 'not', 'x-kubernetes-int-or-string'] as const;

/**
 * Builds the shape of each kind from the OpenAPI v3 schemas of one group and version.
 *
 * @param schemas `components.schemas` of the document
 */
export function buildShapes(schemas: Record<string, unknown>, apiVersion: string): Map<string, Shape> {
  const known = new Map<string, Shape>();
  const resolveRef = (name: string): Shape => {
    const found = known.get(name);
    if (found !== undefined) return found;
    // A schema can be recursive, so register the shape before filling it in.
    const shape: Shape = {};
    known.set(name, shape);
    const schema = schemas[name];
    if (isObject(schema)) Object.assign(shape, toShape(schema));
    return shape;
  };
  const toShape = (schema: Record<string, unknown>): Shape => {
    const { $ref, allOf, type, properties, additionalProperties, items } = schema;
    if (typeof $ref === 'string') return $ref.startsWith(REF) ? resolveRef($ref.slice(REF.length)) : {};
    if (OPEN_ENDED.some((field) => schema[field] !== undefined)) return {};
    if (Array.isArray(allOf)) {
      const [only, ...more] = allOf as unknown[];
      return isObject(only) && more.length === 0 && properties === undefined ? toShape(only) : {};
    }
    switch (type) {
      case 'object': {
        const isOpen =
          schema['x-kubernetes-preserve-unknown-fields'] === true ||
          schema['x-kubernetes-embedded-resource'] === true ||
          additionalProperties === true;
        const values = isObject(additionalProperties) ? toShape(additionalProperties) : undefined;
        if (!isObject(properties)) return { type: 'map', ...(values !== undefined && { values }) };
        const fields = Object.entries(properties).map(([key, inner]): [string, Shape] => [
          key,
          isObject(inner) ? toShape(inner) : {},
        ]);
        return { type: 'map', fields: new Map(fields), isOpen, ...(values !== undefined && { values }) };
      }
      case 'array':
        return { type: 'list', ...(isObject(items) && { items: toShape(items) }) };
      case 'string':
      case 'boolean':
      case 'integer':
      case 'number':
        return { type };
      default:
        return {};
    }
  };
  const kinds = new Map<string, Shape>();
  const [group, version] = apiVersion.includes('/') ? apiVersion.split('/') : ['', apiVersion];
  for (const [name, schema] of Object.entries(schemas)) {
    const own = isObject(schema) ? schema['x-kubernetes-group-version-kind'] : undefined;
    for (const gvk of Array.isArray(own) ? (own as unknown[]) : []) {
      if (isObject(gvk) && gvk.group === group && gvk.version === version && typeof gvk.kind === 'string') {
        kinds.set(gvk.kind, resolveRef(name));
      }
    }
  }
  return kinds;
}

/** A location where a value does not match its shape. */
export type ShapeMismatch =
  | { kind: 'unknown'; path: (string | number)[]; known: string[] }
  | { kind: 'type'; path: (string | number)[]; wanted: NonNullable<Shape['type']>; value: unknown };

/** Validation has already rejected anything nested deeper. */
const MAX_DEPTH = 64;
const MAX_MISMATCHES = 20;
/** Fields that every object has, regardless of its schema. */
const COMMON_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/**
 * Finds the locations where a value does not match its shape. Null matches any shape.
 *
 * @param options.isOpen whether a value is not known yet and must be skipped
 * @param options.isStrategic treat keys that start with `$` as strategic merge patch directives
 */
export function findShapeMismatches(
  value: unknown,
  shape: Shape,
  options: { isOpen: (value: unknown) => boolean; isStrategic?: boolean },
): ShapeMismatch[] {
  const mismatches: ShapeMismatch[] = [];
  const visit = (
    at: unknown,
    { type, fields, values, isOpen, items }: Shape,
    path: (string | number)[],
  ): void => {
    if (at === null || at === undefined || options.isOpen(at) || path.length > MAX_DEPTH) return;
    if (mismatches.length >= MAX_MISMATCHES) return;
    if (type !== undefined && !isOfType(at, type)) {
      mismatches.push({ kind: 'type', path, wanted: type, value: at });
      return;
    }
    if (Array.isArray(at)) {
      if (items !== undefined) at.forEach((item, index) => visit(item, items, [...path, index]));
      return;
    }
    if (!isObject(at) || (fields === undefined && values === undefined)) return;
    for (const [key, inner] of Object.entries(at)) {
      if (options.isOpen(key) || (options.isStrategic === true && key.startsWith('$'))) continue;
      const next = fields?.get(key) ?? values;
      if (next !== undefined) visit(inner, next, [...path, key]);
      else if (isOpen !== true && !(path.length === 0 && COMMON_FIELDS.has(key))) {
        mismatches.push({ kind: 'unknown', path: [...path, key], known: [...(fields?.keys() ?? [])] });
      }
    }
  };
  visit(value, shape, []);
  return mismatches;
}

function isOfType(value: unknown, type: NonNullable<Shape['type']>): boolean {
  switch (type) {
    case 'map':
      return isObject(value);
    case 'list':
      return Array.isArray(value);
    case 'integer':
      return Number.isInteger(value);
    default:
      return typeof value === type;
  }
}
