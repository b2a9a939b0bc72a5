/**
 * Matches paths against the patterns of `.terraformignore` and of path filters. A repository supplies these patterns,
 * so they are not translated to regular expressions, whose backtracking one line could make exponential.
 */

/** A wildcard for any number of items, or a test of one item. */
type Token<T> = 'any' | ((item: T) => boolean);

/** Returns to the latest wildcard after a mismatch, which takes at most tokens × items steps. */
function matchesTokens<T>(tokens: readonly Token<T>[], items: readonly T[]): boolean {
  let [at, item] = [0, 0];
  let wildcard: { at: number; item: number } | undefined;
  while (item < items.length) {
    const token = tokens[at];
    if (token === 'any') wildcard = { at: (at += 1), item };
    else if (token?.(items[item]!) === true) [at, item] = [at + 1, item + 1];
    else if (wildcard === undefined) return false;
    else [at, item] = [wildcard.at, (wildcard.item += 1)];
  }
  return tokens.slice(at).every((token) => token === 'any');
}

/** An escaped character, a character class or any other character. */
const PART = /\\.|\[[!^]?[^\]]+\]|./gsu;

function compileCharacter(part: string): Token<string> {
  if (part === '*') return 'any';
  if (part === '?') return () => true;
  const [, negation, members] = /^\[([!^]?)(.+)\]$/su.exec(part) ?? [];
  if (members === undefined) {
    const literal = part.replace(/^\\(?=.)/su, '');
    return (character) => character === literal;
  }
  const ranges = [...members.matchAll(/(.)(?:-(.))?/gsu)];
  return (character) =>
    ranges.some(([, low = '', high = low]) => low <= character && character <= high) === (negation === '');
}

function compileSegment(segment: string): Token<string> {
  if (segment === '**') return 'any';
  if (!/[*?[\\]/.test(segment)) return (name) => name === segment;
  const tokens = (segment.match(PART) ?? []).map(compileCharacter);
  return (name) => matchesTokens(tokens, Array.from(name));
}

/**
 * Compiles patterns that are relative to the root. A pattern matches a path and everything below it, and a leading `!`
 * negates it. The last matching pattern decides.
 */
export function compileGlobs(patterns: readonly string[]): (path: string) => boolean {
  const rules = patterns.toReversed().map((pattern) => {
    const isNegated = pattern.startsWith('!');
    const segments = pattern.slice(isNegated ? 1 : 0).split('/');
    const named = segments.filter((segment) => segment !== '' && segment !== '.');
    return { isNegated, tokens: [...named, '**'].map(compileSegment) };
  });
  return (path) => {
    const names = path.split('/');
    return rules.find(({ tokens }) => matchesTokens(tokens, names))?.isNegated === false;
  };
}
