/** Sessions, which live in an encrypted cookie (O10.2). */
import { randomUUID } from 'node:crypto';
import { isObject, parseJson } from '../../../../api/core/json.js';
import { HttpError, type Exchange } from '../http.js';
import type { Cipher } from './cipher.js';
import { defineCookie } from './cookie.js';

/** What the console sends to the API server for a user. A `link` stands for the server's kubeconfig. */
export type Credential = { method: 'link' } | { method: 'oidc' | 'token'; token: string };

/** Times are Unix milliseconds. */
export interface Session {
  id: string;
  user: string;
  credential: Credential;
  expires: number;
  lastUsed: number;
}

export interface Sessions {
  /** @throws HttpError if the token has expired or does not fit in a cookie */
  prepare(credential: Credential, user: string): Session;
  store(exchange: Exchange, session: Session): void;
  /** Returns the request's session, and extends it. @throws HttpError with status 401 */
  require(exchange: Exchange): Session;
  /** Clears the cookie. This replica rejects a copy of it from now on. */
  end(exchange: Exchange): void;
  /** Calls the listener when the session expires or ends. Returns a function that removes the listener. */
  onEnd(session: Session, listener: () => void): () => void;
}

const HOUR_MS = 3_600_000;
const LIFETIME_MS = 8 * HOUR_MS;
const IDLE_MS = HOUR_MS;
const EXTEND_AFTER_MS = 60_000;

const endOf = ({ expires, lastUsed }: Session): number => Math.min(expires, lastUsed + IDLE_MS);

export function createSessions({
  url,
  cipher,
  now,
}: {
  url: URL;
  cipher: Cipher;
  now: () => number;
}): Sessions {
  const cookie = defineCookie(url, 'session', 'Strict');
  const signedOut = new Map<string, number>();
  const listeners = new Map<() => void, string>();
  const store: Sessions['store'] = ({ response }, session) =>
    cookie.write(response, cipher.seal('session', session), (session.expires - now()) / 1000);
  return {
    store,
    prepare(credential, user) {
      const expires = Math.min(now() + LIFETIME_MS, readExpiry(credential));
      if (expires <= now())
        throw new HttpError(401, 'TokenExpired', 'The token has expired. Create a new one.');
      const session = { id: randomUUID(), user, credential, expires, lastUsed: now() };
      if (cookie.fits(cipher.seal('session', session))) return session;
      const advice = 'Use a token with fewer claims or groups, or run "drover console" with your kubeconfig.';
      throw new HttpError(400, 'TokenTooLarge', `The token does not fit in a cookie of 4 KiB. ${advice}`);
    },
    require(exchange) {
      const text = cookie.read(exchange.request);
      if (text === undefined) throw new HttpError(401, 'NotSignedIn', 'Sign in to continue.');
      const session = cipher.open<Session>('session', text);
      if (session === undefined)
        throw new HttpError(401, 'InvalidSession', 'The session cookie is not valid. Sign in again.');
      if (now() >= endOf(session) || signedOut.has(session.id))
        throw new HttpError(401, 'SessionEnded', 'The session has ended. Sign in again.');
      if (now() - session.lastUsed < EXTEND_AFTER_MS) return session;
      const extended = { ...session, lastUsed: now() };
      store(exchange, extended);
      return extended;
    },
    end({ request, response }) {
      cookie.clear(response);
      const session = cipher.open<Session>('session', cookie.read(request) ?? '');
      if (session === undefined) return;
      for (const [id, expires] of signedOut) if (expires <= now()) signedOut.delete(id);
      signedOut.set(session.id, session.expires);
      for (const [listener, id] of listeners) if (id === session.id) listener();
    },
    onEnd(session, listener) {
      const timer = setTimeout(listener, endOf(session) - now());
      listeners.set(listener, session.id);
      return () => {
        clearTimeout(timer);
        listeners.delete(listener);
      };
    },
  };
}

/** The claim is not verified here. It can only shorten a session, and the API server verifies every request. */
function readExpiry(credential: Credential): number {
  if (credential.method === 'link') return Infinity;
  const [, payload = ''] = credential.token.split('.');
  const claims = parseJson(Buffer.from(payload, 'base64url').toString());
  return isObject(claims) && typeof claims.exp === 'number' ? claims.exp * 1000 : Infinity;
}
