/** Reads blocks of a configuration file in JSON syntax. Syntax errors are left for the engine to reject. */
import { isObject, parseJson } from '../../core/json.js';

/** Returns the bodies of the top-level blocks of a type. At every level, the syntax allows an object or a list of them. */
export function findJsonBlocks(text: string, type: string): Record<string, unknown>[] {
  const objectsOf = (value: unknown): Record<string, unknown>[] => [value].flat().filter(isObject);
  return objectsOf(parseJson(text.replace(/^\uFEFF/, ''))).flatMap((root) => objectsOf(root[type]));
}
