/**
 * Replaces a session's token before it expires (O10.14).
 *
 * An issuer that rotates refresh tokens revokes the session if one is used twice, and replicas share no state. So only
 * this route uses a refresh token, and the browser's tabs call it one at a time (`web/state/refresh.ts`).
 */
import { errorMessage } from '../../../../api/core/errors.js';
import type { RefreshResult } from '../../token-refresh.js';
import type { ConsoleContext } from '../context.js';
import { HttpError, readJsonBody, type Exchange } from '../http.js';
import type { Issuer } from './issuer.js';
import { refreshRefused, type Session } from './sessions.js';

export interface Refresher {
  refresh: (exchange: Exchange) => Promise<RefreshResult>;
  /** Revokes the refresh token in the background, because a sign-out must work while the issuer is down. */
  revoke: (session: Session) => void;
  /** Waits for the refreshes in progress, whose responses hold the only valid refresh tokens. */
  drain: () => Promise<unknown>;
}

type Refreshable = Session & { refresh: NonNullable<Session['refresh']> };

/** How long a replica repeats a result for a browser that has missed the response. */
const REMEMBER_MS = 60_000;
/** Every open page retries during an outage. */
const REPEAT_WARNING_MS = 60_000;

const refreshFailed = (): HttpError =>
  new HttpError(
    503,
    'RefreshFailed',
    'Your token has expired, and the identity provider does not renew it. The page recovers when it does. To sign in another way, reload the page or run "drover console".',
  );

/** Answers in place of a `Refresher` if the console has no issuer, for example after OIDC was turned off. */
export function rejectRefresh({ sessions }: ConsoleContext, exchange: Exchange): never {
  sessions.open(exchange);
  throw new HttpError(401, 'SessionEnded', 'The session has ended. Sign in again.');
}

export function createRefresher(context: ConsoleContext, issuer: Issuer): Refresher {
  const { sessions, log, now } = context;
  const renew = createRenewer(context, issuer);
  const results = new Map<string, Promise<Session>>();
  const isDue = (session: Session): session is Refreshable => now() >= (session.refresh?.due ?? Infinity);

  function renewOnce(session: Refreshable): Promise<Session> {
    const key = `${session.id}/${session.refresh.due}`;
    const known = results.get(key);
    if (known !== undefined) return known;
    const result = renew(session);
    const forget = (): void => void results.delete(key);
    results.set(key, result);
    result.then(() => setTimeout(forget, REMEMBER_MS).unref(), forget);
    return result;
  }

  return {
    async refresh(exchange) {
      const { isDryRun } = await readJsonBody(exchange);
      const session = sessions.open(exchange);
      if (isDryRun === true || !isDue(session)) return { isDue: isDue(session) };
      const renewed = await renewOnce(session);
      sessions.store(exchange, renewed);
      if (renewed.isRevoked) throw refreshRefused();
      return { isDue: isDue(renewed) };
    },
    revoke({ user, refresh }) {
      if (refresh === undefined) return;
      void issuer.revoke(refresh.token).then((message) => {
        if (message !== undefined) log.warn({ user, message }, 'a refresh token could not be revoked');
      });
    },
    drain: () => Promise.allSettled(results.values()),
  };
}

/** Returns a function that asks the issuer, and returns the session to store. It throws if a later attempt may succeed. */
function createRenewer(
  { sessions, log, now }: ConsoleContext,
  issuer: Issuer,
): (session: Refreshable) => Promise<Session> {
  let lastWarning = { message: '', time: 0 };

  function warnOfOutage(user: string, message: string): void {
    if (message === lastWarning.message && now() - lastWarning.time < REPEAT_WARNING_MS) return;
    lastWarning = { message, time: now() };
    log.warn({ user, message }, 'an OIDC refresh failed and will be retried');
  }

  function endWithToken({ refresh, ...session }: Refreshable, message: string): Session {
    log.warn({ user: session.user, message }, 'an OIDC session cannot be refreshed, and ends with its token');
    return { ...session, expires: Math.min(session.expires, refresh.credentialExpires) };
  }

  return async (session) => {
    const { user } = session;
    const outcome = await issuer.refresh(session.refresh.token);
    switch (outcome.kind) {
      case 'granted':
        // The API server is not asked, because its outage would lose the new refresh token.
        try {
          return sessions.renew(session, { method: 'oidc', token: outcome.tokens.token }, outcome.tokens);
        } catch (error) {
          return endWithToken(session, errorMessage(error));
        }
      case 'unsupported':
        return endWithToken(session, outcome.message);
      case 'revoked':
        log.warn({ user, message: outcome.message }, 'the OIDC issuer refused a refresh token');
        return { ...session, credential: { method: 'oidc', token: '' }, refresh: undefined, isRevoked: true };
      case 'failed':
        warnOfOutage(user, outcome.message);
        throw refreshFailed();
    }
  };
}
