/** Drover and the real kubectl read the same kubeconfigs, and the API server reports who each of them is. */
import { execFile } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openCluster } from '../../client/cli/core/cluster.js';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { readKubeconfigFiles } from '../../kube/kubeconfig-files.js';
import { lookupPrograms } from '../../local/index.js';
import { openUserCluster } from '../../local/user-cluster.js';
import { servers } from '../support/servers.js';
import { unique } from '../support/stack.js';

const EXEC_API = 'client.authentication.k8s.io/v1';
const namespace = unique('kubeconfig');
const tokens: Record<string, string> = {};
let cluster: Record<string, unknown>;
let folder: string;

beforeAll(async () => {
  const admin = createKubeClient(loadKubeConfig({ file: servers.kubeconfig }));
  cluster = readKubeconfigFiles([servers.kubeconfig]).clusters[0]!.cluster;
  await admin.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (const name of ['staging', 'prod']) {
    await admin.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name } });
    const { status } = await admin.raw<{ status: { token: string } }>({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
    });
    tokens[name] = status.token;
  }
});
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kubeconfig-'));
});

async function write(name: string, content: string | object): Promise<string> {
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

/** Context, cluster and user all have the given name. */
const kubeconfig = (name: string, user: object = { token: tokens[name] }, current = name) => ({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': current,
  contexts: [{ name, context: { cluster: name, user: name } }],
  clusters: [{ name, cluster }],
  users: [{ name, user }],
});

/** Writes a plugin that logs each call, and returns the status stored in `status.json`. */
async function writePlugin(status: object): Promise<object> {
  await write('status.json', status);
  const path = await write(
    'configs/bin/plugin.cjs',
    `#!${process.execPath}
const fs = require('node:fs');
fs.appendFileSync('${folder}/calls', process.env.KUBERNETES_EXEC_INFO.trim() + '\\n');
console.error('note from the plugin');
const status = JSON.parse(fs.readFileSync('${folder}/status.json', 'utf8'));
console.log(JSON.stringify({ apiVersion: '${EXEC_API}', kind: 'ExecCredential', status }));`,
  );
  await chmod(path, 0o755);
  return {
    apiVersion: EXEC_API,
    command: './bin/plugin.cjs',
    interactiveMode: 'Never',
    provideClusterInfo: true,
  };
}

const pluginCalls = async (): Promise<unknown[]> =>
  (await readFile(join(folder, 'calls'), 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);

const accountOf = (username: string): string => username.split(':').at(-1)!;

async function whoIs(kube: KubeClient): Promise<string> {
  const { status } = await kube.raw<{ status: { userInfo: { username: string } } }>({
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
  });
  return accountOf(status.userInfo.username);
}

async function askKubectl(files: string[]) {
  const { found } = await lookupPrograms(['kubectl'], process.env);
  const env = { PATH: process.env.PATH, HOME: folder, KUBECONFIG: files.join(delimiter) };
  const run = async (...args: string[]) =>
    (await promisify(execFile)(found.kubectl!.path, args, { env })).stdout.trim();
  return {
    context: await run('config', 'current-context'),
    user: accountOf(await run('auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}')),
  };
}

const connect = (files: string[]) =>
  openCluster(
    { useCurrentCluster: true, dataDir: folder },
    { env: { KUBECONFIG: files.join(delimiter) }, asKubectlPlugin: false },
  );

describe('Drover selects the same context and user as kubectl', () => {
  const staging = () => write('staging', kubeconfig('staging'));
  const prod = () => write('prod', kubeconfig('prod'));
  const withUser = async (user: object) => [await write('configs/config', kubeconfig('main', user))];

  it.each<[string, string, string, () => Promise<string[]>]>([
    ['staging:prod', 'staging', 'staging', () => Promise.all([staging(), prod()])],
    ['prod:staging', 'prod', 'prod', () => Promise.all([prod(), staging()])],
    ['a missing file first', 'prod', 'prod', async () => [join(folder, 'missing'), await prod()]],
    [
      'an empty file and an empty entry',
      'prod',
      'prod',
      async () => [await write('empty', ''), '', await prod()],
    ],
    ['the same file twice', 'prod', 'prod', async () => [await prod(), await prod()]],
    [
      'the current context in the second file',
      'prod',
      'prod',
      async () => [await write('first', kubeconfig('staging', undefined, '')), await prod()],
    ],
    [
      'the same names in two files',
      'prod',
      'staging',
      async () => [await write('first', kubeconfig('prod', { token: tokens.staging })), await prod()],
    ],
    [
      'the user in another file than the context',
      'prod',
      'prod',
      async () => [await write('first', { ...kubeconfig('prod'), users: null }), await prod()],
    ],
    [
      'an unused cluster without a server',
      'prod',
      'prod',
      async () => [await prod(), await write('broken', { clusters: [{ name: 'x', cluster: {} }] })],
    ],
    [
      'a relative tokenFile that ends with a newline',
      'main',
      'prod',
      async () => (await write('configs/token', `${tokens.prod}\n`), withUser({ tokenFile: 'token' })),
    ],
    [
      'both a token and a tokenFile',
      'main',
      'prod',
      async () => withUser({ token: tokens.staging, tokenFile: await write('token', tokens.prod!) }),
    ],
    [
      'a relative plugin',
      'main',
      'prod',
      async () => withUser({ exec: await writePlugin({ token: tokens.prod }) }),
    ],
    [
      'both a token and a plugin',
      'main',
      'staging',
      async () => withUser({ token: tokens.staging, exec: await writePlugin({ token: tokens.prod }) }),
    ],
  ])('with %s', async (_, context, user, prepare) => {
    const files = await prepare();
    expect(await askKubectl(files)).toEqual({ context, user });
    const connection = await connect(files);
    expect({ context: connection.context, user: await whoIs(connection.kube) }).toEqual({ context, user });
  });

  it('in the kubeconfig that "up" writes for its components', async () => {
    await write('configs/token', tokens.staging!);
    vi.stubEnv('KUBECONFIG', [...(await withUser({ tokenFile: 'token' })), await prod()].join(delimiter));
    onTestFinished(() => void vi.unstubAllEnvs());
    const file = await write('data/kubeconfig', (await openUserCluster('current')).kubeconfig);
    expect(await askKubectl([file])).toEqual({ context: 'main', user: 'staging' });
    expect(await whoIs(createKubeClient(loadKubeConfig({ file })))).toBe('staging');
  });
});

describe('a token file', () => {
  const open = async () =>
    (await connect([await write('config', kubeconfig('main', { tokenFile: 'token' }))])).kube;

  it('is read again after a minute', async () => {
    await write('token', tokens.staging!);
    const kube = await open();
    expect(await whoIs(kube)).toBe('staging');
    await write('token', tokens.prod!);
    expect(await whoIs(kube)).toBe('staging');
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 61_000 });
    onTestFinished(() => void vi.useRealTimers());
    expect(await whoIs(kube)).toBe('prod');
  });

  it('is named in the error if it is missing', async () => {
    await expect(whoIs(await open())).rejects.toThrow(`cannot read token file ${folder}/token`);
  });
});

