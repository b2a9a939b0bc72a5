/** Whole runs of private repositories, with real git, sshd and engines (T23). */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { createGitRepository, type LocalRepository } from '../../demo/git-server.js';
import { dataPaths } from '../../local/data/paths.js';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { openStack, poll, unique, type Stack } from '../support/stack.js';
import { repairStack, restartDeadComponents, stop } from '../support/stack-processes.js';
import { startGitServer, type GitServer } from './support/git-server.js';
import { ensureRealProviders } from './support/real-providers.js';
import { generateSshKey, startSshServer, type SshServer } from './support/ssh-server.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

const PASSWORD = 'canary-of-the-git-password';
const LOGIN = `Basic ${Buffer.from(`reader:${PASSWORD}`).toString('base64')}`;

let folder: string;
let stack: Stack;
let tf: WorkspaceHelpers;
let https: GitServer;
let ssh: SshServer;
let modules: LocalRepository;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-git-sources-'));
  https = await startGitServer(folder);
  ssh = await startSshServer(join(folder, 'ssh'));
  modules = await createGitRepository(folder, 'team/modules');
  await modules.commit({ 'net/main.tf': 'output "name" { value = "from the private module" }' });
  const { workerEnv } = await ensureRealProviders();
  await stop('worker');
  await restartDeadComponents({}, { ...workerEnv, GIT_SSL_CAINFO: https.caFile });
  stack = await openStack('tf-git');
  tf = createWorkspaceHelpers(stack);
  const readSecrets = { apiGroups: [''], resources: ['secrets'], verbs: ['get'] };
  await createAccount(stack.kube, { namespace: stack.namespace, name: 'git' }, [readSecrets]);
}, 600_000);
afterAll(async () => {
  await Promise.all([stack.close(), https.close(), ssh.close()]);
  await repairStack();
  await rm(folder, { recursive: true, force: true });
});
beforeEach(() => {
  https.requests.length = 0;
  https.intercept = (request, response) => {
    if (request.headers.authorization === LOGIN) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
    return true;
  };
});

const useModule = (source: string): string => `
module "net" { source = "git::${source}//net?ref=main" }
resource "terraform_data" "thing" { input = module.net.name }
output "name" { value = module.net.name }
`;

async function createRepository(
  files: Record<string, string>,
): Promise<LocalRepository & { httpsUrl: string }> {
  const name = `team/${unique('infra')}`;
  const repository = await createGitRepository(folder, name);
  await repository.commit(files, 'Add the \u001b[31mnetwork\u001b[0m\n\nwith a body');
  return { ...repository, httpsUrl: `${https.origin('localhost')}/${name}` };
}

/** Starts a run of a new workspace, whose credentials are a Secret with these keys. */
async function startRun(url: string, stringData: Record<string, string>, spec: Partial<WorkspaceSpec> = {}) {
  const name = unique('login');
  const metadata = { name, namespace: stack.namespace };
  await stack.kube.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  const configuration = { git: { url, ref: 'main', credentialsSecretRef: { name } } };
  return tf.start(await tf.workspace('', { serviceAccountName: 'git', configuration, ...spec }));
}

const login = { username: 'reader', password: PASSWORD };
const sshLogin = (more: Record<string, string> = {}): Record<string, string> => ({
  'ssh-privatekey': ssh.privateKey,
  known_hosts: `${ssh.knownHosts('localhost')}\n${ssh.knownHosts('127.0.0.1')}`,
  ...more,
});

/** Starts a task that never answers. @returns its entry, and a function that downloads what the task may read */
async function createDownloadingTask() {
  const service = await startRecorder();
  onTestFinished(() => service.close());
  const name = unique('task');
  await tf.create('RunTask', name, { endpointUrl: `${service.url}/task` });
  async function download(): Promise<string> {
    const readRequest = () =>
      service.requests
        .map(({ body }) => JSON.parse(body) as Record<string, string>)
        .find(({ stage }) => stage !== 'test');
    const { configuration_version_download_url: url = '', access_token: token } = (await poll(readRequest))!;
    const response = await fetch(url, { headers: { authorization: `Bearer ${token}` } });
    return gunzipSync(await response.arrayBuffer()).toString('utf8');
  }
  return { runTasks: [{ name, stages: ['pre_plan' as const] }], download };
}

const cancel = (run: string) => tf.annotate('TerraformRun', run, { 'iac.drover.dev/cancel': 'true' });

it.each(['terraform', 'opentofu'] as const)(
  '%s applies a private module with the credentials of the repository, also after a force-push [T23.3] [T23.6] [T24.9]',
  async (engine) => {
    const repository = await createRepository({
      'envs/prod/main.tf': useModule(`${https.origin('localhost')}/team/modules.git`),
    });
    const commit = await repository.git('rev-parse', 'HEAD');
    const run = await startRun(repository.httpsUrl, login, {
      engine,
      workdir: './envs/prod/',
      autoApply: false,
    });
    const { planDigest = '', vcs } = await tf.until(
      run,
      ({ phase }) => phase === 'apply_pending' || phase === 'failed',
    );
    expect(vcs).toEqual({ commit, branch: 'main', message: 'Add the network' });

    // The plan's directory is what is stored and applied.
    const uid = (await tf.get('TerraformRun', run))?.metadata.uid ?? '';
    const operation = join(dataPaths(servers.dataDir).server.work, 'ops', `${uid}-plan-1`);
    const stored = await readdir(join(operation, 'work'), { recursive: true, withFileTypes: true });
    const files = stored.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
    expect(files.some((file) => file.endsWith('net/main.tf'))).toBe(true);
    for (const file of files) expect(await readFile(file, 'utf8')).not.toContain(PASSWORD);
    expect(await readdir(operation)).not.toContain('git-credentials');

    await repository.git('checkout', '--quiet', '--orphan', 'other');
    await repository.commit({ 'envs/prod/main.tf': 'output "name" { value = "never approved" }' });
    await repository.git('branch', '-M', 'main');
    await tf.annotate('TerraformRun', run, { 'iac.drover.dev/approve': planDigest });
    expect(await tf.ended(run)).toMatchObject({
      phase: 'applied',
      outputs: { name: '"from the private module"' },
    });
    const { out } = await drover('tf', 'logs', run, '-n', stack.namespace);
    expect(out).toContain('terraform_data.thing');
    expect(out).not.toContain(PASSWORD);
  },
);

