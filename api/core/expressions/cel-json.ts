/** Parses JSON for CEL expressions. */
import { toCel } from './cel.js';

export const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
const LONG_INTEGER = /^-?\d{16,}$/;
/** A noncharacter, which marks the integers that were quoted to get them through `JSON.parse`. */
const MARK = '\ufdd0';

/**
 * Integers keep all their digits, because IDs and log positions often exceed what `JSON.parse` can represent.
 *
 * @returns undefined if the text is not JSON
 */
export function parseJsonForCel(text: string): unknown {
  try {
    const parsed = JSON.parse(text) as unknown;
    return toCel(/\d{16}/.test(text) ? parseWithLongIntegers(text) : parsed);
  } catch {
    return undefined;
  }
}

function parseWithLongIntegers(text: string): unknown {
  const quoted = text.replace(STRING_OR_NUMBER, (token) =>
    LONG_INTEGER.test(token) ? `"${MARK}${token}"` : token,
  );
  return JSON.parse(quoted, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) && LONG_INTEGER.test(value.slice(1))
      ? BigInt(value.slice(1))
      : value,
  );
}
