/** Tokens on VRGs and PlacementDecisions: which write of which plan an object shows (P3.2). */

/** A write: a higher one is never overwritten by a lower one. */
export interface TokenParts {
  /** One higher for each workflow that takes over without knowing what was before. */
  fence: number;
  plan: number;
  /** Counts the writes of the plan. */
  write: number;
}

/** Largest number that counts in a token, or in a recorded plan: more was not written by Drover. */
export const MAX_NUMBER = 2 ** 31;

/** The text of a token. */
export const formatToken = ({ fence, plan, write }: TokenParts): string => `${fence}.${plan}.${write}`;

/** Reads a token; undefined where the text is none. */
export function parseToken(text: string | undefined): TokenParts | undefined {
  const match = /^(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})$/.exec(text ?? '');
  if (match === null) return undefined;
  const [fence, plan, write] = match.slice(1).map(Number) as [number, number, number];
  return Math.max(fence, plan, write) > MAX_NUMBER ? undefined : { fence, plan, write };
}

/**
 * Compares two tokens as numbers. What is no token is lower than every token.
 *
 * @returns below zero where `a` is the lower one
 */
export function compareTokens(a: string | undefined, b: string | undefined): number {
  const [x, y] = [parseToken(a), parseToken(b)];
  if (x === undefined || y === undefined) return Number(x !== undefined) - Number(y !== undefined);
  return x.fence - y.fence || x.plan - y.plan || x.write - y.write;
}
