/** Signs a user in by OIDC's authorization code flow, with PKCE, state and nonce (O10.1). */
import * as client from 'openid-client';
import { Agent, fetch, ProxyAgent } from 'undici';
import { errorMessage } from '../../../../api/core/errors.js';
import { findEnvironmentProxy, unbracketedHost } from '../../../../api/core/proxy.js';
import type { ConsoleContext } from '../context.js';
import { HttpError, toHttpError, type Exchange } from '../http.js';
import type { Cipher } from './cipher.js';
import { defineCookie } from './cookie.js';
import { startSession } from './sign-in.js';

export interface OidcSettings {
  issuer: string;
  clientId: string;
  clientSecret: string | undefined;
  scopes: readonly string[];
  /** PEM. */
  ca: string | undefined;
}

export const OIDC_START_PATH = '/auth/oidc';
export const OIDC_CALLBACK_PATH = '/auth/callback';

const ATTEMPT_SECONDS = 600;
const TIMEOUT_SECONDS = 10;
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
  { settings, cipher }: { settings: OidcSettings; cipher: Cipher },
): { start: Step; finish: Step } {
  const { url, now, log } = context;
  // The issuer's redirect is a cross-site navigation, which a Strict cookie would not accompany.
  const cookie = defineCookie(url, 'oidc', 'Lax');
  const discover = createDiscovery(settings);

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
      const configuration = await discover();
      const attempt: Attempt = {
        verifier: client.randomPKCECodeVerifier(),
        state: client.randomState(),
        nonce: client.randomNonce(),
        next: resolveOwnPage(query.get('next') ?? '/', url),
        expires: now() + ATTEMPT_SECONDS * 1000,
      };
      cookie.write(response, cipher.seal('oidc', attempt), ATTEMPT_SECONDS);
      return client.buildAuthorizationUrl(configuration, {
        redirect_uri: new URL(OIDC_CALLBACK_PATH, url).href,
        scope: [...new Set(['openid', ...settings.scopes])].join(' '),
        code_challenge: await client.calculatePKCECodeChallenge(attempt.verifier),
        code_challenge_method: 'S256',
        state: attempt.state,
        nonce: attempt.nonce,
      }).href;
    }),
    finish: redirecting(async (exchange) => {
      const attempt = cipher.open<Attempt>('oidc', cookie.read(exchange.request) ?? '');
      cookie.clear(exchange.response);
      if (attempt === undefined || attempt.expires < now())
        throw new HttpError(401, 'SignInExpired', 'the browser has no sign-in in progress');
      const callback = new URL(`${OIDC_CALLBACK_PATH}?${exchange.query.toString()}`, url);
      const token = await exchangeCode(await discover(), callback, attempt);
      await startSession(context, exchange, { method: 'oidc', token });
      return attempt.next;
    }),
  };
}

/** Keeps a crafted link from sending the user to another site after the sign-in. */
export function resolveOwnPage(path: string, url: URL): string {
  const target = path.length <= MAX_RETURN_LENGTH && URL.canParse(path, url.href) ? new URL(path, url) : url;
  return target.origin === url.origin ? target.href : url.href;
}

/** Reads the issuer's metadata for every step, so that the user learns of an outage here and not from a dead page. */
function createDiscovery(settings: OidcSettings): () => Promise<client.Configuration> {
  const { clientId, clientSecret, ca } = settings;
  const issuer = new URL(settings.issuer);
  const proxy = findEnvironmentProxy(
    { host: unbracketedHost(issuer), port: Number(issuer.port) || 443 },
    process.env,
  );
  const dispatcher =
    proxy === undefined
      ? new Agent({ connect: { ca } })
      : new ProxyAgent({ uri: proxy.href, requestTls: { ca } });
  const authentication = clientSecret === undefined ? client.None() : client.ClientSecretBasic(clientSecret);
  return () =>
    client
      .discovery(issuer, clientId, undefined, authentication, {
        timeout: TIMEOUT_SECONDS,
        execute: issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [],
        [client.customFetch]: (target: string, init: object) => fetch(target, { ...init, dispatcher }),
      })
      .catch((error: unknown) => {
        throw new HttpError(
          503,
          'IssuerUnavailable',
          `cannot read the issuer's metadata: ${describeError(error)}`,
        );
      });
}

async function exchangeCode(
  configuration: client.Configuration,
  callback: URL,
  attempt: Attempt,
): Promise<string> {
  try {
    const { id_token: token = '' } = await client.authorizationCodeGrant(configuration, callback, {
      pkceCodeVerifier: attempt.verifier,
      expectedState: attempt.state,
      expectedNonce: attempt.nonce,
      idTokenExpected: true,
    });
    return token;
  } catch (error) {
    throw new HttpError(401, 'IssuerRefused', describeError(error));
  }
}

/** The library's errors also hold responses and claims, which must stay out of the log. */
function describeError(error: unknown): string {
  const { cause, error: code } = error as { cause?: unknown; error?: unknown };
  const details = [typeof code === 'string' ? code : [], cause instanceof Error ? cause.message : []].flat();
  return [errorMessage(error), ...details].join(': ');
}
