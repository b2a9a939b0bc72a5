export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/** Whether a value is an object other than null or an array. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads only own properties, because a key may have the name of an Object.prototype member. */
export function getOwn(object: unknown, key: PropertyKey): unknown {
  if (typeof object !== 'object' || object === null || !Object.hasOwn(object, key)) return undefined;
  return (object as Record<PropertyKey, unknown>)[key];
}

/** Parses untrusted JSON. Returns undefined if it is invalid. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isObject(value)) return value;
  // Use a null prototype so that a key named __proto__ is ordinary data.
  const copy = Object.create(null) as Record<string, unknown>;
  for (const key of Object.keys(value).sort()) copy[key] = sortKeys(value[key]);
  return copy;
}

/** Serializes JSON with sorted keys and no whitespace, so that equal content gives equal text. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(sortKeys(value));
}

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

export const readPath = (object: unknown, ...path: readonly string[]): unknown => path.reduce(getOwn, object);
