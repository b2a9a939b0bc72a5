/** Reads when a token expires. No claim is verified here: it only shortens a session, and the API server verifies every request. */
import { isObject, parseJson } from '../../../../api/core/json.js';

/** In Unix milliseconds. Undefined if the token is no JWT or lacks the claim. */
function readTime(token: string, claim: 'exp' | 'iat'): number | undefined {
  const [, payload = ''] = token.split('.');
  const claims = parseJson(Buffer.from(payload, 'base64url').toString());
  const seconds = isObject(claims) ? claims[claim] : undefined;
  return typeof seconds === 'number' ? seconds * 1000 : undefined;
}

export const readExpiry = (token: string): number => readTime(token, 'exp') ?? Infinity;

/** In milliseconds. Unlike the expiry, it holds for a new token even if the console's clock is behind the issuer's. */
export const readLifetime = (token: string): number =>
  readExpiry(token) - (readTime(token, 'iat') ?? -Infinity);
