/** Runs from version control, end to end: a real Gitea sends the webhooks and receives the commit statuses (T24). */
import { createHmac } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { VcsSpec } from '../../api/terraform/schema/vcs.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { createGitRepository } from '../../demo/git-server.js';
import { reservePort } from '../../scripts/test-port.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { VCS_WORKFLOW } from '../../workflows/terraform/contract/vcs.js';
import { createAccount, grant } from '../support/accounts.js';
import { pollFor } from '../support/poll.js';
import { condition, openStack, unique, type Stack } from '../support/stack.js';
import { repairStack, restartDeadComponents, stop } from '../support/stack-processes.js';
import { GITEA_PASSWORD, startGitea, type Gitea } from './support/gitea.js';
import { getRejectionMessage, iacObjects } from './support/iac-objects.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';
import { ensureCondaPackage } from '../../scripts/conda-package.js';

const SECRET = 'secret-of-the-webhook';
const CANARY = 'canary-of-the-variable';

let folder: string;
let gitea: Gitea;
let stack: Stack;
let tf: WorkspaceHelpers;
let port: number;
const startComponents = () =>
  restartDeadComponents(
    { DROVER_VCS_WEBHOOK_PORT: String(port) },
    { GIT_SSL_CAINFO: gitea.caFile, NODE_EXTRA_CA_CERTS: gitea.caFile },
  );
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-vcs-'));
  gitea = await startGitea(join(folder, 'gitea'));
  port = await reservePort();
  await Promise.all([stop('bridge'), stop('worker')]);
  await startComponents();
  stack = await openStack('tf-vcs');
  tf = createWorkspaceHelpers(stack);
  const { kube, namespace } = stack;
  await createAccount(kube, { namespace, name: 'git' }, [
    { apiGroups: [''], resources: ['secrets'], verbs: ['get'] },
  ]);
  const scopes = ['write:repository', 'write:issue', 'read:user'];
  const { sha1: token } = await gitea.api<{ sha1: string }>('POST', '/users/team/tokens', {
    name: 'drover',
    scopes,
  });
  const stringData = { username: 'team', password: token, token, webhook: SECRET, wrong: 'not-a-token' };
  await kube.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'git', namespace }, stringData });
}, 600_000);
afterAll(async () => {
  await gitea.close();
  await stack.close();
  await repairStack();
  await rm(folder, { recursive: true, force: true });
});

const things = (count: number): Record<string, string> => ({
  'modules/things/main.tf': `variable "input" {}\nresource "terraform_data" "thing" {\ncount = ${count}\ninput = var.input\n}`,
});
const MAIN =
  'variable "password" { sensitive = true }\nmodule "things" {\nsource = "../../modules/things"\ninput = var.password\n}';
const WEBHOOK: VcsSpec = {
  provider: 'gitea',
  webhookSecretRef: { name: 'git', key: 'webhook' },
  statusTokenSecretRef: { name: 'git', key: 'token' },
};
const webhookUrl = (): string => `http://127.0.0.1:${port}/vcs/v1/${stack.namespace}`;

