import { createServer } from 'node:https';
import { afterEach, describe, expect, it } from 'vitest';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../../../runtime/keys/x509.js';
import { signEksToken } from '../actions/http/aws-signature.js';
import { closeServers, createHttpAttempt, listen } from '../actions/http/testing/requests.js';
import { allowTokenUrl, egress, ROLE, startLoopbackCloud } from '../cloud/testing/loopback-cloud.js';
import { preflight } from '../preflight/preflight.js';
import { predictOutage } from '../preflight/survey.js';
import { createTargetConnector } from './target.js';
import type { TargetConnection } from './target.js';

afterEach(closeServers);

const kubeconfigSecretRef = { name: 'west' };
const decodeEksToken = (token: string) =>
  new URL(Buffer.from(token.split('k8s-aws-v1.')[1], 'base64url').toString());
const saying = (text: string) => ({ message: expect.stringContaining(text) });

async function setUp(user?: object) {
  const cloud = await startLoopbackCloud();
  const validity = validFor(new Date(), 3_600_000);
  const ca = await createCertificateAuthority('test', validity);
  const pair = await issueCertificate(ca, {
    commonName: 'west',
    usage: ['server'],
    hosts: ['127.0.0.1'],
    validity,
  });
  const [revoked, ports] = [new Set(), new Set()];
  const url = await listen(
    createServer(pair, ({ headers: { authorization }, socket }, response) => {
      ports.add(socket.remotePort);
      response.writeHead(revoked.has(authorization) ? 401 : 200).end(JSON.stringify(authorization));
    }),
  );
  const kubeconfig = JSON.stringify({
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    clusters: [
      {
        name: 'c',
        cluster: { server: url.replace('http:', 'https:'), 'certificate-authority-data': btoa(ca.cert) },
      },
    ],
    users: user && [{ name: 'u', user }],
  });
  const { kube, scope, signal } = createHttpAttempt({ url }, { secrets: { west: { kubeconfig } } });
  const reader = { kube, signal, namespace: 'plans' };
  const targets = createTargetConnector(egress);
  const oauth2 = { tokenUrl: cloud.url, clientAssertion: { clientId: 'app' } };
  const open = (auth: object = { oauth2 }, access = cloud.accessOf('dr')) =>
    targets.open({ kubeconfigSecretRef, auth }, scope, reader, access) as Promise<TargetConnection>;
  return { cloud, revoked, ports, oauth2, open, reader };
}

const readBearer = ({ kube }: TargetConnection, signal?: AbortSignal) =>
  kube.raw<string>({ method: 'GET', path: '/', signal });

it('sends the tokens of different accounts over one connection [S3.82]', async () => {
  const { cloud, ports, oauth2, open } = await setUp();
  const tokens = new Set();
  for (const account of ['one', 'two', 'three'])
    tokens.add(await readBearer(await open({ oauth2 }, cloud.accessOf(account))));
  expect([tokens.size, ports.size]).toEqual([3, 1]);
});