it('a module on another host gets no credentials [T23.3]', async () => {
  const { httpsUrl } = await createRepository({
    'main.tf': useModule(`${https.origin('127.0.0.1')}/team/modules.git`),
  });
  expect(await tf.ended(await startRun(httpsUrl, login))).toMatchObject({
    reason: 'InitFailed',
    message: expect.stringContaining('could not read Username'),
  });
  const asked = https.requests.filter(({ url }) => url.startsWith('/team/modules'));
  expect(new Set(asked.map(({ authorization }) => authorization))).toEqual(new Set([undefined]));
});

it('a repository, its submodule and a module are fetched over SSH [T23.1] [T23.3]', async () => {
  const repository = await createRepository({
    '.gitmodules': '[submodule "m"]\npath = vendor\nurl = ../modules\n',
    'main.tf': `${useModule(ssh.url('localhost', modules.tree))}\nmodule "vendored" { source = "./vendor/net" }`,
  });
  await repository.git(
    'update-index',
    '--add',
    '--cacheinfo',
    `160000,${await modules.git('rev-parse', 'HEAD')},vendor`,
  );
  await repository.git('commit', '--quiet', '-m', 'Add a submodule');
  expect(await tf.ended(await startRun(ssh.url('localhost', repository.tree), sshLogin()))).toMatchObject({
    phase: 'applied',
    outputs: { name: '"from the private module"' },
  });
});

it('the SSH key is not offered to another host, even if that host is known [T23.3]', async () => {
  const { tree } = await createRepository({ 'main.tf': useModule(ssh.url('127.0.0.1', modules.tree)) });
  const before = ssh.log().length;
  expect(await tf.ended(await startRun(ssh.url('localhost', tree), sshLogin()))).toMatchObject({
    reason: 'InitFailed',
    message: expect.stringContaining('Permission denied'),
  });
  // The worker logs in to look up the branch and to fetch it.
  expect(
    ssh
      .log()
      .slice(before)
      .match(/Accepted publickey/g),
  ).toHaveLength(2);
});

it('an unknown or changed host key, or a wrong private key, gives the cause and the fix [T23.1] [T23.2]', async () => {
  const url = ssh.url('localhost', modules.tree);
  const other = await generateSshKey(join(folder, 'other-key'));
  const host = `[localhost]:${ssh.port}`;
  const before = ssh.log().length;
  const cases: [Record<string, string>, string, string][] = [
    [
      sshLogin({ known_hosts: ssh.knownHosts('elsewhere') }),
      'Host key verification failed',
      `add ${host} to the key known_hosts`,
    ],
    [sshLogin({ known_hosts: `${host} ${other.publicKey}` }), 'HAS CHANGED', `replace the entry ${host}`],
    [sshLogin({ 'ssh-privatekey': other.privateKey }), 'Permission denied', 'read access to the repository'],
    [sshLogin({ 'ssh-privatekey': 'not a key' }), 'Load key', 'without a passphrase'],
    [{ 'ssh-privatekey': ssh.privateKey }, 'has no key "known_hosts"', 'it has ssh-privatekey'],
  ];
  for (const [secret, cause, fix] of cases) {
    const { phase, message } = await tf.ended(await startRun(url, secret));
    expect([phase, message, message]).toEqual([
      'failed',
      expect.stringContaining(cause),
      expect.stringContaining(fix),
    ]);
  }
  expect(ssh.log().slice(before)).not.toContain('Accepted');
});

it("a run task downloads neither the git credentials nor another workspace's outputs [T10.2] [T23.3]", async () => {
  const outputs =
    'output "host" { value = "db" }\noutput "token" {\nvalue = "canary-of-the-output"\nsensitive = true\n}';
  const source = await tf.workspace(outputs, { outputsSharing: 'all' });
  expect(await tf.ended(await tf.start(source))).toMatchObject({ phase: 'applied' });
  const { runTasks, download } = await createDownloadingTask();
  const { httpsUrl } = await createRepository({
    'main.tf': useModule(`${https.origin('localhost')}/team/modules.git`),
    'remote.tf': 'output "host" { value = data.terraform_remote_state.secrets.outputs.host }',
  });
  const run = await startRun(httpsUrl, login, {
    runTasks,
    remoteData: [{ dataName: 'secrets', sourceWorkspace: source }],
  });
  const archive = await download();
  expect(archive).toContain('data.terraform_remote_state.secrets');
  expect(archive).not.toContain('canary');
  await cancel(run);
});