/** Creates a repository and a workspace of the same name, and waits for the first check. */
async function createProject(spec: Partial<WorkspaceSpec>, { hasWebhook = true } = {}) {
  const name = unique('infra');
  const url = `${gitea.origin}/team/${name}`;
  await gitea.api('POST', '/user/repos', { name });
  const local = await createGitRepository(folder, name);
  await local.git('config', 'http.sslCAInfo', gitea.caFile);
  async function push(branch = 'main', owner = 'team'): Promise<string> {
    const remote = `${gitea.origin.replace('//', `//${owner}:${GITEA_PASSWORD}@`)}/${owner}/${name}`;
    await local.git('push', '--quiet', '--force', remote, `HEAD:refs/heads/${branch}`);
    return local.git('rev-parse', 'HEAD');
  }
  await local.commit({ 'envs/prod/main.tf': MAIN, ...things(0) });
  const first = await push();
  // Gitea handles a push in the background, and must not report this one to the webhook that is added next.
  await pollFor(
    'the first push',
    async () => !(await gitea.api<{ empty: boolean }>('GET', `/repos/team/${name}`)).empty,
  );
  const configuration = { git: { url, ref: 'main', credentialsSecretRef: { name: 'git' } } };
  const variables = [{ key: 'password', value: CANARY, sensitive: true }];
  await tf.workspace(
    '',
    { serviceAccountName: 'git', workdir: 'envs/prod', configuration, variables, ...spec },
    name,
  );
  const seen = (commit: string) =>
    tf.untilWorkspace(name, ({ status }) => status?.vcs?.commit === commit && !status.vcs.pending);
  await seen(first);
  const config = { url: webhookUrl(), content_type: 'json', secret: SECRET };
  if (hasWebhook)
    await gitea.api('POST', `/repos/team/${name}/hooks`, {
      type: 'gitea',
      active: true,
      events: ['push', 'pull_request'],
      config,
    });
  const listRuns = async (): Promise<TerraformRun[]> => {
    const type = { apiVersion: TERRAFORM_API, kind: 'TerraformRun' };
    const { items } = await stack.kube.list<TerraformRun>(type, { namespace: stack.namespace });
    return items.filter((run) => run.spec.workspaceRef.name === name);
  };
  const runOf = async (commit: string): Promise<string> =>
    (await pollFor('a run', async () => (await listRuns()).find((run) => run.spec.vcs?.commit === commit)))
      .metadata.name;
  /** Waits for a status in this state. @returns all statuses, oldest first */
  const statusesOf = (commit: string, last: string) =>
    pollFor(`the status ${last}`, async () => {
      type Status = { id: number; status: string; description: string; context: string };
      const all = await gitea.api<Status[]>('GET', `/repos/team/${name}/statuses/${commit}`);
      return all.some(({ status }) => status === last) && all.sort((one, other) => one.id - other.id);
    });
  return { ...local, name, url, first, push, seen, listRuns, runOf, statusesOf };
}

/** Sends what Gitea would send for a push. */
async function deliverPush(url: string, after: string, secret = SECRET) {
  const body = JSON.stringify({ ref: 'refs/heads/main', after, repository: { clone_url: `${url}.git` } });
  const signature = createHmac('sha256', secret).update(body).digest('hex');
  const headers = { 'x-gitea-event': 'push', 'x-gitea-signature': signature };
  const response = await fetch(webhookUrl(), { method: 'POST', headers, body });
  return { status: response.status, ...((await response.json()) as { reason: string; message: string }) };
}

it('a push starts one run for its commit, and an unrelated, repeated or late one starts none [T24.2] [T24.3] [T24.7] [T24.9]', async () => {
  const project = await createProject({ vcs: WEBHOOK });
  await project.commit({ 'README.md': 'unrelated' });
  await project.seen(await project.push());
  await project.commit(things(2), 'Add `things` $(id) <b>');
  const commit = await project.push();
  const run = await project.runOf(commit);
  expect(await tf.ended(run)).toMatchObject({
    phase: 'applied',
    requester: 'system:drover',
    vcs: {
      commit,
      branch: 'main',
      message: 'Add `things` $(id) <b>',
      commitUrl: `${project.url}/commit/${commit}`,
    },
  });
  expect((await project.statusesOf(commit, 'success')).at(-1)).toMatchObject({
    context: `drover/${stack.namespace}/${project.name}`,
    description: `Applied: 2 to create, 0 to change, 0 to destroy (run ${run})`,
  });
  for (const again of [commit, project.first])
    expect(await deliverPush(project.url, again)).toMatchObject({ status: 202 });
  expect(condition(await project.seen(commit), 'VcsReady')).toMatchObject({ status: 'True' });
  expect(await project.listRuns()).toHaveLength(1);
});

