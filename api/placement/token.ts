/**
 * Fencing tokens on VRGs and PlacementDecisions. A token identifies the plan and the write that an object reflects
 * (P3.2).
 */

/** Identifies a write. A higher token is never overwritten by a lower one. */
export interface FencingTokenParts {
  /** Incremented by each workflow that takes over without knowing the previous state. */
  fence: number;
  plan: number;
  /** Sequence number of the write within the plan. */
  write: number;
}

/** The largest valid number in a token or a recorded plan. A larger one was not written by Drover. */
export const MAX_TOKEN_NUMBER = 2 ** 31;

export const formatFencingToken = ({ fence, plan, write }: FencingTokenParts): string =>
  `${fence}.${plan}.${write}`;

/** Returns undefined if the text is not a valid token. */
export function parseFencingToken(text: string | undefined): FencingTokenParts | undefined {
  const match = /^(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})$/.exec(text ?? '');
  if (match === null) return undefined;
  const [fence, plan, write] = match.slice(1).map(Number) as [number, number, number];
  return Math.max(fence, plan, write) > MAX_TOKEN_NUMBER ? undefined : { fence, plan, write };
}

/**
 * Compares two tokens numerically. An invalid or missing token is lower than every valid one.
 *
 * @returns a negative number if `a` is lower
 */
export function compareFencingTokens(a: string | undefined, b: string | undefined): number {
  const [x, y] = [parseFencingToken(a), parseFencingToken(b)];
  if (x === undefined || y === undefined) return Number(x !== undefined) - Number(y !== undefined);
  return x.fence - y.fence || x.plan - y.plan || x.write - y.write;
}
