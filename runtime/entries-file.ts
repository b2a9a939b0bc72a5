import { readFile } from 'node:fs/promises';
import { errorMessage } from '../api/core/errors.js';

/**
 * Reads a file that contains a JSON object with string values.
 *
 * @throws Error that names the file and never includes its content
 */
export async function readEntriesFile(path: string): Promise<Record<string, string>> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw new Error(`cannot read "${path}": ${errorMessage(error)}`, {
      cause: error,
    });
  });
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    // Drop the JSON.parse error, because its message quotes the content.
    throw new Error(`"${path}" is not JSON`);
  }
  if (!isStringRecord(value)) throw new Error(`"${path}" is not an object whose values are strings`);
  return value;
}

const isStringRecord = (value: unknown): value is Record<string, string> =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  Object.values(value).every((entry) => typeof entry === 'string');
