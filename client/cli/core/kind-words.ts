/** How kinds and objects are spelled on the command line (O12.1). */
import { matchesKindName, type KindName } from '../../../api/core/kind-descriptor.js';
import { usageError } from './cli-error.js';

/** Spellings that no CRD declares, by kind. */
const ALIASES: Readonly<Record<string, string>> = { DRPlanExecution: 'exec' };

/** Turns a noun such as `run task` into one shell word. */
export const toKindArgument = (noun: string): string => noun.replaceAll(' ', '-');

/** Whether a word is the noun, the kind, the resource or the short name of a kind, with or without its API group. */
export function namesKind(kind: KindName, word: string): boolean {
  const lower = word.toLowerCase();
  const bare = lower.endsWith(`.${kind.group}`) ? lower.slice(0, -kind.group.length - 1) : lower;
  return (
    matchesKindName(kind, bare) ||
    [toKindArgument(kind.word), toKindArgument(kind.words), ALIASES[kind.kind]].includes(bare)
  );
}

/** The output of `-o name`, which both kubectl and Drover accept as an argument. */
export const formatObjectName = ({ kind, group }: KindName, name: string): string =>
  `${kind.toLowerCase()}.${group}/${name}`;

export const typeOfKind = ({ group, version, kind }: KindName): { apiVersion: string; kind: string } => ({
  apiVersion: `${group}/${version}`,
  kind,
});

/**
 * Parses the `NAME` or `KIND/NAME` argument of a command that acts on the given kinds.
 *
 * @throws CliError if it names another kind
 */
export function parseObjectArgument<K extends KindName>(
  text: string,
  kinds: readonly K[],
): { kind?: K; name: string } {
  const slash = text.indexOf('/');
  if (slash === -1) return { name: text };
  const kind = kinds.find((each) => namesKind(each, text.slice(0, slash)));
  const name = text.slice(slash + 1);
  if (kind !== undefined && name !== '') return { kind, name };
  throw usageError(
    `"${text}" does not name ${kinds.map(({ word }) => `${/^[aeiou]/.test(word) ? 'an' : 'a'} ${word}`).join(' or ')}`,
    `specify a name, or ${kinds.map(({ word }) => `${toKindArgument(word)}/NAME`).join(' or ')}; use -n for the namespace`,
  );
}
