/** The fields of a kind's spec, by path. `spec.pools[].zone` stands for that field of every item. */
import { z } from 'zod';
import type { Kind } from './kind.js';

/** The part of a JSON schema that describes the shape of a value. */
export interface FieldSchema {
  type?: string;
  properties?: Record<string, FieldSchema>;
  required?: string[];
  items?: FieldSchema;
  enum?: unknown[];
}

export const ANNOTATION_PATH = 'metadata.annotations.';

export const specSchemaOf = ({ spec }: Kind): FieldSchema =>
  z.toJSONSchema(spec, { io: 'input', unrepresentable: 'any' }) as FieldSchema;

const hasProperties = ({ properties = {} }: FieldSchema = {}): boolean => Object.keys(properties).length > 0;

/** Lists the fields that have no declared fields of their own. */
export function listLeafFields(schema: FieldSchema, path = 'spec'): [path: string, schema: FieldSchema][] {
  if (schema.items !== undefined && hasProperties(schema.items))
    return listLeafFields(schema.items, `${path}[]`);
  if (!hasProperties(schema)) return [[path, schema]];
  return Object.entries(schema.properties ?? {}).flatMap(([name, child]) =>
    listLeafFields(child, `${path}.${name}`),
  );
}

/** Removes the names of the fields that identify items, as in `spec.pools[zone].priority`. */
export const withoutItemKeys = (path: string): string => path.replaceAll(/\[[^\]]*\]/g, '[]');

/** Whether `path` is `parent` or lies below it. */
export const isWithinField = (path: string, parent: string): boolean =>
  path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[]`);
