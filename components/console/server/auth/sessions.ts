/** Sessions, which live in encrypted cookies (O10.2). */
import { randomUUID } from 'node:crypto';
import { clampTimerDelay } from '../../../../runtime/poll.js';
import { REFRESH_HEADER, REFRESH_NEEDED } from '../../token-refresh.js';
import { HttpError, type Exchange } from '../http.js';
import type { Cipher } from './cipher.js';
import { defineCookie } from './cookie.js';
import { defineSplitCookie, MAX_SPLIT_LENGTH } from './split-cookie.js';
import { readExpiry } from './token-times.js';

/** What the console sends to the API server for a user. A `link` stands for the server's kubeconfig. */
export type Credential = { method: 'link' } | { method: 'oidc' | 'token'; token: string };

/** What an issuer returns besides the token. */
export interface Grant {
  /** Infinity if it is unknown. */
  lifetimeMs: number;
  refreshToken: string | undefined;
}

/** Times are Unix milliseconds. */
export interface Session {
  id: string;
  user: string;
  credential: Credential;
  expires: number;
  lastUsed: number;
  /** With this, the session outlives its credential, which must be replaced from `due` on (O10.14). */
  refresh?: { token: string; due: number; credentialExpires: number } | undefined;
  /** The issuer has refused the refresh token. The cookie remains, without tokens, so that every tab shows the cause. */
  isRevoked?: true;
}

export interface Sessions {
  /** @throws HttpError if the token has expired or is too large */
  prepare(credential: Credential, user: string, grant?: Grant): Session;
  /** Returns the session with a new credential. @throws HttpError like `prepare` */
  renew(session: Session, credential: Credential, grant: Grant): Session;
  store(exchange: Exchange, session: Session): void;
  /** Returns the request's session, whose credential may have expired, and extends it. @throws HttpError with status 401 */
  open(exchange: Exchange): Session;
  /** Like `open`, but the credential is valid. */
  require(exchange: Exchange): Session;
  /** Clears the cookies, and returns their session. This replica rejects a copy of it from now on. */
  end(exchange: Exchange): Session | undefined;
  /** Calls the listener when the session or its credential expires or ends. Returns a function that removes the listener. */
  onEnd(session: Session, listener: () => void): () => void;
}

const HOUR_MS = 3_600_000;
const LIFETIME_MS = 8 * HOUR_MS;
const IDLE_MS = HOUR_MS;
const EXTEND_AFTER_MS = 60_000;
/** The last third of a token's life is left for retries. */
const REFRESH_AT_FRACTION = 2 / 3;
/** A token must outlast the request that it is accepted for, and `exp` is rounded to seconds. */
const EXPIRY_MARGIN_MS = 1000;
/** drover-server receives the token too, and accepts 16 KiB of headers. */
const MAX_TOKEN_LENGTH = 15 * 1024;
/** The compressed size varies a little with the times in a session. */
const MAX_SEALED_LENGTH = MAX_SPLIT_LENGTH - 100;

const endOf = ({ expires, lastUsed }: Session): number => Math.min(expires, lastUsed + IDLE_MS);

const credentialEndOf = ({ refresh }: Session): number =>
  (refresh?.credentialExpires ?? Infinity) - EXPIRY_MARGIN_MS;

export const refreshRefused = (): HttpError =>
  new HttpError(
    401,
    'RefreshRefused',
    'The identity provider has ended or revoked your session. Sign in again.',
  );

