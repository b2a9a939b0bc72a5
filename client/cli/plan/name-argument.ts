import { usageError } from '../core/cli-error.js';
import { parsePlanKind, getSingularKindName } from './resources.js';
import type { PlanKind } from './resources.js';

/**
 * Parses a `NAME` or `KIND/NAME` argument.
 *
 * @throws CliError if the kind is not one of the expected kinds
 */
export function parseNameArgument(
  text: string,
  kinds: readonly PlanKind[],
): { kind?: PlanKind; name: string } {
  const slash = text.indexOf('/');
  if (slash === -1) return { name: text };
  const kind = parsePlanKind(text.slice(0, slash));
  if (kind === undefined || !kinds.includes(kind)) {
    const words = kinds.map(getSingularKindName);
    throw usageError(
      `"${text}" does not name ${words.map((word) => `a ${word}`.replace('a e', 'an e')).join(' or ')}`,
      `specify a name, or ${words.map((word) => `${word}/NAME`).join(' or ')}; use -n for the namespace`,
    );
  }
  return { kind, name: text.slice(slash + 1) };
}

export const parseExecutionArgument = (text: string): string =>
  parseNameArgument(text, ['DRPlanExecution']).name;