it('a bad signature and another repository are rejected with the cause [T24.4] [T24.5] [SEC19]', async () => {
  const project = await createProject({ vcs: WEBHOOK }, { hasWebhook: false });
  await project.commit(things(1));
  const commit = await project.push();
  expect(await deliverPush(project.url, commit, 'other')).toMatchObject({
    status: 401,
    reason: 'BadSignature',
  });
  expect(await deliverPush(`${project.url}-other`, commit)).toMatchObject({
    status: 422,
    reason: 'OtherRepository',
  });
  expect(await deliverPush(project.url, '--all')).toMatchObject({ status: 400, reason: 'InvalidBody' });
  // Deliveries are recorded before the response.
  expect((await tf.untilWorkspace(project.name, () => true)).status?.vcs).toMatchObject({
    commit: project.first,
    checks: 1,
  });

  await tf.change('Workspace', project.name, { vcs: { webhookSecretRef: { name: 'absent' } } });
  await project.runOf(commit);
  await deliverPush(project.url, commit);
  expect(await tf.event(project.name, 'WebhookSecretUnreadable')).toContain('/absent does not exist');
});

it('a pull request is planned and gets a status without values, and a fork starts nothing [T24.6] [T24.7]', async () => {
  const project = await createProject({ vcs: WEBHOOK });
  const branch = 'fix/$(id)&"<b>';
  const open = (head: string, user?: 'visitor') =>
    gitea.api<{ number: number; html_url: string }>(
      'POST',
      `/repos/team/${project.name}/pulls`,
      { base: 'main', head, title: 'a' },
      user,
    );
  await gitea.api('POST', `/repos/team/${project.name}/forks`, {}, 'visitor');
  await project.commit(things(1));
  await project.push('fork', 'visitor');
  await open('visitor:fork', 'visitor');
  expect(await tf.event(project.name, 'ForkIgnored')).toContain('IncludeForks');

  await project.commit(things(3));
  const commit = await project.push(branch);
  const { number, html_url: url } = await open(branch);
  const run = await project.runOf(commit);
  expect(await tf.ended(run)).toMatchObject({
    phase: 'success',
    vcs: { commit, branch, pullRequest: { number, url } },
  });
  expect((await project.statusesOf(commit, 'success')).slice(-2)).toMatchObject([
    { status: 'pending' },
    { status: 'success', description: `Plan: 3 to create, 0 to change, 0 to destroy (run ${run})` },
  ]);

  await project.commit({ 'envs/prod/leak.tf': 'output "x" { value = file(nonsensitive(var.password)) }' });
  const broken = await project.push(branch);
  const statuses = await project.statusesOf(broken, 'failure');
  expect(JSON.stringify(statuses)).not.toContain(CANARY);
  expect((await project.listRuns()).map(({ spec }) => spec.type)).toEqual(['plan_only', 'plan_only']);

  await tf.change('Workspace', project.name, { vcs: { pullRequests: 'IncludeForks' } });
  await project.git('reset', '--quiet', '--hard', commit);
  await project.commit(things(4));
  const forked = await project.runOf(await project.push('fork', 'visitor'));
  expect(await tf.ended(forked)).toMatchObject({ changesAdd: 4, vcs: { pullRequest: { isFork: true } } });
});

