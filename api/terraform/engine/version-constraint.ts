/** Version constraints as the engines write them, such as `>= 1.5, != 1.6.1` and `~> 1.11.0`. */
import { compareVersions } from '../../core/version.js';

export type VersionTest = (version: string) => boolean;

const TERM = /^(=|!=|>=|<=|>|<|~>)?\s*v?(\d+(?:\.\d+){0,2})(-[0-9A-Za-z.-]+)?$/;

const ORDERS: Record<string, (order: number) => boolean> = {
  '=': (order) => order === 0,
  '!=': (order) => order !== 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
};

/** Returns undefined if the text is not a constraint. */
export function parseVersionConstraint(text: string): VersionTest | undefined {
  const terms = text.split(',').map((term) => parseTerm(term.trim()));
  if (!terms.every((term) => term !== undefined)) return undefined;
  return (version) => terms.every((term) => term(version));
}

function parseTerm(term: string): VersionTest | undefined {
  const [, operator = '=', numbers, prerelease = ''] = TERM.exec(term) ?? [];
  if (numbers === undefined) return undefined;
  const compare = (version: string): number => compareVersions(version, numbers + prerelease);
  const isOrdered = ORDERS[operator];
  if (isOrdered !== undefined) return (version) => isOrdered(compare(version));
  // With ~>, only the last number that is written may grow.
  const fixed = numbers.split('.').slice(0, -1).map(Number);
  return (version) =>
    compare(version) >= 0 && fixed.every((number, index) => number === Number(version.split('.')[index]));
}
