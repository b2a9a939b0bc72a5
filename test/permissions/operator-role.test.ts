/** What the manual asks of on-call staff, as a user who has only `drover-operator` and `use` in one namespace. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { API_VERSION, GROUP } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { findEngines } from '../../runtime/terraform/engines.js';
import { loadKubeConfig } from '../../kube/config.js';
import { readEndpoints } from '../../local/endpoints.js';
import { withCachedEngines } from '../../local/binaries/engines.js';
import { dataPaths } from '../../local/data/paths.js';
import { packageVersion } from '../../runtime/package-version.js';
import { startConsole } from '../../scripts/console-process.js';
import { see, signInWithToken, useBrowser } from '../console/support/browser.js';
import { pathOf } from '../console/support/samples.js';
import { createAccount, grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { servers } from '../support/servers.js';
import { repairStack, stop } from '../support/stack-processes.js';
import { condition, openStack, poll, type Stack } from '../support/stack.js';
import { untilWaiting } from '../support/steering.js';
import { iacObjects } from '../terraform/support/iac-objects.js';

const RBAC = 'rbac.authorization.k8s.io';
const WAIT: Action = { name: 'wait', type: 'Wait', wait: { duration: '10ms' } };
const WRITE: Action = {
  name: 'write',
  type: 'KubernetesResource',
  resource: {
    operation: 'Create',
    manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: site } }',
  },
};
const openPage = useBrowser();
let stack: Stack;
let folder: string;
let token: string;
let user: string;

beforeAll(async () => {
  [stack, folder] = await Promise.all([openStack('on-call'), mkdtemp(join(tmpdir(), 'drover-on-call-'))]);
  const { kube, namespace } = stack;
  user = `system:serviceaccount:${namespace}:oncall`;
  for (const name of ['dr', 'gated']) await createAccount(kube, { namespace, name }, []);
  await createAccount(kube, { namespace, name: 'oncall' }, [
    { apiGroups: [''], resources: ['serviceaccounts'], resourceNames: ['dr', 'gated'], verbs: ['use'] },
  ]);
  await stack.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata: { namespace, name: 'oncall' },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'drover-operator' },
    subjects: [{ kind: 'ServiceAccount', namespace, name: 'oncall' }],
  });
  token = await issueToken('oncall');
  const config = loadKubeConfig({ file: servers.kubeconfig });
  config.users = config.users.map(({ name }) => ({ name, token }));
  await writeFile(join(folder, 'kubeconfig'), config.exportConfig());
});
afterAll(() => Promise.all([stack.close(), rm(folder, { recursive: true })]));

async function issueToken(account: string) {
  const path = `/api/v1/namespaces/${stack.namespace}/serviceaccounts/${account}/token`;
  const issued = await stack.kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path,
    body: { spec: {} },
  });
  return issued.status.token;
}

/** Runs a command as the on-call user, checks its exit code, and returns its output. */
async function cli(command: string, expected = 0): Promise<string> {
  const { code, out, err } = await drover(
    ...command.split(' '),
    '--kubeconfig',
    join(folder, 'kubeconfig'),
    '-n',
    stack.namespace,
  );
  expect(code, `${command}\n${out}${err}`).toBe(expected);
  return out + err;
}

const findRun = (name: string) =>
  stack.kube.get<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace: stack.namespace,
    name,
  });

it('finds a problem with a preflight, and opens the readiness gate once it is fixed [O4.9] [O5.4]', async () => {
  const { kube, namespace } = stack;
  await stack.simplePlan('gated', [WRITE], {
    plan: { serviceAccountName: 'gated', readiness: { gate: true } },
  });
  expect(await cli('ready gated --now', 1)).toContain('cannot create resource "configmaps"');
  expect(await cli('run gated --preflight --run-mode Emergency --name never --yes', 1)).toContain(
    'write problem: Forbidden',
  );
  expect(await findRun('never')).toBeUndefined();

  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'create'] }];
  await grant(kube, { namespace, name: 'fix' }, rules, { kind: 'ServiceAccount', namespace, name: 'gated' });
  expect(await cli('preflight gated')).toContain('0 with a problem');
  await cli('ready gated --now');
  await cli('run gated --preflight --yes --watch');
});