describe('target.auth [S13.6]', () => {
  it('signs an EKS token as botocore 1.43 does', async () => {
    const credentials = { accessKeyId: 'AKID', secretAccessKey: 'secret', sessionToken: 'a+b/c=' };
    const url = decodeEksToken(
      await signEksToken({
        clusterName: 'west',
        region: 'eu-west-1',
        credentials,
        time: new Date('2026-12-30T12:49:51Z'),
      }),
    );
    expect(url.origin + url.pathname).toBe('https://sts.eu-west-1.amazonaws.com/');
    expect(Object.fromEntries(url.searchParams)).toEqual({
      Action: 'GetCallerIdentity',
      Version: '2011-06-15',
      'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
      'X-Amz-Credential': 'AKID/20261230/eu-west-1/sts/aws4_request',
      'X-Amz-Date': '20261230T124951Z',
      'X-Amz-Expires': '60',
      'X-Amz-SignedHeaders': 'host;x-k8s-aws-id',
      'X-Amz-Security-Token': 'a+b/c=',
      'X-Amz-Signature': 'fd14d474e1c41c29dbe853f07396741dd969e752f537064b3e83dc6be5069a4c',
    });
  });

  it('signs a token for each EKS cluster with one session of the role', async () => {
    const { cloud, open } = await setUp();
    const tokenOf = async (clusterName: string) =>
      readBearer(await open({ eks: { ...ROLE, stsUrl: cloud.url, clusterName } }));
    const west = await tokenOf('west');
    expect(decodeEksToken(west).searchParams.get('X-Amz-Security-Token')).toBe('hunter2-1+session/=');
    expect(await tokenOf('east')).not.toBe(west);
    expect(cloud.forms).toHaveLength(1);
  });

  it('replaces a token that the cluster rejects', async () => {
    const { cloud, open, revoked } = await setUp();
    const target = await open();
    revoked.add(await readBearer(target));
    expect(await readBearer(target)).toBe('Bearer hunter2-2');
    expect(cloud.forms[0].client_assertion).toBe('hunter2.plans:dr.api://AzureADTokenExchange');
  });

  it('shares a connection only within an account, and while the policy allows it [S13.7]', async () => {
    const { cloud, open, oauth2 } = await setUp();
    const [own, other] = [await open(), await open({ oauth2 }, cloud.accessOf('other'))];
    expect(await open()).toBe(own);
    expect(other.identity).not.toBe(own.identity);
    expect(await readBearer(other)).not.toBe(await readBearer(own));
    const policy = allowTokenUrl(`${cloud.url}/other`);
    expect(await open({ oauth2 }, { ...cloud.accessOf('dr'), policy })).toMatchObject({
      reason: 'PolicyRefused',
    });
  });

  it.each([
    [{ exec: { command: 'plugin' } }, 'remove the user and set target.auth'],
    [{ token: 'static' }, 'has credentials, but target.auth is set'],
  ])('rejects a kubeconfig with the user %j', async (user, text) => {
    const { open } = await setUp(user);
    expect(await open()).toMatchObject({ reason: 'InvalidKubeconfig', ...saying(text) });
  });

  it.each([
    [503, 0],
    [401, 400],
  ])('reports status %i of the token endpoint with code %i [S13.8]', async (status, code) => {
    const { cloud, open } = await setUp();
    cloud.respond = (response) => response.writeHead(status).end();
    await expect(readBearer(await open())).rejects.toMatchObject({
      code,
      reason: 'TokenFailed',
      ...saying(cloud.url),
    });
  });

  it('stops waiting for a token when the request is cut off [S13.8]', async () => {
    const { cloud, open } = await setUp();
    const stop = new AbortController();
    cloud.respond = () => stop.abort(new Error('cut off'));
    await expect(readBearer(await open(), stop.signal)).rejects.toThrow('cut off');
  });
});

describe('checks before a run [S13.10]', () => {
  const snapshotOf = (...actions: object[]) =>
    takeSnapshot({
      plan: {
        metadata: { name: 'p', namespace: 'plans' },
        spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] },
      },
      execution: { spec: { operationType: 'Execute' } },
      lookup: () => ({ metadata: { name: 'w' }, spec: { actions } }),
    } as never).snapshot;
  const waitWith = (auth: object) => ({
    name: 'wait',
    type: 'Wait',
    wait: { for: { apiVersion: 'v1', kind: 'Pod', name: 'p' }, ready: true },
    target: { kubeconfigSecretRef, auth },
  });

  it('exchange tokens on a worker, and leave that untried elsewhere', async () => {
    const { cloud, oauth2, reader } = await setUp();
    cloud.respond = (response) => response.writeHead(401).end();
    const snapshot = snapshotOf(waitWith({ oauth2 }), {
      name: 'call',
      type: 'HTTP',
      http: { url: cloud.url, auth: { oauth2 } },
    });
    const check = async (access: object) => {
      const actions = await preflight({
        ...reader,
        ...cloud.accessOf('dr'),
        ...access,
        snapshot,
        egress,
        identity: 'dr',
      });
      return actions.flatMap(({ findings }) => findings.map(({ reason }) => reason));
    };
    expect(await check({ cloud: undefined })).toEqual(['NotTried', 'NotTried']);
    expect(await check({ cloud: undefined, policy: allowTokenUrl(`${cloud.url}/other`) })).toEqual([
      'PolicyRefused',
      'PolicyRefused',
    ]);
    expect(cloud.forms).toEqual([]);
    expect(await check({})).toEqual(['TokenFailed', 'TokenFailed']);
  });

  it('predict that a step fails without its token endpoint', async () => {
    const { cloud, oauth2, reader } = await setUp();
    const { forecast } = await predictOutage(snapshotOf(waitWith({ oauth2 })), [new URL(cloud.url).host], {
      ...reader,
      definitions: reader.kube,
    });
    expect(forecast.verdict).toBe('Fails');
  });
});
