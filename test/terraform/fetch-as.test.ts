/**
 * A run reads from its cluster as its workspace's service account, and never reveals the secrets that it reads (T1.5,
 * T5.1, T5.5).
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { createIdentityCheck } from '../../activities/core/identity.js';
import { fetchRunInputs } from '../../activities/terraform/fetch/fetch.js';
import { openIacServer, type IacServer } from '../../activities/terraform/iac-server.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import type { RunPin } from '../../api/terraform/run-pin.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { createAccount } from '../support/accounts.js';
import { openActionTestEnvironment, type ActionTestEnvironment } from '../support/action-driver.js';
import { servers } from '../support/servers.js';
import { GIT_HOST, startGitServer, type GitServer } from './support/git-server.js';
import { expectOk, startTestStateServer, type TestStateServer } from './support/state-server.js';

const CANARY = 'canary-of-the-password';
const FILES = { files: { 'main.tf': 'variable "password" {}\nvariable "size" {}\n' } };
const READER = 'reader';

let folder: string;
let server: TestStateServer;
let iac: IacServer;
let git: GitServer;
let env: ActionTestEnvironment;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-fetch-as-'));
  server = await startTestStateServer({ folder: join(folder, 'server') });
  const text = await mintServerToken(server.keyring, { purpose: 'worker', id: '' });
  iac = await openIacServer({ url: server.url }, { kind: 'text', text });
  git = await startGitServer(join(folder, 'git'));
  env = await openActionTestEnvironment(servers.kubeconfig);
  const { kube, namespace } = env;
  const readable = { apiGroups: [''], resources: ['secrets', 'configmaps'], verbs: ['get'] };
  await createAccount(kube, { namespace, name: READER }, [readable]);
  await createAccount(kube, { namespace, name: 'nobody' }, []);
  const stringData = { username: 'user', password: CANARY };
  for (const [name, hosts] of [
    ['login', GIT_HOST],
    ['elsewhere', 'other.example.test'],
  ] as const)
    await kube.create({
      apiVersion: 'v1',
      kind: 'Secret',
      stringData,
      metadata: { name, namespace, annotations: { [ANNOTATIONS.allowedHosts]: hosts } },
    });
  await kube.create({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    data: { 'main.tf': FILES.files['main.tf'], size: '3' },
    metadata: { name: 'config', namespace },
  });
});
afterAll(async () => {
  iac.close();
  await server.close();
  await git.close();
  await env.close();
  await rm(folder, { recursive: true, force: true });
});

/** Fetches a run's inputs for a workspace in the test namespace. */
async function fetch(
  workspace: Partial<WorkspaceSpec>,
  { controllerIdentity = false, account }: { controllerIdentity?: boolean; account?: string } = {},
) {
  const run = randomUUID();
  const { kube, namespace } = env;
  const pin: RunPin = {
    run,
    workspace: randomUUID(),
    namespace,
    runName: 'one',
    workspaceName: 'network',
    type: 'plan_only',
    isDestroy: false,
    isReconcile: false,
    targets: [],
    replace: [],
    engine: { name: 'terraform', version: 'latest' },
    workdir: '',
    executionMode: 'local',
    planTimeoutMs: 60_000,
    applyTimeoutMs: 60_000,
    specs: {
      workspace: { configuration: FILES, serviceAccountName: READER, ...workspace },
      run: { workspaceRef: { name: 'network' } },
      remoteData: [],
      ...(account !== undefined && { account }),
    },
  };
  await expectOk(server.bridge('PUT', `/runs/v1/${run}/pin`, JSON.parse(JSON.stringify(pin))));
  const answer = await fetchRunInputs(
    {
      server: iac,
      cluster: { kube, confirmIdentity: createIdentityCheck(), controllerIdentity },
      egress: createEgressPolicy({ allowLoopback: true }, () =>
        Promise.resolve([{ address: '127.0.0.1', family: 4 }]),
      ),
      env: { ...process.env, GIT_SSL_CAINFO: git.caFile },
      pauseMs: 1,
    },
    run,
    new AbortController().signal,
  );
  // Whatever the outcome, the result that Temporal receives contains no secret.
  expect(JSON.stringify(answer)).not.toContain(CANARY);
  return { answer, run };
}

const secretVariable = (name: string, key: string): Partial<WorkspaceSpec> => ({
  variables: [{ key: 'password', valueFrom: { secretKeyRef: { name, key } } }],
});