it('previews the mode that run --preflight is given [O4.9]', async () => {
  await stack.simplePlan('hooked', [{ ...WRITE, hookType: 'pre-delete' }, WAIT], {
    plan: { serviceAccountName: 'dr' },
  });
  expect(await cli('run hooked --mode Delete --preflight --yes', 1)).toContain('write problem: Forbidden');
  await cli('run hooked --mode Upgrade --preflight --yes --watch');
});

it('drills, steers, approves and reverts a run, and verifies its report', async () => {
  await stack.simplePlan('drilled', [WAIT], { plan: { serviceAccountName: 'dr', drill: { fence: {} } } });
  await cli('drill drilled --yes --watch');

  const ask: Action = {
    name: 'ask',
    type: 'Approval',
    approval: { message: 'Continue?', approvers: { users: [user] } },
  };
  await stack.simplePlan('shop', [ask, WRITE], {
    plan: { serviceAccountName: 'dr', report: {}, onFailure: 'Pause' },
  });
  const run = await untilWaiting(stack, await stack.execute('shop', {}, 'first'), 'Approval');
  for (const command of [
    'get executions',
    'describe first',
    'explain first',
    'pause first --wait --yes',
    'resume first --wait --yes',
    'approve first --yes',
  ])
    expect(await cli(command)).not.toMatch(/forbidden/i);
  await untilWaiting(stack, run, 'Failure');
  await cli('skip first --action write --reason unneeded --yes');
  await poll(
    () => stack.get(run),
    (now) => condition(now, 'ReportStored')?.status === 'True',
  );
  expect(await cli('logs first -o json')).toContain('"source":"event"');
  await cli(`report get first --dir ${folder}/report`);
  expect(await cli('report key')).toContain('BEGIN PUBLIC KEY');
  expect(await cli(`report verify ${folder}/report`)).toContain('is authentic');
  await cli('revert first --yes --watch');
});

it("reads the bridge's version [O12.8]", async () => {
  expect(await cli('version')).toContain(`${packageVersion()} (ConfigMap drover-system/drover-version)`);
  expect(await cli(`doctor --temporal ${servers.temporal}`)).toMatch(/worker +polled Temporal/);
});

it('sees Events in the console, which claims nothing about lists that it could not read, and cancels the run', async () => {
  await stack.simplePlan('long', [{ ...WAIT, wait: { duration: '4m' } }], {
    plan: { serviceAccountName: 'dr' },
  });
  const run = await stack.execute('long', {}, 'long-run');
  const site = await startConsole(servers.kubeconfig, { 'sign-in': 'token' });
  onTestFinished(() => site.kill());
  const page = await openPage();
  await signInWithToken(page, site.url, token);
  await see(page, 'long-run');
  expect(await page.getByLabel('Namespace').inputValue()).toBe(stack.namespace);
  await page.getByLabel('Namespace').fill('kube-system');
  await page.getByLabel('Namespace').blur();
  for (const path of ['/', '/approvals']) {
    await page.goto(site.url + path);
    await see(page, /forbidden/i, '.notice');
    expect(await page.locator('main').innerText()).not.toMatch(/^(No|Nothing) /m);
  }
  await page.goto(site.url + pathOf(run, 'events'));
  await see(page, 'ExecutionStarted');
  await cli('cancel long-run --yes');
  expect((await stack.ended(run)).status?.phase).toBe('Cancelled');
});