export function createSessions({
  url,
  cipher,
  now,
}: {
  url: URL;
  cipher: Cipher;
  now: () => number;
}): Sessions {
  const cookie = defineSplitCookie(url, 'session');
  const activity = defineCookie(url, 'activity', 'Strict');
  const signedOut = new Map<string, number>();
  const listeners = new Map<() => void, string>();
  const secondsLeft = ({ expires }: Session): number => (expires - now()) / 1000;
  const store: Sessions['store'] = (exchange, session) =>
    cookie.write(exchange, cipher.seal('session', session), secondsLeft(session));

  function requireFit(session: Session): Session {
    const length = session.credential.method === 'link' ? 0 : session.credential.token.length;
    if (length <= MAX_TOKEN_LENGTH && cipher.seal('session', session).length <= MAX_SEALED_LENGTH)
      return session;
    const advice = 'Use a token with fewer claims or groups, or run "drover console" with your kubeconfig.';
    throw new HttpError(
      400,
      'TokenTooLarge',
      `The token of ${length} characters does not fit in a session. ${advice}`,
    );
  }

  function read({ request }: Exchange): Session {
    const text = cookie.read(request);
    if (text === undefined) throw new HttpError(401, 'NotSignedIn', 'Sign in to continue.');
    const session = cipher.open<Session>('session', text);
    if (session === undefined)
      throw new HttpError(401, 'InvalidSession', 'The session cookie is not valid. Sign in again.');
    if (session.isRevoked) throw refreshRefused();
    const used = cipher.open<Pick<Session, 'id' | 'lastUsed'>>('activity', activity.read(request) ?? '');
    return used?.id === session.id
      ? { ...session, lastUsed: Math.max(session.lastUsed, used.lastUsed) }
      : session;
  }

  function open(exchange: Exchange): Session {
    const session = read(exchange);
    if (now() >= endOf(session) || signedOut.has(session.id))
      throw new HttpError(401, 'SessionEnded', 'The session has ended. Sign in again.');
    if (now() - session.lastUsed < EXTEND_AFTER_MS) return session;
    const { id } = session;
    const lastUsed = now();
    // A slow response that repeated the tokens could replace a newer refresh token with a used one.
    if (session.refresh === undefined) store(exchange, { ...session, lastUsed });
    else activity.write(exchange.response, cipher.seal('activity', { id, lastUsed }), secondsLeft(session));
    return { ...session, lastUsed };
  }

  return {
    store,
    open,
    prepare(credential, user, grant) {
      const session = { id: randomUUID(), user, credential, expires: now() + LIFETIME_MS, lastUsed: now() };
      return requireFit(applyGrant(session, grant, now()));
    },
    renew: (session, credential, grant) => requireFit(applyGrant({ ...session, credential }, grant, now())),
    require(exchange) {
      const session = open(exchange);
      if (now() >= credentialEndOf(session)) {
        const message =
          'Your token had expired, so nothing was sent to the cluster. Try again from the console.';
        throw new HttpError(401, REFRESH_NEEDED, message);
      }
      if (session.refresh !== undefined)
        exchange.response.setHeader(REFRESH_HEADER, Math.min(session.refresh.due, session.expires) - now());
      return session;
    },
    end(exchange) {
      cookie.clear(exchange);
      if (activity.read(exchange.request) !== undefined) activity.clear(exchange.response);
      const session = cipher.open<Session>('session', cookie.read(exchange.request) ?? '');
      if (session === undefined) return undefined;
      for (const [id, expires] of signedOut) if (expires <= now()) signedOut.delete(id);
      signedOut.set(session.id, session.expires);
      for (const [listener, id] of listeners) if (id === session.id) listener();
      return session;
    },
    onEnd(session, listener) {
      const end = Math.min(endOf(session), credentialEndOf(session));
      const timer = setTimeout(listener, clampTimerDelay(end - now()));
      listeners.set(listener, session.id);
      return () => {
        clearTimeout(timer);
        listeners.delete(listener);
      };
    },
  };
}

/** Schedules the refresh of a new credential. Without a refresh token, the session ends with the credential. */
function applyGrant(session: Session, grant: Grant | undefined, now: number): Session {
  const { credential } = session;
  const claimed = credential.method === 'link' ? Infinity : readExpiry(credential.token);
  const credentialExpires = Math.min(claimed, now + (grant?.lifetimeMs ?? Infinity));
  if (credentialExpires <= now)
    throw new HttpError(401, 'TokenExpired', 'The token has expired. Create a new one.');
  if (grant?.refreshToken === undefined || credentialExpires === Infinity)
    return { ...session, expires: Math.min(session.expires, credentialExpires), refresh: undefined };
  const due = now + Math.floor((credentialExpires - EXPIRY_MARGIN_MS - now) * REFRESH_AT_FRACTION);
  return { ...session, refresh: { token: grant.refreshToken, due, credentialExpires } };
}
