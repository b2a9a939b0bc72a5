/** Cloud identity with real ServiceAccount tokens, which the token server verifies with the cluster's public keys. */
import { createPublicKey, verify } from 'node:crypto';
import type { JsonWebKey } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { closeServers, serve } from '../../activities/plan/actions/http/testing/requests.js';
import { requestAccountToken } from '../../activities/plan/cloud/account-token.js';
import { buildStsResponse } from '../../activities/plan/cloud/testing/sts.js';
import { API_VERSION } from '../../api/core/group.js';
import type { HttpAuth } from '../../api/plan/actions/http-credentials.js';
import type { Action, DRPlanExecutionSpec, DRPlanSpec } from '../../api/plan/types.js';
import { createAccount, grant } from '../support/accounts.js';
import { historyTexts } from '../support/histories.js';
import { startSecondCluster } from '../support/second-cluster.js';
import type { SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { componentUser } from '../support/shipped-rbac.js';
import { actionAt, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

/** The audience that the token server expects, by the parameter that carries the token. */
const AUDIENCES = {
  WebIdentityToken: 'sts.amazonaws.com',
  client_assertion: 'api://AzureADTokenExchange',
  subject_token: 'pool',
};
const AWS_SECRET = unique('aws-secret');

let stack: Stack;
let second: SecondCluster;
let issuer: string;
let api: Awaited<ReturnType<typeof serve>>;
/** A token that the second cluster accepts. */
let accessToken: string;
const received: string[] = [];

function isTrusted(token: string, audience: string, keys: JsonWebKey[]): boolean {
  const [header, payload, signature] = token.split('.');
  const isSigned = keys.some((key) =>
    verify(
      'sha256',
      Buffer.from(`${header}.${payload}`),
      { key: createPublicKey({ key, format: 'jwk' }), dsaEncoding: 'ieee-p1363' },
      Buffer.from(signature, 'base64url'),
    ),
  );
  const { sub, aud, exp, iat } = JSON.parse(Buffer.from(payload, 'base64url').toString()) as {
    sub: string;
    aud: string[];
    exp: number;
    iat: number;
  };
  return (
    isSigned &&
    sub === `system:serviceaccount:${stack.namespace}:dr` &&
    aud.join() === audience &&
    exp - iat === 600
  );
}

async function startTokenServer(): Promise<string> {
  const { keys } = await stack.kube.raw<{ keys: JsonWebKey[] }>({
    method: 'GET',
    path: '/openid/v1/jwks',
    headers: { accept: '*/*' },
  });
  const { url } = await serve(({ url: path, body }, response) => {
    if (path === '/silent') return;
    const form = new URLSearchParams(body);
    const [parameter, audience] = Object.entries(AUDIENCES).find(([name]) => form.has(name)) ?? ['', ''];
    const token = form.get(parameter);
    received.push(token);
    if (!isTrusted(token, audience, keys))
      response.writeHead(400).end(JSON.stringify({ error: 'invalid_grant', error_description: token }));
    else
      response.end(
        form.has('Action') ? buildStsResponse(AWS_SECRET) : JSON.stringify({ access_token: accessToken }),
      );
  });
  return url;
}

async function startTarget(): Promise<void> {
  second = await startSecondCluster();
  await createAccount(second.kube, { namespace: 'default', name: 'federated' }, [
    { apiGroups: [''], resources: ['configmaps'], verbs: ['*'] },
  ]);
  const { status } = await second.kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: '/api/v1/namespaces/default/serviceaccounts/federated/token',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  accessToken = status.token;
  const kubeconfig = stringify({ ...(parse(second.kubeconfig) as object), users: [] });
  await stack.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'west', namespace: stack.namespace },
    stringData: { kubeconfig },
  });
}

beforeAll(async () => {
  stack = await openStack('cloud');
  const { kube, namespace } = stack;
  issuer = await startTokenServer();
  api = await serve(({ headers }, response) =>
    response.end(headers['x-amz-security-token'] ?? headers.authorization),
  );
  const audiences = Object.values(AUDIENCES).map((name) => ({
    name,
    tokenUrls: [issuer, `${issuer}/silent`],
  }));
  await stack.create({
    apiVersion: API_VERSION,
    kind: 'DRPolicy',
    metadata: { name: namespace },
    spec: { namespaces: [namespace], audiences },
  });
  for (const name of ['dr', 'untrusted', 'ungranted'])
    await createAccount(kube, { namespace, name }, [
      { apiGroups: [''], resources: ['secrets'], resourceNames: ['west'], verbs: ['get'] },
    ]);
  const rule = {
    apiGroups: [''],
    resources: ['serviceaccounts/token'],
    resourceNames: ['dr', 'untrusted'],
    verbs: ['create'],
  };
  await grant(kube, { namespace, name: 'drover-worker-tokens' }, [rule], {
    kind: 'User',
    name: componentUser('worker'),
  });
  await startTarget();
}, 240_000);