it('after a force-push, the waiting plan needs an acknowledgment and applies only what was planned [T24.10] [T24.1]', async () => {
  const vcs = { ...WEBHOOK, pollInterval: '5s', statusTokenSecretRef: { name: 'git', key: 'wrong' } };
  const project = await createProject({ vcs, autoApply: false }, { hasWebhook: false });
  await project.commit(things(1));
  const commit = await project.push();
  const run = await project.runOf(commit);
  const { planDigest = '' } = await tf.until(run, ({ phase }) => phase === 'apply_pending');
  await project.git('reset', '--quiet', '--hard', project.first);
  await project.commit(things(5));
  const next = await project.runOf(await project.push());
  const { acknowledge } = await tf.until(run, (status) => status.acknowledge !== undefined);
  expect(acknowledge).toEqual([{ word: 'CommitRemoved', why: expect.stringContaining(commit.slice(0, 12)) }]);
  await tf.annotate('TerraformRun', run, { 'iac.drover.dev/approve': planDigest });
  expect(await tf.event(run, 'Acknowledge')).toContain('force-push');
  await tf.annotate('TerraformRun', run, { 'iac.drover.dev/approve': `${planDigest} ack=CommitRemoved` });
  expect(await tf.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 1 });
  const waiting = await tf.until(
    next,
    ({ phase, commitStatus }) => phase === 'apply_pending' && commitStatus?.delivery === 'failed',
  );
  expect(waiting).toMatchObject({
    changesAdd: 4,
    commitStatus: { errorMessage: expect.stringContaining('HTTP 401') },
  });
  await tf.annotate('TerraformRun', next, { 'iac.drover.dev/cancel': 'true' });
  await tf.change('Workspace', project.name, { vcs: null });
  expect(
    condition(await tf.untilWorkspace(project.name, ({ status }) => !status?.vcs), 'VcsReady'),
  ).toBeUndefined();
});

it('accepted deliveries survive a crash of the bridge and the worker, and each starts one run [T24.2]', async () => {
  const project = await createProject(
    { vcs: WEBHOOK, planOnly: true, autoApply: false },
    { hasWebhook: false },
  );
  await stop('worker');
  const commits: string[] = [];
  for (const count of [1, 2]) {
    await project.commit(things(count));
    commits.push(await project.push());
    expect(await deliverPush(project.url, commits.at(-1)!)).toMatchObject({ status: 202 });
    expect(await deliverPush(project.url, commits.at(-1)!)).toMatchObject({
      status: 200,
      reason: 'Duplicate',
    });
  }
  await stop('bridge');
  await startComponents();
  for (const [index, commit] of commits.entries())
    expect(await tf.ended(await project.runOf(commit))).toMatchObject({
      phase: 'success',
      changesAdd: index + 1,
    });
  await project.seen(commits[1]!);
  expect(await project.listRuns()).toHaveLength(2);
});

it('enabling it needs the verb apply, naming a commit needs update, and a worker needs a sealed task [T24.8]', async () => {
  const { kube, namespace } = stack;
  const allow = (resources: string[], ...verbs: string[]) => ({
    apiGroups: [TERRAFORM_GROUP, ''],
    resources,
    verbs,
  });
  const rules = [allow(['workspaces', 'terraformruns'], 'create', 'plan'), allow(['serviceaccounts'], 'use')];
  await grant(kube, { namespace, name: 'author' }, rules, { kind: 'User', name: 'author' });
  const author = iacObjects(kube.as({ user: 'author' }), namespace);
  const git = { url: `${gitea.origin}/team/absent`, ref: 'main', credentialsSecretRef: { name: 'git' } };
  const spec = { serviceAccountName: 'git', configuration: { git }, vcs: WEBHOOK };
  expect(await getRejectionMessage(author.create('Workspace', 'own', spec))).toContain('may not apply');
  await author.create('Workspace', 'own', { ...spec, planOnly: true });
  const run = { workspaceRef: { name: 'own' }, type: 'plan_only', vcs: { commit: 'a'.repeat(40) } };
  expect(await getRejectionMessage(author.create('TerraformRun', 'own', run))).toContain('may not update');
  const failing = await tf.untilWorkspace('own', (now) => condition(now, 'VcsReady')?.status === 'False');
  expect(condition(failing, 'VcsReady')).toMatchObject({
    reason: 'FetchFailed',
    message: expect.stringContaining('not found'),
  });

  const task = {
    kind: 'check',
    id: 'x',
    namespace,
    workspaceName: 'own',
    account: 'git',
    git,
    deliveries: [],
  };
  const system = await kube.get({ apiVersion: 'v1', kind: 'Namespace', name: 'kube-system' });
  const cluster = system?.metadata.uid?.slice(0, 8) ?? '';
  const unsealed = stack.temporal.workflow.execute(VCS_WORKFLOW, {
    workflowId: unique('unsealed'),
    taskQueue: taskQueues(cluster).worker,
    args: [{ cluster, task, seal: '' }],
  });
  await expect(unsealed).rejects.toMatchObject({ cause: { cause: { type: 'NotSealed' } } });
});

