/** Parses an unknown value into a typed one, or into problems that name the field, its value and what is allowed. */
import type { z } from 'zod';
import { isObject } from '../json.js';
import type { Problem } from '../problem.js';
import { asWarning, reasonOfWarning, type WarningCode } from '../warning.js';

const MAX_DEPTH = 64;
const MAX_NODES = 200_000;
const MAX_PROBLEMS = 50;

export const error = (path: string, reason: string, message: string): Problem => ({
  severity: 'error',
  path,
  reason,
  message,
});

export const warning = (path: string, code: WarningCode, message: string): Problem => ({
  severity: 'warning',
  path,
  reason: reasonOfWarning(code),
  message: asWarning(code, message),
});

/** Appends a key or an index to a field path. */
export function childPath(path: string, key: PropertyKey): string {
  if (typeof key === 'number') return `${path}[${key}]`;
  const name = String(key);
  if (!/^[\w-]+$/.test(name)) return `${path}[${JSON.stringify(name)}]`;
  return path === '' ? name : `${path}.${name}`;
}

/** Formats a value for a message, as truncated JSON or a short description. */
export function formatFieldValue(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (isObject(value)) return 'an object';
  const text = JSON.stringify(value) ?? typeof value;
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

/**
 * Rejects a value with more than 64 levels or 200,000 values (reason `TooComplex`) before other checks traverse it. It
 * is iterative because its purpose is to prevent stack overflows.
 */
export function checkComplexity(value: unknown, path: string): Problem[] {
  let nodes = 0;
  let level: unknown[] = [value];
  for (let depth = 0; level.length > 0; depth += 1) {
    nodes += level.length;
    if (depth > MAX_DEPTH)
      return [error(path, 'TooComplex', `is nested more than ${MAX_DEPTH} levels deep; flatten it`)];
    if (nodes > MAX_NODES) return [error(path, 'TooComplex', `has more than ${MAX_NODES} values; split it`)];
    level = level.flatMap((item): unknown[] => {
      if (Array.isArray(item)) return item as unknown[];
      return isObject(item) ? Object.values(item) : [];
    });
  }
  return [];
}

/** A validated value, or its problems. */
export type Parsed<T> = { ok: true; value: T } | { ok: false; problems: Problem[] };

/** Validates a value against its schema. Problems have reason `InvalidField`. */
export function readField<T>(schema: z.ZodType<T>, value: unknown, path: string): Parsed<T> {
  const bounds = checkComplexity(value, path);
  if (bounds.length > 0) return { ok: false, problems: bounds };
  const result = schema.safeParse(value, { reportInput: true });
  if (result.success) return { ok: true, value: result.data };
  const problems = result.error.issues.slice(0, MAX_PROBLEMS).map((issue) => {
    const where = issue.path.reduce<string>(childPath, path);
    return error(where, 'InvalidField', describeIssue(issue, where));
  });
  return { ok: false, problems };
}

/** Validates the spec of an untyped object. */
export function readSpec<T>(schema: z.ZodType<T>, object: unknown, kind: string): Parsed<T> {
  if (!isObject(object)) {
    return {
      ok: false,
      problems: [
        error('', 'InvalidField', `is ${formatFieldValue(object)}; must be an object of kind ${kind}`),
      ],
    };
  }
  return readField(schema, object.spec, 'spec');
}

function describeIssue(issue: z.core.$ZodIssue, path: string): string {
  const found = formatFieldValue(issue.input);
  switch (issue.code) {
    case 'invalid_type':
      return issue.input === undefined
        ? `is missing; must be ${describeType(issue.expected)}`
        : `is ${found}; must be ${describeType(issue.expected)}`;
    case 'invalid_value':
      return `is ${found}; must be one of ${issue.values.map(String).join(', ')}`;
    case 'invalid_format':
      return issue.format === 'regex'
        ? `is ${found}; ${customMessageOf(issue) ?? `must match ${issue.pattern}`}`
        : `is ${found}; must be a ${issue.format}`;
    case 'too_small':
      return sizeMessage(issue, issue.origin, 'at least', issue.minimum);
    case 'too_big':
      return sizeMessage(issue, issue.origin, 'at most', issue.maximum);
    case 'invalid_union':
      return `is ${found}; ${customMessageOf(issue) ?? 'does not match any allowed form'}`;
    case 'not_multiple_of':
    case 'unrecognized_keys':
    case 'invalid_key':
    case 'invalid_element':
    case 'custom':
      return `${path === '' ? 'the object' : 'the value'} is not valid: ${issue.message}`;
  }
}

/** Returns the schema's custom message, if it has one. Zod's default messages all start with "Invalid ". */
const customMessageOf = ({ message }: z.core.$ZodIssue): string | undefined =>
  message.startsWith('Invalid ') ? undefined : message;

function sizeMessage(issue: z.core.$ZodIssue, origin: string, bound: string, limit: number | bigint): string {
  const { input } = issue;
  if (origin === 'array' && Array.isArray(input)) {
    return input.length === 0
      ? `is empty; needs ${bound} ${limit}`
      : `has ${input.length} entries; must have ${bound} ${limit}`;
  }
  if (origin === 'string' && typeof input === 'string') {
    return input === '' ? 'must not be empty' : `has ${input.length} characters; must have ${bound} ${limit}`;
  }
  return `is ${formatFieldValue(input)}; must be ${bound} ${limit}`;
}

const TYPE_NAMES: Record<string, string> = {
  string: 'a string',
  int: 'an integer',
  number: 'a number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'a map of strings',
};

const describeType = (type: string): string => TYPE_NAMES[type] ?? type;

/** @param fields two alternatives, by name */
export function checkExactlyOne(fields: Record<string, unknown>, path: string): Problem[] {
  const count = Object.values(fields).filter((value) => value !== undefined).length;
  const message = `has ${count === 0 ? 'neither' : 'both'} of ${Object.keys(fields).join(' and ')}; set exactly one`;
  return count === 1 ? [] : [error(path, 'InvalidField', message)];
}
