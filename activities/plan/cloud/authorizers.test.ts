import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { policyFor } from '../../../api/plan/policy.js';
import { KubeError } from '../../../kube/error.js';
import { createHttpHandler } from '../actions/http/http.js';
import {
  closeServers,
  createHttpAttempt,
  listen,
  send,
  serve,
  serveTls,
} from '../actions/http/testing/requests.js';
import { createContact } from '../attempt/contact.js';
import { withFencedPolicy } from '../attempt/fence.js';
import {
  allowTokenUrl,
  API_SERVER_AUDIENCE,
  egress,
  ROLE,
  startLoopbackCloud,
} from './testing/loopback-cloud.js';

afterEach(() => {
  vi.useRealTimers();
  closeServers();
});

const failure = (reason: string, text: string) => ({
  kind: 'failed',
  reason,
  effect: 'None',
  message: expect.stringContaining(text),
});
const SUCCESS = { kind: 'succeeded' };

async function setUp() {
  const cloud = await startLoopbackCloud();
  const revoked = new Set();
  const api = await serve(({ headers }, response) =>
    response.writeHead(revoked.has(headers.authorization) ? 401 : 200).end(JSON.stringify(headers)),
  );
  const call = (auth: object, attempt = {}) =>
    send(
      { url: api.url, auth },
      { params: { value: 'a&b=c\n' }, attempt: { ...cloud.accessOf('dr'), ...attempt } },
    );
  const role = (more = {}) => ({ awsSigV4: { ...ROLE, service: 'route53', stsUrl: cloud.url, ...more } });
  const exchange = (more = {}) => ({
    oauth2: { tokenUrl: cloud.url, audience: 'pool', tokenExchange: {}, ...more },
  });
  return { cloud, api, revoked, call, role, exchange };
}

