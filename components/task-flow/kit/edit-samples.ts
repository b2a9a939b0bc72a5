/** Makes up edits of one field, for `checkEdits`. Pure. */
import { isObject } from '../../../api/core/json.js';
import type { FieldSchema } from '../../../api/task-flow/fields.js';

const TEXT = 'edited';

/** Other values for a field, which need not be valid. */
export function listOtherValues(schema: FieldSchema, current: unknown): unknown[] {
  if (schema.enum !== undefined) return schema.enum.filter((value) => value !== current);
  if (schema.type === 'boolean') return [current !== true];
  if (schema.type === 'object') return [{ ...(isObject(current) && current), [TEXT]: TEXT }];
  if (schema.type === 'array')
    return listOtherValues(schema.items ?? {}, undefined).map((item) => [current ?? [], [item]].flat());
  if (typeof current === 'number') return [current + 1, current - 1];
  if (typeof current !== 'string') return ['true', TEXT, '1', 2, 2048];
  return [current.replace(/\d+/, (digits) => String(Number(digits) + 1)), `${current}x`].filter(
    (value) => value !== current,
  );
}

/** A value with only the fields that the schema requires. */
function buildSmallestValue(schema: FieldSchema): unknown {
  const { properties, required = [], type = 'number' } = schema;
  if (properties !== undefined)
    return Object.fromEntries(required.map((name) => [name, buildSmallestValue(properties[name] ?? {})]));
  return schema.enum?.[0] ?? { string: TEXT, boolean: true, array: [], object: {} }[type] ?? 1;
}

/** `spec.pools[].zone` becomes `pools`, `[]` and `zone`. */
export const stepsOf = (path: string): string[] => path.replaceAll('[]', '.[]').split('.').slice(1);

/** Returns a copy with one field changed, in the first item of each list. Missing parents are created. */
export function withField(
  schema: FieldSchema,
  value: unknown,
  [step, ...rest]: readonly string[],
  changed: unknown,
): unknown {
  if (step === undefined) return changed;
  const parent = value ?? buildSmallestValue(schema);
  if (Array.isArray(parent))
    return [withField(schema.items ?? {}, parent[0], rest, changed), ...(parent as unknown[]).slice(1)];
  const fields = isObject(parent) ? parent : {};
  return { ...fields, [step]: withField(schema.properties?.[step] ?? {}, fields[step], rest, changed) };
}

export const readField = (value: unknown, steps: readonly string[]): unknown =>
  steps.reduce(
    (parent, step): unknown =>
      Array.isArray(parent) ? parent[0] : isObject(parent) ? parent[step] : undefined,
    value,
  );
