/** Defends against other sites in the user's browser (O10.11). */
import type { IncomingMessage } from 'node:http';
import { USER_HEADER, WRITE_HEADER } from '../protocol.js';
import { HttpError } from './http.js';

/** Every response has these headers. Assets and reports replace some. */
export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'content-security-policy':
    "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-store',
};

/** Rejects a name that an attacker has pointed at this server by DNS rebinding. */
export function requireOwnHost({ headers }: IncomingMessage, url: URL): void {
  if (headers.host?.toLowerCase() === url.host) return;
  const message = `This console serves only ${url.origin}. Open that address, or correct the console's --url.`;
  throw new HttpError(421, 'WrongHost', message);
}

export function requireOwnPage({ headers }: IncomingMessage, url: URL): void {
  const isJson = /^application\/json\s*(;|$)/i.test(headers['content-type'] ?? '');
  if (headers.origin === url.origin && isJson && headers[WRITE_HEADER] !== undefined) return;
  const message = `The request did not come from the console's own page. Open ${url.origin} and try again.`;
  throw new HttpError(403, 'WrongOrigin', message);
}

/** Tabs share their cookies, so one that shows an earlier user would write as the new one. */
export function requireShownUser({ headers }: IncomingMessage, user: string): void {
  const { [USER_HEADER]: shown } = headers;
  if (shown === undefined || shown === encodeURIComponent(user)) return;
  throw new HttpError(409, 'OtherUser', `This browser is now signed in as ${user}, so nothing was sent.`);
}