describe('an IAM role [S13.4]', () => {
  it('signs with the credentials from STS, and reports none of them [S13.7]', async () => {
    const { cloud, api, call, role } = await setUp();
    const result = await call(role());
    expect(result).toMatchObject(SUCCESS);
    expect(cloud.forms).toEqual([
      {
        Action: 'AssumeRoleWithWebIdentity',
        Version: '2011-06-15',
        RoleArn: ROLE.roleArn,
        RoleSessionName: 'drover.plans.dr',
        DurationSeconds: '900',
        WebIdentityToken: 'hunter2.plans:dr.sts.amazonaws.com',
      },
    ]);
    expect(api.seen[0].headers).toMatchObject({
      authorization: expect.stringMatching(/Credential=ASIAhunter2-1\/\d+\/eu-west-1\/route53\//),
      'x-amz-security-token': 'hunter2-1+session/=',
    });
    expect(JSON.stringify(result)).not.toContain('hunter2');
  });

  it('takes another audience, for a cluster whose API server accepts that of STS', async () => {
    const { cloud, call, role } = await setUp();
    expect(await call(role({ tokenAudience: 'pool' }))).toMatchObject(SUCCESS);
    expect(cloud.forms).toMatchObject([{ WebIdentityToken: 'hunter2.plans:dr.pool' }]);
  });

  it.each([
    [403, 'AccessDenied', failure('TokenFailed', 'returned 403 (AccessDenied: [redacted]); check')],
    [400, 'IDPCommunicationError', { kind: 'retry', round: 'Refused' }],
    [400, 'Throttling', { kind: 'retry', round: 'Refused' }],
    [200, 'None', failure('TokenFailed', 'without credentials')],
    [307, 'None', failure('TokenFailed', 'returned 307')],
  ])('handles %i %s from STS', async (status, code, expected) => {
    const { cloud, api, call, role } = await setUp();
    cloud.respond = (response) =>
      response
        .writeHead(status, { location: api.url })
        .end(`<Error><Code>${code}</Code><Message>${cloud.forms[0].WebIdentityToken}</Message></Error>`);
    expect(await call(role())).toMatchObject(expected);
    expect(api.seen).toEqual([]);
  });

  it('validates a role that comes from a parameter [S13.9]', async () => {
    const { call, role } = await setUp();
    expect(await call(role({ roleArn: '{{ .params.value }}' }))).toMatchObject(
      failure('InvalidCredentials', 'http.auth.awsSigV4.roleArn is "a&b=c'),
    );
  });
});

describe('OAuth2 [S13.5]', () => {
  const secrets = { client: { clientId: 'id', clientSecret: 'a secret' } };
  const secretRef = { name: 'client' };

  it('sends audience and params with a client secret, and caches by them', async () => {
    const { cloud, api } = await setUp();
    const options = { secrets, handler: createHttpHandler(egress) };
    for (const more of [{ audience: 'api' }, { audience: 'api' }, { params: { resource: 'r' } }])
      await send({ url: api.url, auth: { oauth2: { tokenUrl: cloud.url, secretRef, ...more } } }, options);
    expect(cloud.forms).toEqual([
      { grant_type: 'client_credentials', audience: 'api' },
      { grant_type: 'client_credentials', resource: 'r' },
    ]);
  });

  it('reads the client secret from the management cluster if there is a target', async () => {
    const { cloud, api, call } = await setUp();
    const planKube = createHttpAttempt({ url: api.url }, { secrets }).kube;
    expect(await call({ oauth2: { tokenUrl: cloud.url, secretRef } }, { planKube })).toMatchObject(SUCCESS);
  });

  it('exchanges the token, and keeps a value in one parameter', async () => {
    const { cloud, api, call, exchange } = await setUp();
    const result = await call(exchange({ scopes: ['a', 'b'], params: { options: '{{ .params.value }}' } }));
    expect(cloud.forms).toEqual([
      {
        grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
        requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
        subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
        subject_token: 'hunter2.plans:dr.pool',
        audience: 'pool',
        scope: 'a b',
        options: 'a&b=c\n',
      },
    ]);
    expect(api.seen[0].headers.authorization).toBe('Bearer hunter2-1');
    expect(JSON.stringify(result)).not.toContain('hunter2');
  });

  it('sends client assertions that oidc-provider accepts, each only once', async () => {
    const { cloud, api, revoked, call } = await setUp();
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString('base64url');
    // Unlike Entra, this provider requires the client to be both the issuer and the subject.
    cloud.issue = (sub, aud) => {
      const text = `${encode({ alg: 'ES256' })}.${encode({ iss: sub, sub, aud, jti: randomUUID(), exp: Math.floor(Date.now() / 1000) + 600 })}`;
      return Promise.resolve(
        `${text}.${sign('sha256', Buffer.from(text), { key: privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`,
      );
    };
    const server = createServer();
    const issuer = await listen(server);
    const { default: Provider } = (await import('oidc-provider')) as {
      default: new (issuer: string, configuration: object) => { callback(): RequestListener };
    };
    const client = {
      client_id: 'plans:dr',
      token_endpoint_auth_method: 'private_key_jwt',
      jwks: { keys: [publicKey.export({ format: 'jwk' })] },
      grant_types: ['client_credentials'],
      response_types: [],
      redirect_uris: [],
    };
    server.on(
      'request',
      new Provider(issuer, {
        clients: [client],
        features: { clientCredentials: { enabled: true } },
      }).callback(),
    );
    const tokenUrl = `${issuer}/token`;
    const policy = policyFor('plans', [{ audiences: [{ name: issuer, tokenUrls: [tokenUrl] }] }]);
    const auth = { oauth2: { tokenUrl, clientAssertion: { clientId: 'plans:dr', tokenAudience: issuer } } };

    expect(await call(auth, { policy })).toMatchObject(SUCCESS);
    revoked.add(api.seen[0].headers.authorization);
    expect(await call(auth, { policy })).toMatchObject(SUCCESS);
    expect(api.seen).toHaveLength(3);
    expect(await call(auth, { ...cloud.accessOf('other'), policy })).toMatchObject(
      failure('TokenFailed', 'invalid_'),
    );
  }, 30_000);
});

describe('the ServiceAccount token', () => {
  it.each([undefined, 'worker'])('is never that of the worker (account %s) [S13.1]', async (account) => {
    const { cloud, call, role } = await setUp();
    expect(await call(role(), cloud.accessOf(account))).toMatchObject(
      failure('PolicyRefused', 'never lends its identity'),
    );
    expect(cloud.forms).toEqual([]);
  });

  it.each([
    [403, failure('TokenFailed', 'grant the worker "create" on serviceaccounts/token')],
    [503, { kind: 'retry', round: 'Refused' }],
  ])('is refused with %i, which does not implicate the token endpoint [S13.1]', async (code, expected) => {
    const { cloud, call, role } = await setUp();
    cloud.issue = () => Promise.reject(new KubeError('no', { code, reason: 'No' }));
    const beginCall = vi.fn();
    expect(await call(role(), { beginCall })).toMatchObject(expected);
    expect(beginCall).not.toHaveBeenCalled();
  });

  it('never has the audience of the API server, even if a policy lists it [S13.3]', async () => {
    const { cloud, call, exchange } = await setUp();
    expect(await call(exchange({ audience: API_SERVER_AUDIENCE }))).toMatchObject(
      failure('PolicyRefused', 'is an audience of the API server'),
    );
    expect(cloud.forms).toEqual([]);
  });

  it('needs the policy and the fence even while credentials are cached [S13.2] [S13.8]', async () => {
    const { cloud, api, call, role } = await setUp();
    await call(role());
    const hosts = [new URL(api.url).host];
    const audiences = [{ name: 'sts.amazonaws.com', tokenUrls: [cloud.url] }];
    const policies = {
      'among the audiences': policyFor('plans', []),
      'among the tokenUrls': allowTokenUrl(`${cloud.url}/other`),
      'among the hosts': policyFor('plans', [{ hosts }, { audiences }]),
      "outside the drill's fence": withFencedPolicy(allowTokenUrl(cloud.url), { hosts }, 'HTTP'),
    };
    for (const [text, policy] of Object.entries(policies))
      expect(await call(role(), { policy })).toMatchObject(failure('PolicyRefused', text));
    expect(api.seen).toHaveLength(1);
  });

  it("is not sent with the action's TLS settings [S13.2]", async () => {
    const { cloud, exchange } = await setUp();
    const url = await serveTls((_, response) => response.end('{"access_token": "t"}'));
    const attempt = { ...cloud.accessOf('dr'), policy: allowTokenUrl(url) };
    expect(
      await send({ url, insecureSkipVerify: true, auth: exchange({ tokenUrl: url }) }, { attempt }),
    ).toMatchObject(failure('TLSError', 'cannot exchange'));
  });

  it('is not awaited beyond the attempt, which names the silent endpoint [S13.8]', async () => {
    const { cloud, call, role } = await setUp();
    const stop = new AbortController();
    cloud.respond = () => stop.abort('timeout');
    const contact = createContact({ timeoutMs: 0, onCall: () => undefined });
    expect(await call(role(), { signal: stop.signal, beginCall: contact.begin })).toMatchObject({
      kind: 'interrupted',
      effect: 'None',
    });
    expect(contact.outage()?.peer).toEqual({ kind: 'Host', name: new URL(cloud.url).host });
  });
});

describe('cached credentials [S13.7]', () => {
  it('are shared only by the same account and request', async () => {
    const { cloud, api, call, exchange } = await setUp();
    await Promise.all([call(exchange()), call(exchange())]);
    await call(exchange(), cloud.accessOf('other'));
    await call(exchange(), cloud.accessOf('dr', 'elsewhere'));
    await call(exchange({ scopes: ['a'] }));
    await call(exchange());
    expect(api.seen.map(({ headers }) => headers.authorization.at(-1)).join('')).toBe('112341');
  });

  it('are replaced after ten minutes', async () => {
    const { cloud, call, exchange } = await setUp();
    await call(exchange());
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 600_000 });
    await call(exchange());
    expect(cloud.forms).toHaveLength(2);
  });
});
