/** The console against a real API server that trusts a real OIDC provider and writes an audit log. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import { dataPaths } from '../../local/data/paths.js';
import { stopProcess } from '../../local/processes/processes.js';
import { readState } from '../../local/data/state.js';
import { reservePort } from '../../scripts/test-port.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { repairStack } from '../support/stack-processes.js';
import { http, openStack, unique, type Stack } from '../support/stack.js';
import { createDrillNamespace, untilWaiting } from '../support/steering.js';
import { tokenWithRoles } from '../support/tokens.js';
import { button, operate, see, seePhase, signInWithToken, useBrowser } from './support/browser.js';
import { startConsole, type ConsoleProcess } from '../../scripts/console-process.js';
import { signInWithOidc, startIssuer } from './support/issuer.js';
import { pathOf } from './support/samples.js';

const RBAC = 'rbac.authorization.k8s.io';
const openPage = useBrowser();
let stack: Stack;
let recorder: Recorder;
let issuer: Awaited<ReturnType<typeof startIssuer>>;
let site: ConsoleProcess;
const paths = () => dataPaths(servers.dataDir);
const stopApiServer = async () => stopProcess((await readState(paths().state)).processes.apiserver, 0);

beforeAll(async () => {
  const port = String(await reservePort());
  issuer = await startIssuer(`http://127.0.0.1:${port}`);
  const rules = [
    {
      level: 'Metadata',
      verbs: ['create', 'patch'],
      users: ['oidc:first', 'oidc:second'],
      resources: [{ group: GROUP }],
    },
  ];
  await writeFile(
    paths().auditPolicy,
    JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', omitStages: ['RequestReceived'], rules }),
  );
  await writeFile(paths().authentication, JSON.stringify(issuer.authentication));
  await stopApiServer();
  await repairStack();
  [stack, recorder] = await Promise.all([openStack('console'), startRecorder()]);
  site = await startConsole(servers.kubeconfig, { port, 'sign-in': 'oidc,token', ...issuer.flags });
  await bind(
    'drover-operator',
    ['first', 'second'].map((name) => ({ kind: 'User', name: `oidc:${name}` })),
  );
});

afterAll(async () => {
  issuer.close();
  await Promise.all([site.kill(), recorder.close(), stack.close()]);
  await Promise.all([rm(paths().auditPolicy), rm(paths().authentication), stopApiServer()]);
  await repairStack();
});

const bind = (role: string, subjects: object[]) =>
  stack.create({
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata: { namespace: stack.namespace, name: unique('bind') },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
    subjects,
  });

async function openAs(name: string, path: string): Promise<Page> {
  const page = await openPage({ ignoreHTTPSErrors: true });
  await page.goto(site.url + path);
  await signInWithOidc(page, name);
  await see(page, `oidc:${name}`, '.top');
  expect(page.url()).toBe(site.url + path);
  return page;
}

const nameIn = (page: Page) => new URL(page.url()).pathname.split('/')[5];
const executionIn = (page: Page) => stack.get({ metadata: { name: nameIn(page) } } as never);

async function readAuditLog(name: string): Promise<string[]> {
  type Entry = {
    verb: string;
    requestURI: string;
    user: { username: string };
    objectRef: { name: string };
    responseStatus: { code: number };
  };
  const entries = (await readFile(paths().auditLog, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Entry);
  return entries
    .filter(({ objectRef, responseStatus }) => objectRef.name === name && responseStatus.code < 300)
    .filter(({ requestURI }) => !requestURI.includes('dryRun'))
    .map(({ verb, user }) => `${verb} by ${user.username}`);
}

async function createPlan(name: string) {
  const once = { retryPolicy: { limit: 0 } };
  const actions = [
    http('promote', `${recorder.url}/${name}?status={{ .params.status }}`, once),
    http('announce', `${recorder.url}/announce?status=400`, once),
  ];
  const fence = { namespaces: [await createDrillNamespace(stack.kube)], hosts: [new URL(recorder.url).host] };
  return stack.simplePlan(name, actions, {
    workflow: { parameters: [{ name: 'status', default: '400' }] },
    plan: {
      onFailure: 'Pause',
      steering: { changeableParams: ['status'] },
      drill: { fence, default: 'Run', holdFor: '1h' },
      objectives: { rto: '30m' },
      report: {},
    },
  });
}

it(
  'a user drills, retries with another parameter, skips, cleans up and verifies the report [O10.13]',
  { timeout: 400_000 },
  async () => {
    const page = await openAs('first', pathOf(await createPlan('drilled')));
    await operate(page, 'Drill');
    await see(page, 'promote', '.decision');
    expect((await executionIn(page)).spec).toMatchObject({ runMode: 'Drill' });
    await operate(page, 'Retry with other parameters', {
      Reason: 'wrong status',
      Parameter: 'status',
      Value: '200',
    });
    await see(page, 'Retry with other parameters: Applied');
    await see(page, 'announce', '.decision');
    await operate(page, 'Skip', { Reason: 'announced by hand' });
    await operate(page, 'Clean up now');
    await seePhase(page, 'Succeeded');
    expect(await readAuditLog(nameIn(page))).toEqual(
      ['create', 'patch', 'patch', 'patch'].map((verb) => `${verb} by oidc:first`),
    );

    await page.getByRole('link', { name: 'Report', exact: true }).click();
    const folder = await mkdtemp(join(tmpdir(), 'report-'));
    for (const file of ['report.html', 'report.html.sig', 'report.json', 'report.json.sig']) {
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        page.getByRole('link', { name: file, exact: true }).click(),
      ]);
      await download.saveAs(join(folder, download.suggestedFilename()));
    }
    await writeFile(join(folder, 'key.pem'), (await drover('report', 'key')).out);
    expect(await drover('report', 'verify', folder, '--key', join(folder, 'key.pem'))).toMatchObject({
      code: 0,
    });
    const [report] = await Promise.all([
      page.context().waitForEvent('page'),
      page.getByRole('link', { name: 'Open the report' }).click(),
    ]);
    await see(report, 'announced by hand');
    expect(await report.evaluate('origin')).toBe('null');
  },
);

it(
  'a user cannot approve their own proposal, and a second user starts it [O10.13]',
  { timeout: 400_000 },
  async () => {
    const first = await openAs('first', pathOf(await createPlan('proposed')));
    await operate(first, 'Propose', { Approvers: 'oidc:first, oidc:second' });
    await see(first, 'needs 1 approval', '.decision');
    await operate(first, 'Approve');
    await see(first, /request/i, 'dialog [role=alert]');
    expect(recorder.of('/proposed')).toEqual([]);

    const second = await openAs('second', '/approvals');
    await second.getByLabel('Where are your plans?').fill(stack.namespace);
    await second.keyboard.press('Enter');
    await second.getByRole('link', { name: nameIn(first) }).click();
    await operate(second, 'Approve', { Comment: 'site A is down' });
    await see(second, 'promote', '.decision');
    const { metadata, status } = await executionIn(second);
    expect(metadata.annotations[`${GROUP}/requested-by`]).toBe('oidc:first');
    expect(status.approval.answers).toMatchObject([
      { user: 'oidc:second', comment: 'site A is down', verified: true },
    ]);
    expect(await readAuditLog(metadata.name)).toEqual(['create by oidc:first', 'patch by oidc:second']);
    expect(site.log()).not.toContain('eyJ');
  },
);

it(
  'for four roles, the enabled buttons agree with kubectl auth can-i [O10.8] [O10.13]',
  { timeout: 400_000 },
  async () => {
    const [idle, busy] = [await createPlan('idle'), await createPlan('busy')];
    const run = await untilWaiting(stack, await stack.execute('busy'), 'Failure');
    const [create, patch] = ['create drplanexecutions', `patch drplanexecutions/${run.metadata.name}`];
    const buttons = [
      [idle, { Run: [create, 'execute drplans/idle'], Drill: [create, 'drill drplans/idle'] }],
      [
        run,
        {
          Retry: [patch, 'steer drplans/busy'],
          Skip: [patch, 'override drplans/busy'],
          'Cancel the run': [patch, `cancel drplans/${busy.metadata.name}`],
        },
      ],
    ] as const;
    const roles = {
      viewer: ['drover-view'],
      driller: ['drover-driller'],
      operator: ['drover-operator'],
      editor: ['drover-view', 'drover-edit'],
    };
    const enabled: Record<string, string[]> = {};
    for (const [role, bound] of Object.entries(roles)) {
      const page = await openPage();
      await signInWithToken(page, site.url, await tokenWithRoles(stack, role, bound));
      await see(page, role, '.top');
      const as = ['-n', stack.namespace, '--as', `system:serviceaccount:${stack.namespace}:${role}`];
      const canI = async (check: string) =>
        (await drover('kubectl', 'auth', 'can-i', ...check.split(' '), ...as)).out.trim() === 'yes';
      enabled[role] = [];
      for (const [object, checksByName] of buttons) {
        await page.goto(site.url + pathOf(object));
        await page.locator('.operations[aria-busy=false]').first().waitFor();
        if (role === 'viewer') expect(await page.locator('.operations button:enabled').count()).toBe(0);
        for (const [name, checks] of Object.entries<readonly string[]>(checksByName)) {
          const isEnabled = await button(page, name).isEnabled();
          expect(isEnabled, `${name} as ${role}`).toBe((await canI(checks[0])) && (await canI(checks[1])));
          if (isEnabled) enabled[role].push(name);
        }
      }
    }
    expect(enabled).toMatchObject({
      viewer: [],
      driller: ['Drill', 'Cancel the run'],
      operator: ['Run', 'Drill', 'Retry', 'Skip', 'Cancel the run'],
    });
  },
);

it('starts no run with a misspelled parameter [O10.8]', async () => {
  const page = await openAs('first', pathOf(await createPlan('misspelled')));
  await button(page, 'Run').click();
  const dialog = page.getByRole('dialog');
  await button(page, 'Add a parameter').click();
  await dialog.getByLabel('Parameter', { exact: true }).fill('statsu');
  await see(page, 'declares or uses; did you mean "status"?', 'dialog');
  expect(await dialog.getByLabel('Continue anyway').count()).toBe(0);
  expect((await stack.getPlan('misspelled')).status?.currentExecution).toBeUndefined();
});

it("a token gets only its own permissions, not the kubeconfig's, and a foreign one is rejected [O10.1]", async () => {
  const page = await openPage();
  const path = pathOf(await createPlan('hidden'));
  await signInWithToken(
    page,
    site.url + path,
    await tokenWithRoles(stack, 'foreign', [], { audiences: ['another-service'] }),
  );
  await see(page, 'its audience is the API server');
  // The chart's ServiceAccount has no binding either.
  await signInWithToken(page, site.url + path, await tokenWithRoles(stack, 'unbound', []));
  await see(page, /unbound" cannot list resource "drplans"/);
});

it(
  'an open page recovers from restarts of the console and the API server, and repeats no write [O10.13] [O10.6]',
  { timeout: 400_000 },
  async () => {
    await createPlan('restarted');
    const run = await untilWaiting(stack, await stack.execute('restarted'), 'Failure');
    const page = await openAs('first', pathOf(run));
    const outages = [
      [() => site.kill(), () => site.start()],
      [stopApiServer, repairStack],
    ];
    await operate(page, 'Retry');
    await see(page, 'Retry: Applied');
    for (const [stop, start] of outages) {
      await page.locator('.decision button:enabled').first().waitFor();
      await stop();
      await see(page, 'Not live for');
      expect(await page.locator('.operations button:enabled').count()).toBe(0);
      await start();
      await page.locator('.outage').waitFor({ state: 'detached' });
    }
    await operate(page, 'Abort');
    await seePhase(page, 'Failed');
    expect(recorder.of('/restarted')).toHaveLength(2);
  },
);

it('says what to do if the issuer is down [O10.1]', async () => {
  issuer.close();
  const page = await openPage();
  await page.goto(site.url);
  await page.getByRole('link', { name: 'Sign in with single sign-on' }).click();
  await see(page, 'The identity provider does not respond');
});
