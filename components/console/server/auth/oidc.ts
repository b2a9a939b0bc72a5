/** Signs a user in by OIDC's authorization code flow, with PKCE, state and nonce (O10.1). */
import * as client from 'openid-client';
import type { ConsoleContext } from '../context.js';
import { HttpError, toHttpError, type Exchange } from '../http.js';
import type { Cipher } from './cipher.js';
import { defineCookie } from './cookie.js';
import type { Issuer } from './issuer.js';
import { startSession } from './sign-in.js';

export const OIDC_START_PATH = '/auth/oidc';
export const OIDC_CALLBACK_PATH = '/auth/callback';

const ATTEMPT_SECONDS = 600;
const MAX_RETURN_LENGTH = 1000;

/** What the browser keeps while the user is at the issuer. */
interface Attempt {
  verifier: string;
  state: string;
  nonce: string;
  /** The page to return to, as an absolute URL. */
  next: string;
  expires: number;
}

type Step = (exchange: Exchange) => Promise<void>;

export function createOidcFlow(
  context: ConsoleContext,
  { issuer, cipher }: { issuer: Issuer; cipher: Cipher },
): { start: Step; finish: Step } {
  const { url, now, log } = context;
  // The issuer's redirect is a cross-site navigation, which a Strict cookie would not accompany.
  const cookie = defineCookie(url, 'oidc', 'Lax');

  /** Both steps are navigations, so a failure leads to the sign-in page, which has a sentence for each reason. */
  const redirecting =
    (step: (exchange: Exchange) => Promise<string>): Step =>
    async (exchange) => {
      const location = await step(exchange).catch((error: unknown) => {
        const { reason, message } = toHttpError(error);
        log.warn({ reason, message }, 'an OIDC sign-in failed');
        return `/?problem=${encodeURIComponent(reason)}`;
      });
      exchange.response.writeHead(303, { location }).end();
    };

  return {
    start: redirecting(async ({ response, query }) => {
      const attempt: Attempt = {
        verifier: client.randomPKCECodeVerifier(),
        state: client.randomState(),
        nonce: client.randomNonce(),
        next: resolveOwnPage(query.get('next') ?? '/', url),
        expires: now() + ATTEMPT_SECONDS * 1000,
      };
      const location = await issuer.buildSignInUrl({
        redirect_uri: new URL(OIDC_CALLBACK_PATH, url).href,
        code_challenge: await client.calculatePKCECodeChallenge(attempt.verifier),
        code_challenge_method: 'S256',
        state: attempt.state,
        nonce: attempt.nonce,
      });
      cookie.write(response, cipher.seal('oidc', attempt), ATTEMPT_SECONDS);
      return location;
    }),
    finish: redirecting(async (exchange) => {
      const attempt = cipher.open<Attempt>('oidc', cookie.read(exchange.request) ?? '');
      cookie.clear(exchange.response);
      if (attempt === undefined || attempt.expires < now())
        throw new HttpError(401, 'SignInExpired', 'the browser has no sign-in in progress');
      const callback = new URL(`${OIDC_CALLBACK_PATH}?${exchange.query.toString()}`, url);
      const { token, ...grant } = await issuer.exchangeCode(callback, attempt);
      await startSession(context, exchange, { method: 'oidc', token }, grant);
      return attempt.next;
    }),
  };
}

/** Keeps a crafted link from sending the user to another site after the sign-in. */
export function resolveOwnPage(path: string, url: URL): string {
  const target = path.length <= MAX_RETURN_LENGTH && URL.canParse(path, url.href) ? new URL(path, url) : url;
  return target.origin === url.origin ? target.href : url.href;
}
