/** Reads selected values of a streamed JSON document one at a time, so that the document is never held in memory. */
import { isObject } from '../../core/json.js';
import { createJsonPathReader, type JsonPathPattern } from './paths.js';

/**
 * Reports the JSON text of each value at the given paths. No path may lie inside another.
 *
 * @param onValue `at` holds the index or key that matched each wildcard of the path
 * @throws Error if the document is not valid JSON
 */
export async function readJsonValues<Name extends string>(
  source: AsyncIterable<Uint8Array>,
  paths: Readonly<Record<Name, JsonPathPattern>>,
  onValue: (found: { name: Name; at: readonly (number | string)[]; json: string }) => void,
): Promise<void> {
  let chunk: Uint8Array = new Uint8Array();
  let offset = 0;
  /** The value that is being read, and its bytes from earlier chunks. */
  let open: { start: number; parts: Uint8Array[] } | undefined;
  const reader = createJsonPathReader(
    paths,
    ({ name, at, start, end }) => {
      const last = chunk.subarray(Math.max(0, start - offset), end - offset);
      const json = Buffer.concat([...(open?.parts ?? []), last]).toString('utf8');
      open = undefined;
      onValue({ name, at, json });
    },
    (start) => {
      open = { start, parts: [] };
    },
  );
  for await (chunk of source) {
    if (!reader.push(chunk)) break;
    open?.parts.push(Buffer.from(chunk.subarray(Math.max(0, open.start - offset))));
    offset += chunk.length;
  }
  const problem = reader.end();
  if (problem !== undefined) throw new Error(`invalid JSON: ${problem}`);
}

/** Matches a string in JSON text. */
export const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const STRING_OR_NUMBER = new RegExp(`${JSON_STRING.source}|-?\\d[\\d.eE+-]*`, 'g');

/** Parses valid JSON. A number that JavaScript would alter becomes a string of its digits (T8.5). */
export const parseJsonExactly = (json: string): unknown =>
  JSON.parse(
    json.replace(STRING_OR_NUMBER, (token) =>
      token.startsWith('"') || String(Number(token)) === token ? token : `"${token}"`,
    ),
  );

/** Lists the strings and numbers in a value, without the keys of its objects. */
export function listScalarTexts(value: unknown): string[] {
  if (typeof value === 'string' || typeof value === 'number') return [String(value)];
  return Array.isArray(value) || isObject(value) ? Object.values(value).flatMap(listScalarTexts) : [];
}
