import type { Parameter } from '../../../api/plan/types.js';
import { usageError } from '../core/cli-error.js';

/**
 * Parses `-p name=value` flags. The value is the string after the first `=`, and may be empty.
 *
 * @throws CliError if a parameter has no `=`, has no name, or is repeated
 */
export function parseParams(given: readonly string[]): Parameter[] {
  const seen = new Set<string>();
  return given.map((text) => {
    const at = text.indexOf('=');
    if (at < 1) {
      throw usageError(
        `parameter "${text}" is not in the form name=value`,
        'write it as -p name=value, for example -p site=b',
      );
    }
    const name = text.slice(0, at);
    if (seen.has(name))
      throw usageError(`parameter "${name}" is specified twice`, 'use one -p for each parameter');
    seen.add(name);
    return { name, value: text.slice(at + 1) };
  });
}
