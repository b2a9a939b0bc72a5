import type { RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { policyFor } from '../../../../api/plan/policy.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../../../../runtime/keys/x509.js';
import type { KeyPair } from '../../../../runtime/keys/x509.js';
import { createEgressPolicy } from '../../../core/egress.js';
import { createHttpHandler } from './http.js';
import { closeServers, listen, send, serve } from './testing/requests.js';
import type { RecordedRequest } from './testing/requests.js';

afterEach(closeServers);

const secretRef = { name: 'creds' };
const saying = (text: string) => ({ message: expect.stringContaining(text) });
const failure = (reason: string, text: string) => ({
  kind: 'failed',
  reason,
  effect: 'None',
  ...saying(text),
});

describe('tls', () => {
  let ca: KeyPair;
  let server: KeyPair;
  let client: KeyPair;
  beforeAll(async () => {
    const validity = validFor(new Date(), 3_600_000);
    ca = await createCertificateAuthority('test', validity);
    server = await issueCertificate(ca, {
      commonName: 'db',
      usage: ['server'],
      hosts: ['db.internal'],
      validity,
    });
    client = await issueCertificate(ca, { commonName: 'drover', usage: ['client'], validity });
  });
  const serveMutualTls = async (
    options = {},
    listener: RequestListener = (request, response) =>
      response.end((request.socket as TLSSocket).getPeerCertificate().subject.CN),
  ) =>
    (await listen(createServer({ ...server, ca: ca.cert, requestCert: true, ...options }, listener))).replace(
      'http:',
      'https:',
    );
  const tls = { secretRef, serverName: 'db.internal' };
  const complete = () => ({ 'ca.crt': ca.cert, 'tls.crt': client.cert, 'tls.key': client.key });

  it('trusts the CA, verifies the server name and sends the client certificate [S8.9]', async () => {
    const url = await serveMutualTls();
    const secrets = { creds: complete() };
    expect(await send({ url, tls }, { secrets })).toMatchObject({ kind: 'succeeded', ...saying('"drover"') });
    expect(await send({ url, tls: { secretRef } }, { secrets })).toMatchObject({ reason: 'TLSError' });
  });

  it.each(['TLSv1.2', 'TLSv1.3'])(
    'fails a poll at once if a %s server demands a certificate [S8.9]',
    async (maxVersion) => {
      const url = await serveMutualTls({ maxVersion });
      const result = await send(
        { url, tls, until: 'true' },
        { secrets: { creds: { 'ca.crt': ca.cert } }, timeoutMs: 10_000 },
      );
      expect(result).toMatchObject(failure('TLSError', 'requires a client certificate'));
    },
  );

  it.each([
    [
      () => ({ ...complete(), 'tls.key': server.key }),
      'InvalidCredentials',
      '"tls.key" of Secret plans/creds does not match',
    ],
    [
      () => ({ ...complete(), 'tls.crt': 'nonsense' }),
      'InvalidCredentials',
      '"tls.crt" of Secret plans/creds is not a certificate',
    ],
    [() => ({ 'tls.crt': client.cert }), 'SecretNotFound', 'has no key "tls.key"'],
    [() => ({ other: 'x' }), 'SecretNotFound', 'has no key "ca.crt", referenced by http.tls; it has other'],
  ])('explains a bad Secret (%#) [S8.9]', async (creds, reason, text) => {
    expect(await send({ url: await serveMutualTls(), tls }, { secrets: { creds: creds() } })).toMatchObject(
      failure(reason, text),
    );
  });

  it('keeps the certificate from other origins and from names that a policy forbids [S8.12]', async () => {
    const other = await serveMutualTls();
    const url = await serveMutualTls({}, (_request, response) =>
      response.writeHead(307, { location: other }).end(),
    );
    const secrets = { creds: complete() };
    expect(await send({ url, tls }, { secrets })).toMatchObject({
      reason: 'RedirectRefused',
      ...saying('the client certificate'),
    });
    const policy = policyFor('plans', [{ hosts: ['127.0.0.1'] }]);
    expect(await send({ url, tls }, { secrets, attempt: { policy } })).toMatchObject(
      failure('PolicyRefused', 'serverName'),
    );
  });
});

describe('basic authentication', () => {
  const secrets = { creds: { username: 'admin', password: 'hunter2:pass\n' } };
  const auth = { basic: { secretRef } };

  it('sends the pair, and redacts an echo of it [S8.10]', async () => {
    const { url, seen } = await serve((request, response) => response.end(request.headers.authorization));
    const result = await send({ url, auth }, { secrets });
    expect(seen[0].headers.authorization).toBe(`Basic ${btoa('admin:hunter2:pass')}`);
    expect(result).toHaveProperty('outputs.httpResponse.body', 'Basic [redacted]');
  });

  it('names a missing key, obeys allowed-hosts and follows no redirect to another origin [S8.12]', async () => {
    const other = await serve((_request, response) => response.end());
    const { url } = await serve((_request, response) =>
      response.writeHead(302, { location: other.url }).end(),
    );
    expect(await send({ url, auth }, { secrets: { creds: { username: 'a' } } })).toMatchObject(
      failure('SecretNotFound', 'no key "password"'),
    );
    const annotations = { [ANNOTATIONS.allowedHosts]: 'db.example.com' };
    expect(await send({ url, auth }, { secrets, annotations })).toMatchObject(
      failure('SecretHostRefused', '127.0.0.1'),
    );
    expect(await send({ url, auth }, { secrets })).toMatchObject({ reason: 'RedirectRefused' });
    expect(other.seen).toEqual([]);
  });
});

describe('OAuth2', () => {
  const secrets = { creds: { clientId: 'dr client', clientSecret: 'hunter2&secret' } };

  async function setUp(
    issue = (_request: RecordedRequest, response: ServerResponse, count: number) =>
      response.end(JSON.stringify({ access_token: `hunter2-${count}`, expires_in: 3600 })),
  ) {
    const revoked = new Set();
    const issuer = await serve((request, response) => issue(request, response, issuer.seen.length));
    const api = await serve(({ headers }, response) =>
      response.writeHead(revoked.has(headers.authorization) ? 401 : 200).end(headers.authorization),
    );
    const handler = createHttpHandler(createEgressPolicy({ allowLoopback: true }));
    const call = (options = {}, oauth2 = {}) =>
      send(
        {
          url: api.url,
          auth: { oauth2: { tokenUrl: issuer.url, secretRef, scopes: ['a', 'b'], ...oauth2 } },
        },
        { secrets, handler, ...options },
      );
    return { issuer, api, revoked, call };
  }

  it('shares one token among actions, by scopes, and never reports it [S8.10]', async () => {
    const { issuer, api, call } = await setUp();
    const results = [
      ...(await Promise.all([call(), call()])),
      await call(),
      await call({}, { scopes: ['c'] }),
    ];
    expect(issuer.seen.map(({ body }) => body)).toEqual([
      'grant_type=client_credentials&scope=a+b',
      'grant_type=client_credentials&scope=c',
    ]);
    expect(issuer.seen[0].headers.authorization).toBe(`Basic ${btoa('dr+client:hunter2%26secret')}`);
    expect(api.seen.map(({ headers }) => headers.authorization.at(-1))).toEqual(['1', '1', '1', '2']);
    expect(JSON.stringify(results)).not.toContain('hunter2');
  });

  it('fetches a new token once after a 401 [S8.10]', async () => {
    const { issuer, revoked, call } = await setUp();
    revoked.add('Bearer hunter2-1');
    expect(await call()).toMatchObject({ kind: 'succeeded' });
    revoked.add('Bearer hunter2-2').add('Bearer hunter2-3');
    expect(await call()).toMatchObject({ kind: 'failed', reason: 'HTTPStatus' });
    expect(issuer.seen).toHaveLength(3);
  });

  it('does not reuse a token that has expired [S8.10]', async () => {
    const { issuer, call } = await setUp((_request, response) =>
      response.end('{"access_token": "short", "expires_in": 0.0001}'),
    );
    await call();
    await call();
    expect(issuer.seen).toHaveLength(2);
  });

  it('sends the client in the body if the endpoint rejects the header [S8.10]', async () => {
    const { call } = await setUp(({ body }, response) =>
      body.includes('client_secret=hunter2%26secret')
        ? response.end('{"access_token": "t0ken"}')
        : response.writeHead(400).end(),
    );
    expect(await call()).toMatchObject({ kind: 'succeeded' });
  });

  it.each([
    [
      401,
      '{"error": "invalid_client", "error_description": "bad hunter2&secret"}',
      failure('TokenFailed', 'invalid_client: bad [redacted]'),
    ],
    [200, '{"token": "hunter2-misplaced"}', failure('TokenFailed', 'without a bearer token')],
    [302, '', failure('TokenFailed', 'returned 302')],
    [503, 'busy', { kind: 'retry', reason: 'TokenFailed', round: 'Refused' }],
  ])('reports a token endpoint that returns %i %s [S8.10]', async (status, body, expected) => {
    const { api, call } = await setUp((_request, response) =>
      response.writeHead(status, { location: '/again' }).end(body),
    );
    const result = await call();
    expect(result).toMatchObject(expected);
    expect(JSON.stringify(result)).not.toContain('hunter2');
    expect(api.seen).toEqual([]);
  });

  it('checks the token endpoint against the policies and the Secret, even for a cached token [S8.12]', async () => {
    const { issuer, api, call } = await setUp();
    await call();
    const policy = policyFor('plans', [{ hosts: [new URL(api.url).host] }]);
    expect(await call({ attempt: { policy } })).toMatchObject(failure('PolicyRefused', 'tokenUrl'));
    // If a check failed to reject these hosts, the request would only reach the test's own issuer.
    const { port } = new URL(issuer.url);
    expect(await call({}, { tokenUrl: `http://0.0.0.0:${port}` })).toMatchObject(
      failure('EgressRefused', 'tokenUrl'),
    );
    const annotations = { [ANNOTATIONS.allowedHosts]: '127.0.0.1' };
    expect(await call({ annotations }, { tokenUrl: `http://localhost:${port}` })).toMatchObject(
      failure('SecretHostRefused', 'localhost'),
    );
    expect(issuer.seen).toHaveLength(1);
  });
});
