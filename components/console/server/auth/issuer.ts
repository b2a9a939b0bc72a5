/** Every request to the OIDC issuer (O10.1). */
import * as client from 'openid-client';
import { Agent, fetch, ProxyAgent } from 'undici';
import { findEnvironmentProxy, unbracketedHost } from '../../../../api/core/proxy.js';
import { HttpError } from '../http.js';
import { readIssuerProblem } from './issuer-errors.js';
import type { Grant } from './sessions.js';
import { readLifetime } from './token-times.js';

export interface OidcSettings {
  issuer: string;
  clientId: string;
  clientSecret: string | undefined;
  /** Default: chosen from the issuer's metadata. */
  clientAuth?: 'client_secret_basic' | 'client_secret_post' | undefined;
  scopes: readonly string[];
  /** Further parameters of the authorization request, as `NAME=VALUE`. */
  parameters?: readonly string[];
  /** The token that the API server receives. Default: `id`. */
  token?: 'id' | 'access';
  /** PEM. */
  ca: string | undefined;
}

export interface Tokens extends Grant {
  token: string;
}

export type RefreshOutcome =
  | { kind: 'granted'; tokens: Tokens }
  /** `revoked`: the user must sign in. `unsupported`: no refresh will ever work. `failed`: a later one may. */
  | { kind: 'revoked' | 'unsupported' | 'failed'; message: string };

export interface Issuer {
  /** @throws HttpError */
  buildSignInUrl(parameters: Record<string, string>): Promise<string>;
  /** @throws HttpError */
  exchangeCode(callback: URL, expected: Record<'verifier' | 'state' | 'nonce', string>): Promise<Tokens>;
  refresh(refreshToken: string): Promise<RefreshOutcome>;
  /** Does nothing if the issuer has no endpoint for it. Returns the cause of a failure. */
  revoke(refreshToken: string): Promise<string | undefined>;
}

const TIMEOUT_SECONDS = 10;

/** Any other error, such as `invalid_client` after a secret has expired, is no fault of the session. */
const FINAL_ERRORS = new Map<string | undefined, 'revoked' | 'unsupported'>([
  ['invalid_grant', 'revoked'],
  // Dex answers this to a token that a second sign-in has replaced.
  ['invalid_request', 'revoked'],
  ['access_denied', 'revoked'],
  ['interaction_required', 'revoked'],
  ['login_required', 'revoked'],
  ['consent_required', 'revoked'],
  ['unauthorized_client', 'unsupported'],
  ['unsupported_grant_type', 'unsupported'],
]);

export function connectIssuer(settings: OidcSettings): Issuer {
  const discover = createDiscovery(settings);
  return {
    async buildSignInUrl(parameters) {
      const extra = (settings.parameters ?? []).map((pair) => pair.split(/=(.*)/, 2) as [string, string]);
      const scope = [...new Set(['openid', ...settings.scopes])].join(' ');
      return client.buildAuthorizationUrl(await discover(), {
        ...Object.fromEntries(extra),
        scope,
        ...parameters,
      }).href;
    },
    async exchangeCode(callback, { verifier, state, nonce }) {
      requireNoError(callback.searchParams, state);
      const configuration = await discover();
      const checks = {
        pkceCodeVerifier: verifier,
        expectedState: state,
        expectedNonce: nonce,
        idTokenExpected: true,
      };
      try {
        return selectTokens(await client.authorizationCodeGrant(configuration, callback, checks), settings);
      } catch (error) {
        const secrets = [callback.searchParams.get('code') ?? '', verifier, settings.clientSecret];
        throw new HttpError(401, 'IssuerRefused', (await readIssuerProblem(error, secrets)).message);
      }
    },
    async refresh(refreshToken) {
      try {
        const tokens = selectTokens(await client.refreshTokenGrant(await discover(), refreshToken), settings);
        if (tokens.token === '') return { kind: 'unsupported', message: 'the response has no ID token' };
        // An issuer that does not rotate refresh tokens returns none.
        return { kind: 'granted', tokens: { ...tokens, refreshToken: tokens.refreshToken ?? refreshToken } };
      } catch (error) {
        const { code, message } = await readIssuerProblem(error, [refreshToken, settings.clientSecret]);
        return { kind: FINAL_ERRORS.get(code) ?? 'failed', message };
      }
    },
    async revoke(refreshToken) {
      try {
        const configuration = await discover();
        if (configuration.serverMetadata().revocation_endpoint !== undefined)
          await client.tokenRevocation(configuration, refreshToken, { token_type_hint: 'refresh_token' });
        return undefined;
      } catch (error) {
        return (await readIssuerProblem(error, [refreshToken, settings.clientSecret])).message;
      }
    },
  };
}

/** The library would report a missing `iss` instead of the error that came without it. */
function requireNoError(query: URLSearchParams, state: string): void {
  if (!query.has('error') || query.get('state') !== state) return;
  const cause = [query.get('error'), query.get('error_description')].filter(Boolean).join(': ');
  throw new HttpError(401, 'IssuerRefused', `the issuer refused the sign-in: ${cause.slice(0, 1000)}`);
}

function selectTokens(response: client.TokenEndpointResponse, settings: OidcSettings): Tokens {
  const { id_token: id = '', access_token: access, refresh_token: refreshToken } = response;
  if (settings.token !== 'access') return { token: id, lifetimeMs: readLifetime(id), refreshToken };
  // An access token need not be a JWT.
  const lifetimeMs = Math.min(readLifetime(access), (response.expires_in ?? Infinity) * 1000);
  return { token: access, lifetimeMs, refreshToken };
}

function chooseAuthentication({ clientSecret, clientAuth }: OidcSettings): client.ClientAuth {
  if (clientSecret === undefined) return client.None();
  return (server, ...request) => {
    const offered = server.token_endpoint_auth_methods_supported ?? [];
    const isPostOnly = offered.includes('client_secret_post') && !offered.includes('client_secret_basic');
    const usesPost = clientAuth === undefined ? isPostOnly : clientAuth === 'client_secret_post';
    return (usesPost ? client.ClientSecretPost : client.ClientSecretBasic)(clientSecret)(server, ...request);
  };
}

/** Reads the issuer's metadata for every step, so that the user learns of an outage here and not from a dead page. */
function createDiscovery(settings: OidcSettings): () => Promise<client.Configuration> {
  const { clientId, ca } = settings;
  const issuer = new URL(settings.issuer);
  const proxy = findEnvironmentProxy(
    { host: unbracketedHost(issuer), port: Number(issuer.port) || 443 },
    process.env,
  );
  const dispatcher =
    proxy === undefined
      ? new Agent({ connect: { ca } })
      : new ProxyAgent({ uri: proxy.href, requestTls: { ca } });
  return () =>
    client
      .discovery(issuer, clientId, undefined, chooseAuthentication(settings), {
        timeout: TIMEOUT_SECONDS,
        execute: issuer.protocol === 'http:' ? [client.allowInsecureRequests] : [],
        [client.customFetch]: (target: string, init: object) => fetch(target, { ...init, dispatcher }),
      })
      .catch(async (error: unknown) => {
        const { message } = await readIssuerProblem(error);
        throw new HttpError(503, 'IssuerUnavailable', `cannot read the issuer's metadata: ${message}`);
      });
}
