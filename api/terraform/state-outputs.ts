/** Decides which outputs of a state may be shown (T5.5, T30.7). */
import { isObject } from '../core/json.js';
import { createSecretRedactor } from '../core/redact.js';
import { readJsonValues } from './json-values.js';
import type { Variable } from './operation-terms.js';
import type { StateOutput } from './review.js';
import { collectSecretValues } from './variables.js';

const PATHS = { value: ['outputs', '{}', 'value'], sensitive: ['outputs', '{}', 'sensitive'] } as const;

/** Reads all outputs of a state, including the values of sensitive ones. */
export async function readRawOutputs(
  state: AsyncIterable<Uint8Array>,
): Promise<{ name: string; json: string; isSensitive: boolean }[]> {
  const values = new Map<string, string>();
  // If the key appears twice, the output is sensitive when either value marks it so.
  const sensitive = new Set<string>();
  await readJsonValues(state, PATHS, ({ name, at, json }) => {
    if (name === 'value') values.set(String(at[0]), json);
    else if (json !== 'false') sensitive.add(String(at[0]));
  });
  return [...values].map(([name, json]) => ({ name, json, isSensitive: sensitive.has(name) }));
}

/**
 * Reads the outputs of a state. An output that contains the value of a secret variable is withheld, even if the
 * configuration does not mark it as sensitive.
 */
export async function readStateOutputs(
  state: AsyncIterable<Uint8Array>,
  variables: readonly Variable[],
): Promise<StateOutput[]> {
  const secrets = createSecretRedactor();
  for (const text of collectSecretValues(variables)) secrets.add(text);
  return (await readRawOutputs(state)).map(({ name, json, isSensitive }): StateOutput => {
    if (isSensitive) return { name, withheld: 'Sensitive' };
    const hasSecret = [json, ...listKeysAndStrings(JSON.parse(json))].some(
      (text) => secrets.redact(text) !== text,
    );
    return hasSecret ? { name, withheld: 'ContainsSecret' } : { name, json };
  });
}

/** Lists the strings in a value, and the keys of its objects. */
export function listKeysAndStrings(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(listKeysAndStrings);
  if (isObject(value))
    return Object.entries(value).flatMap(([key, each]) => [key, ...listKeysAndStrings(each)]);
  return typeof value === 'string' ? [value] : [];
}