describe('a credential plugin', () => {
  const configure = (exec: object) => write('configs/config', kubeconfig('main', { exec }));

  it('receives the same KUBERNETES_EXEC_INFO as from kubectl', async () => {
    const file = await configure(await writePlugin({ token: tokens.prod }));
    await askKubectl([file]);
    await whoIs((await connect([file])).kube);
    const calls = await pluginCalls();
    expect(calls[0]).toMatchObject({ spec: { cluster: { server: cluster.server } } });
    expect(calls.at(-1)).toEqual(calls[0]);
  });

  it('runs once for concurrent requests, and again after a 401', async () => {
    const { kube } = await connect([await configure(await writePlugin({ token: tokens.prod }))]);
    expect(new Set(await Promise.all(Array.from({ length: 8 }, () => whoIs(kube))))).toEqual(
      new Set(['prod']),
    );
    expect(await pluginCalls()).toHaveLength(1);

    const rejected = await connect([await configure(await writePlugin({ token: 'revoked' }))]);
    await expect(whoIs(rejected.kube)).rejects.toMatchObject({ code: 401 });
    await write('status.json', { token: tokens.staging });
    expect(await whoIs(rejected.kube)).toBe('staging');
  });

  it('runs again when its credentials expire, and may return a client certificate', async () => {
    const expirationTimestamp = '2020-01-01T00:00:00Z';
    const { kube } = await connect([
      await configure(await writePlugin({ token: tokens.prod, expirationTimestamp })),
    ]);
    expect(await whoIs(kube)).toBe('prod');
    const admin = loadKubeConfig({ file: servers.kubeconfig });
    const { certData, certFile, keyData, keyFile } = admin.getCurrentUser()!;
    const pem = async (data?: string, file?: string) =>
      data ? Buffer.from(data, 'base64').toString() : readFile(file!, 'utf8');
    await write('status.json', {
      clientCertificateData: await pem(certData, certFile),
      clientKeyData: await pem(keyData, keyFile),
    });
    expect(await whoIs(kube)).toBe(await whoIs(createKubeClient(admin)));
  });

  it('writes to the stderr of the command line', async () => {
    const file = await configure(await writePlugin({}));
    await expect(
      promisify(execFile)(process.execPath, ['bin/drover.js', 'get', 'plans', '--kubeconfig', file]),
    ).rejects.toMatchObject({
      code: 3,
      stderr: expect.stringMatching(/note from the plugin.*returned neither a token nor a certificate/s),
    });
  });

  it('is reported with its install hint if it is missing', async () => {
    const file = await configure({
      apiVersion: EXEC_API,
      command: './absent',
      installHint: 'Install it with apt.',
    });
    await expect(whoIs((await connect([file])).kube)).rejects.toThrow(
      'it was not found; Install it with apt.',
    );
  });
});
