/** What the CLI can do to a run, done in the browser against a real bridge and worker. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Action } from '../../api/plan/types.js';
import { startConsole, type ConsoleProcess } from '../../scripts/console-process.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack, poll, type Stack } from '../support/stack.js';
import { button, confirmButton, operate, see, seePhase, useBrowser } from './support/browser.js';
import { saveScreenshots } from './support/screenshots.js';
import { pathOf } from './support/samples.js';

const openPage = useBrowser();
let stack: Stack;
let recorder: Recorder;
let site: ConsoleProcess;

beforeAll(async () => {
  [stack, recorder, site] = await Promise.all([
    openStack('incident'),
    startRecorder(),
    startConsole(servers.kubeconfig),
  ]);
});
afterAll(() => Promise.all([site.kill(), recorder.close(), stack.close()]));

async function open(path: string): Promise<Page> {
  const page = await openPage();
  await page.goto(site.link(path));
  await page.getByLabel('Namespace').fill(stack.namespace);
  await page.keyboard.press('Enter');
  return page;
}

const apply = (name: string, target: string, data: object): Action => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: target }, data }),
  },
});
const settle: Action = { name: 'settle', type: 'Wait', wait: { duration: '10m' } };
const mapOf = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name });
const readMap = async (name: string) => (await stack.kube.get<{ data: object }>(mapOf(name)))?.data;
const writeMap = (name: string, data: object) =>
  stack.apply(
    JSON.stringify({ ...mapOf(name), name: undefined, namespace: undefined, metadata: { name }, data }),
  );
const selectStep = (page: Page, name: string) => page.locator('.timeline .step', { hasText: name }).click();
const nameIn = (page: Page) => new URL(page.url()).pathname.split('/')[5];

it('shows what a plan does, previews it and starts it with its parameters and mode [O10.15]', async () => {
  const parameters = [
    { name: 'to', required: true },
    { name: 'ticket', required: true, description: 'Incident number' },
  ];
  const record = {
    ...apply('record', 'move', { to: '{{ .params.to }}', ticket: '{{ .params.ticket }}' }),
    when: 'mode == "upgrade"',
  };
  const plan = await stack.simplePlan('move', [record], {
    workflow: { parameters },
    plan: { globalParams: [{ name: 'to', value: 'west' }] },
  });
  const page = await open(pathOf(plan));
  await see(
    page,
    /record\s+Applies ConfigMap move\s+Target\s+this cluster[^]*Undo\s+Restores the prior state/,
  );
  await button(page, 'Run').click();
  expect(await page.getByLabel('to (').inputValue()).toBe('west');
  await page.getByLabel('ticket').fill('INC-7');
  await see(page, 'Runs the upgrade hooks.', 'dialog');
  await page.getByLabel('Upgrade').check();
  await button(page, 'Preview with these values').click();
  await see(page, '1 accepted', 'dialog');
  await saveScreenshots(page, 'start-form');
  expect(await readMap('move')).toBeUndefined();
  await confirmButton(page).click();
  await seePhase(page, 'Succeeded');
  expect(await readMap('move')).toEqual({ to: 'west', ticket: 'INC-7' });

  const lastDuration = new RegExp(`Last duration:?\\s+\\S+ in ${nameIn(page)}`);
  await button(page, 'Run again').click();
  expect(await page.getByLabel('ticket').inputValue()).toBe('INC-7');
  await saveScreenshots(page, 'run-again');
  await see(page, lastDuration, '.runbook');
  const { out } = await drover('describe', 'plan/move', '-n', stack.namespace);
  expect(out).toMatch(/Applies ConfigMap move[^]*Undo: Restores the prior state/);
  expect(out).toMatch(lastDuration);
});

it.each([
  ['Overwrite', 'east', 'Ready'],
  ['Skip the undo', 'manual', 'Partly reverted'],
])(
  'shows a revert that stopped at a conflict everywhere, and finishes it with %s [O10.17] [O10.5] [S8.19]',
  async (choice, left, state) => {
    const name = `switch-${left}`;
    await writeMap(name, { active: 'east' });
    const plan = await stack.simplePlan(name, [apply('record', name, { active: 'west' }), settle]);
    const page = await open(pathOf(plan));
    await operate(page, 'Run');
    await see(page, 'settle', '.timeline .running');
    await operate(page, 'Cancel the run');
    await seePhase(page, 'Cancelled');
    await writeMap(name, { active: 'manual' });
    await operate(page, 'Revert');
    await seePhase(page, 'Failed');
    const [stopped, address] = [nameIn(page), page.url()];
    await saveScreenshots(page, 'stopped-revert');

    await page.getByRole('link', { name: 'Plans', exact: true }).click();
    await see(page, new RegExp(`${name}\\s+Half reverted`));
    await saveScreenshots(page, 'plans');
    await page.getByRole('link', { name, exact: true }).click();
    await seePhase(page, 'Half reverted');
    await saveScreenshots(page, 'half-reverted-plan');
    await page.getByRole('link', { name: 'Overview' }).click();
    await saveScreenshots(page, 'overview');
    await page
      .locator('.card:has(h2:text("Failed or half reverted"))')
      .getByRole('link', { name: stopped })
      .click();
    await button(page, choice).click();
    await see(page, /data.active\s+"east"\s+"west"\s+"manual"/, 'dialog');
    await saveScreenshots(page, 'conflict');
    await page.getByLabel('Reason').fill('decided on the call');
    await confirmButton(page).click();
    await seePhase(page, 'Succeeded');
    expect(await readMap(name)).toEqual({ active: left });

    await page.goto(address);
    await see(page, 'Finished by');
    expect(await page.locator('.operations button').count()).toBe(0);
    await page.goto(site.url + pathOf(plan));
    await seePhase(page, state);
  },
);

it('lists an approval that waits beside a failure, and takes its values [O10.5] [O10.17] [S12.10]', async () => {
  const inputs = [
    { name: 'replica', enum: ['db-1', 'db-2'] },
    { name: 'lag', type: 'number' as const },
  ];
  const approval = {
    message: 'Go?',
    approvers: { groups: ['system:authenticated'] },
    excludeRequester: false,
    inputs,
  };
  await stack.workflow('asks', {
    actions: [
      { name: 'confirm', type: 'Approval', approval },
      http(
        'promote',
        `${recorder.url}/asks?to={{ .outputs.confirm.values.replica }}&lag={{ .outputs.confirm.values.lag }}`,
      ),
    ],
  });
  await stack.workflow('breaks', {
    actions: [
      http('check', `${recorder.url}/breaks?status=400&body=not-a-replica`, { retryPolicy: { limit: 0 } }),
    ],
  });
  const workflows = ['asks', 'breaks'].map((name) => ({ workflowRef: { name } }));
  await stack.plan('both', { onFailure: 'Pause', stages: [{ name: 'only', parallel: true, workflows }] });
  const run = await stack.until(
    await stack.execute('both'),
    ({ status }) => status?.waitingFor === 'Failure',
  );
  const page = await open('/approvals');
  await page.getByRole('link', { name: run.metadata.name }).click();
  await operate(page, 'Retry');
  await selectStep(page, /^check$/);
  await see(page, /Status code\s+400[^]*Response\s+not-a-replica[^]*Earlier attempts/, '.step-details');
  await saveScreenshots(page, 'step');

  await button(page, 'Approve').click();
  await see(page, 'Go?', 'dialog');
  await page.getByLabel('replica').selectOption('db-2');
  await page.getByLabel('lag').fill('1.5');
  await saveScreenshots(page, 'approval');
  await confirmButton(page).click();
  await expect
    .poll(() => recorder.of('/asks'), { timeout: 60_000 })
    .toMatchObject([{ query: '?to=db-2&lag=1.5' }]);
  await operate(page, 'Cancel the run');
  await seePhase(page, /Cancelled|Failed/);
});

it('skips a pending action, and gives up a running one [O10.17]', async () => {
  const names = ['hangs', 'unneeded', 'last'];
  await stack.simplePlan(
    'skips',
    names.map((name, index) => http(name, `${recorder.url}/${name}${index === 0 ? '?held' : ''}`)),
  );
  const page = await open(pathOf(await stack.execute('skips')));
  await see(page, 'hangs', '.timeline .running');
  for (const [name, operation] of [
    ['unneeded', 'Skip'],
    ['hangs', 'Give up'],
  ]) {
    await selectStep(page, name);
    await operate(page, operation, { Reason: 'a test' });
    await see(page, `${operation}: Applied`);
  }
  await seePhase(page, 'Succeeded');
  expect(names.map((name) => recorder.effects(`/${name}`))).toEqual([1, 0, 1]);
});

it('continues a running switchover as an emergency, after a decision on the action in doubt [O10.17] [S9.7]', async () => {
  const post = (name: string, query = ''): Action => ({
    name,
    type: 'HTTP',
    http: { method: 'POST', url: `${recorder.url}/${name}${query}` },
  });
  // The age of a kept check is part of admission's warnings, and changes while the dialog is open.
  const check = { name: 'check', type: 'HTTP', http: { url: `${recorder.url}/check` } };
  await stack.simplePlan('onward', [check, post('fence'), post('drain', '?held'), post('route')]);
  const page = await open(pathOf(await stack.execute('onward')));
  await see(page, 'drain', '.timeline .running');
  await button(page, 'Continue as an emergency').click();
  await see(page, /drain.* may have taken effect/, 'dialog [role=alert]');
  await page.getByLabel('skip Go on').check();
  await see(page, /Kept.*fence[^]*Runs.*route[^]*Skips.*drain/s, 'dialog');
  await page.getByLabel('Reason').fill('site A is lost');
  await saveScreenshots(page, 'continue');
  await page.waitForTimeout(2000);
  await confirmButton(page).click();
  await seePhase(page, 'Succeeded');
  await see(page, 'Emergency', '.page-title .tag');
  expect(['fence', 'drain', 'route'].map((name) => recorder.of(`/${name}`).length)).toEqual([1, 1, 1]);
});

it('preempts a run, and forces a cancel past a finally stage [O10.17]', async () => {
  await stack.workflow('slow', { actions: [settle] });
  const workflows = [{ workflowRef: { name: 'slow' } }];
  const plan = await stack.plan('taken', {
    stages: [
      { name: 'work', workflows },
      { name: 'end', finally: true, workflows },
    ],
  });
  const first = await stack.until(await stack.execute('taken'), ({ status }) => status?.phase === 'Running');
  const page = await open(pathOf(plan));
  await operate(page, 'Preempt with an emergency run', { Reason: 'site A is lost', Type: 'taken' });
  await see(page, 'settle', '.timeline .running');
  expect((await stack.ended(first)).status.preemptedBy.name).toBe(nameIn(page));
  await operate(page, 'Cancel the run');
  await operate(page, 'Force the cancel', { Reason: 'no time' });
  await seePhase(page, 'Cancelled');
});

it('checks readiness again, and shows the clock of a proposal [O10.17] [O10.5]', async () => {
  const name = 'checked';
  const plan = await stack.simplePlan(name, [apply('record', name, { a: 'b' })], {
    plan: { readiness: {}, objectives: { rto: '30m' } },
  });
  const readReadiness = async () => (await stack.getPlan(name)).status.readiness;
  const { evaluatedAt } = await poll(readReadiness, (readiness) => readiness?.evaluatedAt !== undefined);
  const page = await open(pathOf(plan));
  await operate(page, 'Check readiness');
  await poll(readReadiness, ({ request }) => request === `after ${evaluatedAt}`);
  expect(nameIn(page)).toBe(name);

  await operate(page, 'Propose', { Approvers: 'first, second' });
  await see(page, /\d+m.* left/, '.clock');
  await page.getByRole('link', { name: 'Overview' }).click();
  await see(page, /the proposal needs 1 approval[^]*RTO: \d+m.* left/);
});

it('shows a failover that no longer holds, and what its revert would do [S14.5] [S14.6]', async () => {
  const name = 'healed';
  await writeMap(name, { active: 'east' });
  const actions = [apply('record', name, { active: 'west' }), apply('add', `${name}-new`, { a: 'b' })];
  await stack.simplePlan(name, actions, { plan: { readiness: {} } });
  const run = await stack.ended(await stack.execute(name));
  await poll(
    () => stack.getPlan(name),
    ({ status }) => status?.effectsCheck !== undefined,
  );
  await writeMap(name, { active: 'east' });
  await drover('ready', name, '--now', '-n', stack.namespace);
  const page = await open('/');
  await see(page, 'the prior value is back in data.active');
  await saveScreenshots(page, 'not-in-effect');

  await writeMap(name, { active: 'manual' });
  await page.goto(site.url + pathOf(run));
  await button(page, 'Revert').click();
  await see(page, 'another client has changed data.active', 'dialog');
  // In the order of the undo.
  expect(await page.locator('dialog tbody tr td:first-child').allInnerTexts()).toEqual([
    'Delete',
    'Conflict',
  ]);
  await saveScreenshots(page, 'revert-check');
});