it('one comment has the masked plan, and is updated in place [T24.15]', async () => {
  const project = await createProject({ vcs: { ...WEBHOOK, comment: true } });
  const path = `/repos/team/${project.name}/issues/1/comments`;
  const untilComment = (text: string) =>
    pollFor('the comment', async () => {
      const bodies = (await gitea.api<{ body: string }[]>('GET', path)).map(({ body }) => body);
      return bodies.some((body) => body.includes(text)) && bodies;
    });
  await project.commit({ 'README.md': 'starts no run' });
  await project.push('topic');
  await gitea.api('POST', `/repos/team/${project.name}/pulls`, { base: 'main', head: 'topic', title: 'a' });
  const copied = `<!-- drover/${stack.namespace}/${project.name} -->\nof a visitor`;
  await gitea.api('POST', path, { body: copied }, 'visitor');
  await project.commit({
    'envs/prod/o.tf': 'output "o" { value = "\\n```\\n<h1>@team\\n${nonsensitive(var.password)}" }',
  });
  await project.push('topic');
  expect((await untilComment('@team'))[1]).not.toContain(CANARY);
  await project.commit(things(400));
  await project.push('topic');
  const [other, own, ...more] = await untilComment('too long for a comment');
  expect([other, own.length < 65_536, more]).toEqual([copied, true, []]);
  await project.git('rm', '--quiet', '-r', 'envs/prod');
  await project.git('checkout', 'HEAD~2', '--', 'envs/prod', 'modules');
  await project.commit({ 'README.md': 'only this is left' });
  await project.push('topic');
  expect((await untilComment('No files of this workspace are changed'))[1]).not.toContain('Plan');
});

it('a run gets the content of Git LFS, and fails only for a missing object that it uses [T23.8]', async () => {
  const project = await createProject({ vcs: WEBHOOK }, { hasWebhook: false });
  const lfs = join(await ensureCondaPackage('git-lfs'), 'bin', 'git-lfs');
  await gitea.api('PATCH', `/repos/team/${project.name}`, { private: true });
  await project.git('config', 'filter.lfs.clean', `${lfs} clean -- %f`);
  await project.git('config', 'core.hooksPath', '/dev/null');
  await project.git('remote', 'add', 'origin', project.url.replace('//', `//team:${GITEA_PASSWORD}@`));
  const run = async (files: Record<string, string>) => {
    await project.commit(files);
    await project.push();
    return tf.start(project.name);
  };
  await project.commit({
    '.gitattributes': '*.sql filter=lfs -text',
    'envs/prod/seed.sql': 'select 1',
    'envs/prod/o.tf': 'output "o" { value = file("seed.sql") }',
  });
  expect(await project.git('cat-file', '-p', 'HEAD:envs/prod/seed.sql')).toContain('oid sha256:');
  await project.git('-c', `alias.upload=!${lfs} push --all origin`, 'upload');
  const warned = await run({ 'docs/dump.sql': 'never uploaded' });
  expect(await tf.ended(warned)).toMatchObject({ phase: 'applied', outputs: { o: '"select 1"' } });
  expect(await tf.event(warned, 'FilesOmitted')).toContain('docs/dump.sql');
  expect((await tf.ended(await run({ 'envs/prod/seed.sql': 'select 2' }))).message).toMatch(
    /seed\.sql.*git lfs push/,
  );
});