it('does not call the plans ready on the Overview of a user who may list only runs', async () => {
  await createAccount(stack.kube, { namespace: stack.namespace, name: 'runs-only' }, [
    { apiGroups: [GROUP], resources: ['drplanexecutions'], verbs: ['get', 'list', 'watch'] },
  ]);
  const site = await startConsole(servers.kubeconfig, { 'sign-in': 'token' });
  onTestFinished(() => site.kill());
  const page = await openPage();
  await signInWithToken(page, site.url, await issueToken('runs-only'));
  await see(page, 'Unknown, because the list could not be read.');
  await see(page, 'None in the lists that could be read.');
  expect(await page.locator('main').innerText()).not.toMatch(/^(No|Nothing|All) /m);
});

it("reads Terraform logs and plans with the kubeconfig's token, only if the installation allows it [O10.12]", async () => {
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'drover-system', name: 'drover-server' };
  const restartServer = () => stop('server').then(repairStack);
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await Promise.all([stack.kube.delete(key), restartServer()]);
  });
  vi.stubEnv('DROVER_LOG_API_TOKENS', 'true');
  await restartServer();
  const { server: url } = await readEndpoints(dataPaths(servers.dataDir).endpoints);
  await stack.apply(
    `{ apiVersion: v1, kind: ConfigMap, metadata: { namespace: drover-system, name: drover-server }, data: { url: '${url}' } }`,
  );
  const { engines } = await findEngines(await withCachedEngines(process.env));
  await iacObjects(stack.kube, stack.namespace).create('Workspace', 'network', {
    engine: engines[0]?.name,
    serviceAccountName: 'dr',
    driftCheckEnabled: false,
    configuration: { files: { 'main.tf': 'resource "terraform_data" "a" {}' } },
  });
  await cli('tf plan network --name planned --yes --watch');
  expect(await cli('tf logs planned', 3)).toContain('server.logApiTokens');

  await stack.kube.patch(key, { data: { logApiTokens: 'true' } }, { kind: 'merge' });
  expect(await cli('tf logs planned')).toContain('terraform_data.a');
  expect(await cli('tf show planned')).toContain('1 to add');
  expect(await cli('tf state pull network', 3)).toContain('requires a token issued specifically for it');
});

it('has no access to Secrets, other identities, state or other namespaces, and cannot change what a run does', async () => {
  const mayDo = async (verb: string, target: string, more: object = {}): Promise<boolean> => {
    const [group, resource, subresource] = target.split('/');
    const resourceAttributes = { namespace: stack.namespace, verb, group, resource, subresource, ...more };
    const { status } = await stack.kube.as({ user }).raw<{ status: { allowed: boolean } }>({
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      body: { spec: { resourceAttributes } },
    });
    return status.allowed;
  };
  const [read, write] = [
    ['get', 'list', 'watch'],
    ['create', 'update', 'patch', 'delete'],
  ];
  const system = { namespace: 'drover-system' };
  const denied: [verbs: string[], targets: string[], more?: object][] = [
    [
      [...read, ...write],
      ['/secrets', '/configmaps', '/pods', '/pods/log', 'batch/jobs', 'iac.drover.dev/workspaces/state'],
    ],
    [['impersonate', 'create'], ['/serviceaccounts', '/serviceaccounts/token'], { name: 'dr' }],
    [
      write,
      [
        'drplans',
        'drplans/status',
        'drworkflows',
        'drtriggers',
        'drapplications',
        'drreports',
        'drplanexecutions/status',
      ].map((name) => `${GROUP}/${name}`),
    ],
    [write, ['/events', 'iac.drover.dev/workspaces']],
    [read, ['/secrets', '/configmaps', '/events', 'apps/deployments', `${GROUP}/drplans`], system],
    [read, ['/configmaps'], { ...system, name: 'drover-claim' }],
    [write, ['/configmaps'], { ...system, name: 'drover-report-keys' }],
  ];
  expect(await mayDo('execute', `${GROUP}/drplans`)).toBe(true);
  for (const [verbs, targets, more] of denied)
    for (const verb of verbs)
      for (const target of targets) expect(await mayDo(verb, target, more), `${verb} ${target}`).toBe(false);
});
