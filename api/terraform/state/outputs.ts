/** Decides which outputs of a state may be shown (T5.5, T30.7). */
import { isObject } from '../../core/json.js';
import { createSecretRedactor } from '../../core/redact.js';
import { listScalarTexts, parseJsonExactly, readJsonValues } from '../json/values.js';
import type { Variable } from '../operation/terms.js';
import type { StateOutput } from '../review.js';
import { collectSecretValues, listOutputSecrets } from '../sensitive-values.js';

const PATHS = { value: ['outputs', '{}', 'value'], sensitive: ['outputs', '{}', 'sensitive'] } as const;

interface RawOutput {
  name: string;
  json: string;
  isSensitive: boolean;
}

/** Reads all outputs of a state, including the values of sensitive ones. */
async function readRawOutputs(state: AsyncIterable<Uint8Array>): Promise<RawOutput[]> {
  const values = new Map<string, string>();
  // If the key appears twice, the output is sensitive when either value marks it so.
  const sensitive = new Set<string>();
  await readJsonValues(state, PATHS, ({ name, at, json }) => {
    if (name === 'value') values.set(String(at[0]), json);
    else if (json !== 'false') sensitive.add(String(at[0]));
  });
  return [...values].map(([name, json]) => ({ name, json, isSensitive: sensitive.has(name) }));
}

/** The strings and numbers in the outputs of a state. */
export type OutputTexts = Record<'sensitive' | 'plain', string[]>;

export const readOutputTexts = async (state: AsyncIterable<Uint8Array>): Promise<string[]> =>
  (await readRawOutputs(state)).flatMap(({ json }) => listKeysAndStrings(JSON.parse(json)));

export const readOutputSecrets = async (state: AsyncIterable<Uint8Array>): Promise<string[]> =>
  listSecrets(await readRawOutputs(state));

/**
 * Sorts the texts for a workspace that reads these outputs, which must hide what their owner hides.
 *
 * @param secrets of the owner's runs
 */
export async function readSharedTexts(
  state: AsyncIterable<Uint8Array>,
  secrets: readonly string[],
): Promise<OutputTexts> {
  const outputs = await readRawOutputs(state);
  const withSecrets = outputs.filter(containsAnyOf(secrets));
  const plain = outputs
    .filter((output) => !output.isSensitive && !withSecrets.includes(output))
    .flatMap(({ json }) => listScalarTexts(parseJsonExactly(json)));
  // The redactor also matches a secret that is cut short, but the reader must not learn the rest.
  const withoutEllipses = (text: string): string => text.replaceAll('…', '_');
  const whole = withSecrets.map((output) => ({ ...output, json: withoutEllipses(output.json) }));
  const sensitive = [
    ...listSecrets(outputs, new Set(plain)),
    ...secrets.filter((secret) => whole.some(containsAnyOf([withoutEllipses(secret)]))),
  ];
  return { sensitive, plain };
}

function containsAnyOf(secrets: readonly string[]): (output: RawOutput) => boolean {
  const { add, redact } = createSecretRedactor();
  for (const text of secrets) add(text);
  return ({ json }) => [json, ...listKeysAndStrings(JSON.parse(json))].some((text) => redact(text) !== text);
}

const listSecrets = (outputs: readonly RawOutput[], shown?: ReadonlySet<string>): string[] =>
  outputs.flatMap(({ json, isSensitive }) =>
    isSensitive ? listOutputSecrets(parseJsonExactly(json), shown) : [],
  );

/**
 * Reads the outputs of a state. An output that contains one of the run's secrets is withheld, even if the
 * configuration does not mark it as sensitive.
 */
export async function readStateOutputs(
  state: AsyncIterable<Uint8Array>,
  variables: readonly Variable[],
): Promise<StateOutput[]> {
  const hasSecret = containsAnyOf(collectSecretValues(variables));
  return (await readRawOutputs(state)).map((output): StateOutput => {
    const { name, json, isSensitive } = output;
    if (isSensitive) return { name, withheld: 'Sensitive' };
    return hasSecret(output) ? { name, withheld: 'ContainsSecret' } : { name, json };
  });
}

/** Lists the strings in a value, and the keys of its objects. */
export function listKeysAndStrings(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(listKeysAndStrings);
  if (isObject(value))
    return Object.entries(value).flatMap(([key, each]) => [key, ...listKeysAndStrings(each)]);
  return typeof value === 'string' ? [value] : [];
}
