/** Two consoles behind nginx, with a real issuer. Their API servers are mocks that reject an expired token. */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { onTestFinished } from 'vitest';
import type { OidcSettings } from '../../../components/console/server/auth/issuer.js';
import { reservePort } from '../../../scripts/test-port.js';
import { startIssuer, type IssuerOptions } from './issuer.js';
import { startNginx, type NginxOptions } from './nginx.js';
import { serveSampleConsole } from './sample-api.js';

export interface SignOnOptions extends IssuerOptions {
  tokenSeconds?: number;
  claims?: object;
  oidc?: Partial<OidcSettings>;
  nginx?: NginxOptions;
}

export const createGroups = (count: number): string[] => Array.from({ length: count }, () => randomUUID());

export const readClaims = (token: string) =>
  JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString()) as { exp: number; aud: string };

/** Every refresh token works once. A second use revokes the whole grant. */
const configureRotation = ({ tokenSeconds = 60, claims = {} }: SignOnOptions) => ({
  ttl: {
    IdToken: tokenSeconds,
    AccessToken: tokenSeconds,
    RefreshToken: 3600,
    Grant: 3600,
    Session: 3600,
    Interaction: 600,
  },
  issueRefreshToken: () => true,
  rotateRefreshToken: true,
  features: { revocation: { enabled: true } },
  claims: { openid: ['sub', ...Object.keys(claims)] },
  findAccount: (_context: unknown, sub: string) => ({ accountId: sub, claims: () => ({ sub, ...claims }) }),
});

function rejectExpiredToken({ headers }: IncomingMessage, response: ServerResponse): boolean {
  const token = headers.authorization;
  return (
    token.includes('.') &&
    readClaims(token).exp * 1000 <= Date.now() &&
    Boolean(response.writeHead(401).end('{}'))
  );
}

interface Grant {
  body: { refresh_token?: string; id_token?: string; access_token: string };
  headers: IncomingMessage['headers'];
  oidc: { params: { grant_type: string }; entities: { RefreshToken?: { destroy(): Promise<void> } } };
}

export async function startSignOn(objects: object[], options: SignOnOptions = {}) {
  const port = await reservePort();
  const url = `https://127.0.0.1:${port}`;
  const issuer = await startIssuer(url, {
    intercept: options.intercept,
    client: { grant_types: ['authorization_code', 'refresh_token'], ...options.client },
    configuration: { ...configureRotation(options), ...options.configuration },
  });
  onTestFinished(() => issuer.close());
  const grants: Grant[] = [];
  const refusals: string[] = [];
  issuer.provider.on('grant.success', (grant: Grant) => grants.push(grant));
  issuer.provider.on('grant.error', (_: unknown, error: { error_detail: string }) =>
    refusals.push(error.error_detail),
  );
  const oidc = {
    issuer: issuer.flags['oidc-issuer'],
    clientId: issuer.flags['oidc-client-id'],
    clientSecret: await readFile(issuer.flags['oidc-client-secret'], 'utf8'),
    ca: await readFile(issuer.flags['oidc-ca'], 'utf8'),
    scopes: ['openid'],
    ...options.oidc,
  };
  const lines: string[] = [];
  const write = (fields: object, message: string) => void lines.push(`${message} ${JSON.stringify(fields)}`);
  const clock = { aheadMs: 0 };
  const startReplica = async () => {
    const own = await reservePort();
    const replica = await serveSampleConsole(objects, {
      ...{ url, oidc, port: own, methods: ['oidc', 'token'] },
      ...{ log: { info: write, warn: write }, now: () => Date.now() + clock.aheadMs },
    });
    onTestFinished(() => replica.close());
    replica.hooks.intercept = rejectExpiredToken;
    return { ...replica, port: own };
  };
  const replicas = [await startReplica(), await startReplica()];
  const nginx = await startNginx(
    port,
    replicas.map((replica) => replica.port),
    options.nginx ?? {},
  );
  onTestFinished(() => nginx.close());
  return {
    ...{ url, issuer, nginx, replicas, grants, refusals, clock },
    log: () => lines.join('\n'),
    countRefreshes: () => grants.filter((grant) => grant.oidc.params.grant_type === 'refresh_token').length,
    /** The tokens that the API servers received. */
    listTokens: () => [
      ...new Set(
        replicas.flatMap(({ requests }) => requests.map(({ headers }) => headers.authorization.slice(7))),
      ),
    ],
    listWrites: () => replicas.flatMap((replica) => replica.writes()),
    update: (object: object) => replicas.forEach((replica) => replica.update(object)),
  };
}

export type SignOn = Awaited<ReturnType<typeof startSignOn>>;