afterAll(async () => {
  closeServers();
  await stack.kube.delete({ apiVersion: API_VERSION, kind: 'DRPolicy', name: stack.namespace });
  await stack.close();
  await second.close();
});

const exchange = (more = {}) => ({
  oauth2: { tokenUrl: issuer, audience: 'pool', tokenExchange: {}, ...more },
});
const call = (auth: HttpAuth): Action => ({
  name: unique('call'),
  type: 'HTTP',
  http: { url: api.url, auth, sensitive: false },
});
const configMap = { apiVersion: 'v1', kind: 'ConfigMap' };
const write = (name: string, auth = exchange()): Action => ({
  name,
  type: 'KubernetesResource',
  target: { kubeconfigSecretRef: { name: 'west' }, auth },
  resource: {
    operation: 'Apply',
    manifest: JSON.stringify({ ...configMap, metadata: { name, namespace: 'default' } }),
  },
});

async function run(
  actions: Action[],
  plan: Partial<DRPlanSpec> = {},
  spec: Partial<DRPlanExecutionSpec> = {},
) {
  const { metadata } = await stack.simplePlan(unique('plan'), actions, {
    plan: { serviceAccountName: 'dr', ...plan },
  });
  return stack.ended(await stack.execute(metadata.name, spec));
}

describe('a cloud identity', () => {
  it('authenticates requests in all three ways, and leaves no credential behind [S13.1] [S13.4] [S13.5] [S13.7]', async () => {
    const ended = await run([
      call({
        awsSigV4: {
          region: 'us-east-1',
          service: 'route53',
          roleArn: 'arn:aws:iam::111122223333:role/dr',
          stsUrl: issuer,
        },
      }),
      call({ oauth2: { tokenUrl: issuer, clientAssertion: { clientId: 'app' } } }),
      call(exchange()),
    ]);
    expect(ended.status?.phase).toBe('Succeeded');
    expect(api.seen.map(({ headers }) => headers.authorization)).toEqual([
      expect.stringContaining(`Credential=ASIA${AWS_SECRET}/`),
      `Bearer ${accessToken}`,
      `Bearer ${accessToken}`,
    ]);
    const events = await stack.kube.list({ apiVersion: 'v1', kind: 'Event' }, { namespace: stack.namespace });
    const visible = [
      JSON.stringify([ended, events]),
      await historyTexts(stack.temporal, ended.status.temporal.workflowId),
      await readFile(join(servers.dataDir, 'logs', 'worker.log'), 'utf8'),
    ].join();
    expect(visible).toContain('Bearer [redacted]');
    // The end of a token is its signature.
    expect(
      [AWS_SECRET, accessToken, ...received].filter((secret) => visible.includes(secret.slice(-40))),
    ).toEqual([]);
  });

  it('writes to a target, and reverts the write [S13.6]', async () => {
    const read = () => second.kube.get({ ...configMap, namespace: 'default', name: 'promoted' });
    const ended = await run([write('promoted')]);
    expect(ended.status?.phase).toBe('Succeeded');
    expect(await read()).toBeDefined();
    expect((await stack.ended(await stack.revert(ended))).status?.phase).toBe('Succeeded');
    expect(await read()).toBeUndefined();
  });

  it.each([
    ['untrusted', 'invalid_grant: [redacted]'],
    ['ungranted', 'grant the worker "create" on serviceaccounts/token'],
  ])('fails a run and a preview as the account %s [S13.7] [S13.10]', async (serviceAccountName, text) => {
    const failure = { reason: 'TokenFailed', message: expect.stringContaining(text) };
    expect(actionAt(await run([write('refused')], { serviceAccountName }), 0, 0, 0)).toMatchObject(failure);
    const preview = await run([call(exchange())], { serviceAccountName }, { runMode: 'Preview' });
    expect(preview.status?.preflight?.findings).toMatchObject([failure]);
  });

  it('is refused at admission for an audience that is not listed [S13.2]', async () => {
    await expect(run([call(exchange({ audience: 'other' }))])).rejects.toThrow(
      'audience "other" is not among the audiences',
    );
  });

  it('learns its own audience from the API server [S13.3]', async () => {
    const subject = { namespace: stack.namespace, name: 'dr', audience: 'https://kubernetes.default.svc' };
    expect(await requestAccountToken(stack.kube, subject, AbortSignal.timeout(30_000))).toMatchObject({
      reason: 'PolicyRefused',
    });
  });

  it('does not hold up an emergency while the token endpoint is silent [S13.8]', async () => {
    const emergency = { timeout: '2s', retryLimit: 0, tolerateFailure: true };
    const silent = { ...write('silent', exchange({ tokenUrl: `${issuer}/silent` })), emergency };
    const ended = await run([silent, call(exchange())], {}, { runMode: 'Emergency' });
    expect(actionAt(ended, 0, 0, 0)?.unreachable).toMatchObject({ kind: 'Cluster' });
    expect(actionAt(ended, 0, 0, 1)?.phase).toBe('Succeeded');
  });
});
