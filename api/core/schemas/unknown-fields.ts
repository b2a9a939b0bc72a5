import { z } from 'zod';
import { childPath, warning } from './fields.js';
import { isObject } from '../json.js';
import type { Problem } from '../problem.js';

const MAX_PROBLEMS = 100;

/** Returns a stricter schema for a field, or undefined to use the field's own schema. */
export type StricterSchemaLookup = (field: string) => z.ZodType | undefined;

/**
 * Returns up to 100 `UnknownField` warnings for fields that the schema does not declare. The API server silently prunes
 * such fields unless the client requests strict validation, so a misspelled field has no effect. Only objects read from
 * files can still contain them.
 *
 * @param value any value, validated or not
 */
export function findUnknownFields(
  schema: z.ZodType,
  value: unknown,
  path: string,
  stricterSchema: StricterSchemaLookup = () => undefined,
): Problem[] {
  const problems: Problem[] = [];
  const walk = (within: unknown, found: unknown, at: string): void => {
    if (problems.length >= MAX_PROBLEMS) return;
    if (within instanceof z.ZodOptional || within instanceof z.ZodNullable) {
      return walk(within.unwrap(), found, at);
    }
    if (within instanceof z.ZodArray) {
      if (Array.isArray(found))
        found.forEach((item, index) => walk(within.element, item, childPath(at, index)));
      return;
    }
    if (!isObject(found)) return;
    if (within instanceof z.ZodRecord) {
      for (const [key, item] of Object.entries(found)) walk(within.valueType, item, childPath(at, key));
    }
    if (!(within instanceof z.ZodObject)) return;
    const { shape } = within;
    // A catch-all marks a block that is stored without pruning.
    const isOpen = within.def.catchall !== undefined;
    for (const [key, item] of Object.entries(found)) {
      const where = childPath(at, key);
      if (Object.hasOwn(shape, key)) walk(stricterSchema(key) ?? shape[key], item, where);
      else if (!isOpen) problems.push(unknownFieldWarning(where, key, Object.keys(shape)));
    }
  };
  walk(schema, value, path);
  return problems.slice(0, MAX_PROBLEMS);
}

function unknownFieldWarning(path: string, key: string, fields: readonly string[]): Problem {
  const plain = (text: string): string => text.toLowerCase().replace(/[^a-z]/g, '');
  const wanted = plain(key);
  const near = fields.find(
    (field) => plain(field) === wanted || (wanted.length > 3 && isOneEditApart(plain(field), wanted)),
  );
  const hint = near === undefined ? '' : `; did you mean ${near}?`;
  return warning(
    path,
    'UnknownField',
    `is an unknown field: kubectl rejects it, and other clients drop it${hint}`,
  );
}

/** Whether two strings differ by at most one insertion, deletion, substitution or adjacent swap. */
function isOneEditApart(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false;
  let at = 0;
  while (at < a.length && a[at] === b[at]) at += 1;
  const rest = (text: string, skip: number): string => text.slice(at + skip);
  return (
    rest(a, 1) === rest(b, 1) ||
    rest(a, 1) === rest(b, 0) ||
    rest(a, 0) === rest(b, 1) ||
    (a[at] === b[at + 1] && a[at + 1] === b[at] && rest(a, 2) === rest(b, 2))
  );
}