describe("reading as the workspace's service account", () => {
  it('reads values from Secrets and ConfigMaps, and marks those from Secrets as sensitive [T5.1] [T5.5]', async () => {
    const { answer, run } = await fetch({
      variables: [
        { key: 'password', valueFrom: { secretKeyRef: { name: 'login', key: 'password' } } },
        { key: 'size', valueFrom: { configMapKeyRef: { name: 'config', key: 'size' } } },
      ],
    });
    expect(answer).toEqual({ kind: 'fetched', lineage: '', serial: 0 });
    const { bytes } = await server.worker('GET', `/runs/v1/${run}/artefact/variables`);
    expect(JSON.parse(bytes.toString('utf8'))).toMatchObject([
      { key: 'password', value: CANARY, sensitive: true },
      { key: 'size', value: '3', sensitive: false },
    ]);
  });

  it('reads a configuration from a ConfigMap [T5.1]', async () => {
    const { answer } = await fetch({ configuration: { configMapRef: { name: 'config' } } });
    expect(answer).toMatchObject({ kind: 'fetched' });
  });

  it('names the missing object or key [T5.1]', async () => {
    const cases: [Partial<WorkspaceSpec>, string, string][] = [
      [secretVariable('none', 'x'), 'SecretNotFound', '/none'],
      [secretVariable('login', 'token'), 'SecretNotFound', 'it has password, username'],
      [{ configuration: { configMapRef: { name: 'none' } } }, 'ConfigMapNotFound', '/none'],
    ];
    for (const [workspace, reason, text] of cases)
      expect((await fetch(workspace)).answer).toMatchObject({
        kind: 'refused',
        reason,
        message: expect.stringContaining(text),
      });
  });

  it("uses the installation's default account if the workspace has none, and never exceeds its permissions [T5.1]", async () => {
    const secret = { ...secretVariable('login', 'password'), serviceAccountName: undefined };
    expect((await fetch(secret, { account: READER })).answer).toMatchObject({ kind: 'fetched' });
    const { answer } = await fetch(secret, { account: 'nobody', controllerIdentity: true });
    expect(answer).toMatchObject({ kind: 'refused', reason: 'Forbidden' });
  });

  it('reads nothing without permission or without a service account [T5.1]', async () => {
    const secret = secretVariable('login', 'password');
    const { answer } = await fetch({ ...secret, serviceAccountName: 'nobody' });
    expect(answer).toMatchObject({ kind: 'refused', reason: 'Forbidden' });
    expect((await fetch({ ...secret, serviceAccountName: undefined })).answer).toMatchObject({
      reason: 'NoServiceAccount',
    });
    expect((await fetch({ serviceAccountName: 'system:admin' })).answer).toMatchObject({
      reason: 'NoServiceAccount',
    });
  });
});

describe('git credentials', () => {
  const at = (name: string): Partial<WorkspaceSpec> => ({
    configuration: { git: { url: git.url, ref: 'main', credentialsSecretRef: { name } } },
  });

  it('are sent to the git host, and appear in no process arguments or environment [T5.2] [T5.5]', async () => {
    await git.commit(FILES.files);
    const expected = `Basic ${Buffer.from(`user:${CANARY}`).toString('base64')}`;
    const seen: string[] = [];
    git.intercept = (request, response) => {
      if (request.headers.authorization === expected) return false;
      void readGitProcesses().then((texts) => {
        seen.push(...texts);
        response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end();
      });
      return true;
    };
    const { answer } = await fetch(at('login'));
    expect(answer).toMatchObject({ kind: 'fetched', commit: expect.stringMatching(/^[0-9a-f]{40}$/) });
    expect(git.requests.some(({ authorization }) => authorization === expected)).toBe(true);
    expect(seen.some((text) => text.includes('.helper'))).toBe(true);
    expect(seen.filter((text) => text.includes(CANARY))).toEqual([]);
  });

  it('appear in no message when they are rejected or not allowed for the host [T5.5]', async () => {
    git.intercept = (_, response) => {
      response.writeHead(401, { 'www-authenticate': `Basic realm="${CANARY}"` }).end(CANARY);
      return true;
    };
    expect((await fetch(at('login'))).answer).toMatchObject({ kind: 'refused', reason: 'FetchFailed' });
    git.requests.length = 0;
    expect((await fetch(at('elsewhere'))).answer).toMatchObject({ reason: 'SecretHostRefused' });
    expect(git.requests).toEqual([]);
  });
});

/** Returns the arguments and environment of every git process. */
async function readGitProcesses(): Promise<string[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const texts = await Promise.all(
    pids.map(async (pid) => {
      const [args, variables] = await Promise.all(
        ['cmdline', 'environ'].map((file) => readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '')),
      );
      return args!.includes('git') ? [args!, variables!] : [];
    }),
  );
  return texts.flat();
}
