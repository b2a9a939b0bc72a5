/** The pages of an incident in Chromium, in states that are hard to produce in a cluster. */
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SAMPLE_NOW } from '../../api/testing/sample-objects.js';
import { button, confirmButton, operate, see, useBrowser } from './support/browser.js';
import { sampleWorkflows } from './support/incident-samples.js';
import { serveSampleConsole, type SampleConsole } from './support/sample-api.js';
import { createSamples, listSamplePages, pathOf } from './support/samples.js';
import { saveScreenshots } from './support/screenshots.js';

const openPage = useBrowser();
const samples = createSamples();
const { run, plan, recovered, halfReverted } = samples;
const workflows = sampleWorkflows([
  { name: 'endpoint', required: true },
  { name: 'ticket', required: true, description: 'Incident number' },
  { name: 'replicas', type: 'number', default: 6 },
  { name: 'apiToken' },
]);
let site: SampleConsole;
beforeEach(async () => {
  site = await serveSampleConsole([...Object.values(samples), ...workflows]);
});
afterEach(() => site.close());

async function open(path: string) {
  const page = await openPage();
  await page.goto(site.link(path));
  await page.locator('.shell h1').waitFor();
  return page;
}
const answer = (response: ServerResponse, code: number, body: object) =>
  Boolean(response.writeHead(code).end(JSON.stringify(body)));
const refuse = (response: ServerResponse, code: number, reason: string, message: string, details = {}) =>
  answer(response, code, { kind: 'Status', code, reason, message, details });
const createdSpecs = () => site.writes().map(({ body }) => (JSON.parse(body) as { spec: object }).spec);

it('prints a plan with its parameters and the definitions of its actions [O10.15]', async () => {
  const page = await open(pathOf(plan));
  await see(
    page,
    /drain-primary\s+Applies Deployment shop\/web\s+Target\s+the cluster of Secret site-a\s+Condition\s+runMode == "Planned"/,
  );
  expect(await page.locator('body').innerText()).not.toContain('replicas: 0');
  await page.emulateMedia({ media: 'print' });
  await page.evaluate('dispatchEvent(new Event("beforeprint"))');
  const printed = await page.locator('body').innerText();
  expect(printed).toMatch(/ticket\s+string, required\s+Incident number[^]*replicas: 0/);
  expect(printed).not.toMatch(/Emergency run|Approvals/);
});

it('shows errors beside their fields, and sends only the values that the user has changed [O10.15] [O10.8]', async () => {
  const page = await open(pathOf(plan));
  await button(page, 'Run').click();
  expect(await page.getByLabel('endpoint').inputValue()).toBe('db-1');
  await page.getByLabel('replicas').fill('six');
  await see(
    page,
    /replicas[^]*It must be an exactly representable number/,
    '.field:has([aria-invalid=true])',
  );
  await page.getByLabel('replicas').fill('6');
  expect(await confirmButton(page).isDisabled()).toBe(true);

  const message = 'parameter "ticket" is closed';
  site.hooks.intercept = ({ url }, response) =>
    url.includes('dryRun') &&
    refuse(
      response,
      422,
      'Invalid',
      `admission webhook "validate.drover.dev" denied the request: ${message}`,
      { causes: [{ field: 'spec.params[0]', message }] },
    );
  await page.getByLabel('ticket').fill('INC-1');
  await see(page, /ticket[^]*is closed/, '.field:has([aria-invalid=true])');
  expect(await page.getByRole('dialog').innerText()).not.toContain('webhook');

  site.hooks.intercept = () => false;
  await page.getByLabel('ticket').fill('INC-2');
  await confirmButton(page).click();
  await page.waitForURL(/drplanexecutions/);
  expect(createdSpecs()).toEqual([
    { planRef: 'shop', operationType: 'Execute', params: [{ name: 'ticket', value: 'INC-2' }] },
  ]);
});

it.each([
  ['plan', { ...plan, metadata: { ...plan.metadata, generation: 9 } }],
  ['workflow', { ...workflows[0], metadata: { ...workflows[0].metadata, generation: 9 } }],
])(
  'sends nothing if a %s is edited while the form is open, and keeps the values [O10.15]',
  async (_, edited) => {
    const page = await open(pathOf(plan));
    await button(page, 'Run').click();
    await page.getByLabel('ticket').fill('INC-1');
    await page.getByLabel('apiToken').fill('canary');
    await page.locator('dialog .operations button.danger:enabled').waitFor();
    site.update(edited);
    await confirmButton(page).click({ force: true });
    await see(page, 'This has changed since you opened the dialog', 'dialog');
    expect(site.writes()).toEqual([]);
    expect(await page.evaluate('JSON.stringify(sessionStorage)')).not.toContain('canary');

    // A new sign-in reloads the page too.
    await page.reload();
    await operate(page, 'Run');
    await page.waitForURL(/drplanexecutions/);
    expect(createdSpecs()).toMatchObject([{ params: [{ name: 'ticket', value: 'INC-1' }] }]);
    expect(await page.evaluate('sessionStorage.length')).toBe(0);
  },
);

it('runs again with the earlier values, and names those that it cannot copy [O10.15]', async () => {
  const params = [
    { name: 'ticket', value: 'INC-1' },
    { name: 'apiToken', value: 'canary' },
  ];
  site.update({
    ...recovered,
    spec: { planRef: 'shop', operationType: 'Execute', runMode: 'Drill', params },
  });
  const page = await open(pathOf(recovered));
  await see(page, 'Drill', '.page-title .tag');
  await button(page, 'Run again').click();
  await see(page, 'were not copied: apiToken', 'dialog');
  expect(await confirmButton(page).isDisabled()).toBe(true);
  await page.getByLabel('Start without the earlier values of apiToken').check();
  await confirmButton(page).click();
  await page.waitForURL(/drplanexecutions/);
  expect(createdSpecs()).toMatchObject([{ runMode: 'Drill', params: [params[0]] }]);
});

it('keeps the selected step and the filter in the address, and the timeline in view [O10.16]', async () => {
  const page = await open(pathOf(run));
  await page.locator('.timeline').getByRole('button', { name: 'promote' }).first().click();
  await page.reload();
  await see(page, 'promote', '.step-details h2');
  const [timeline, details] = await Promise.all(
    ['.timeline', '.step-details'].map((name) => page.locator(name).boundingBox()),
  );
  expect(timeline.x + timeline.width).toBeLessThan(details.x);

  await page.goto(`${site.url}/lists/dr.bkbcs.tencent.com/drplanexecutions`);
  await page.getByLabel('Filter').pressSequentially('100%25 a&b');
  await page.reload();
  expect(await page.getByLabel('Filter').inputValue()).toBe('100%25 a&b');
});

it('shows a log as text, and a sentence for one that is huge, forbidden or gone [O10.16] [O10.11]', async () => {
  const serve = (ending: string, respond: (response: ServerResponse) => unknown) => {
    site.hooks.intercept = ({ url }, response) =>
      url.split('?')[0].endsWith(ending) && Boolean(respond(response));
  };
  serve('/log', (response) =>
    response.end('\u001b[31m<img src=x onerror=alert(1)>\u001b[0m \u001b]0;title\u0007failed\r\n'),
  );
  const page = await open(`${pathOf(run)}?step=2/0/0`);
  await see(page, /^<img src=x onerror=alert\(1\)> failed$/, '.lines');
  expect(await page.locator('#app img').count()).toBe(0);

  const megabyte = Buffer.from(`${'x'.repeat(1023)}\n`.repeat(1024));
  serve('/log', (response) => Readable.from(Array(100).fill(megabyte)).pipe(response));
  await see(page, 'Only the last 1,000 lines are shown. The end of the log is missing');

  serve('/log', (response) => refuse(response, 403, 'Forbidden', 'cannot get resource "pods/log"'));
  await see(page, /The log cannot be read:.*cannot get resource "pods\/log"/);
  serve('/pods', (response) => answer(response, 200, { items: [] }));
  await see(page, "The Job's pod is gone");
  await see(page, 'xxxx', '.lines');
});

it('lists what has failed, every wait, silent targets and the standby state first [O10.5]', async () => {
  const report = {
    time: new Date(SAMPLE_NOW).toISOString(),
    settings: { url: 'https://s3.example.com/dr' },
    newestRecord: '2026-01-01T00:00:00Z',
  };
  const data = { 'state.json': JSON.stringify({ site: { phase: 'Standby' }, report }) };
  site.hooks.intercept = ({ url }, response) =>
    url.endsWith('/drover-journal')
      ? answer(response, 200, { data })
      : url.includes('/terraformruns') && refuse(response, 403, 'Forbidden', 'no');
  const unreachable = [
    { kind: 'Host', name: 'db-0.example.com:443', since: run.status.startTime, cause: 'timeout' },
  ];
  site.update({ ...run, status: { ...run.status, unreachable } });
  const page = await open('/');
  await see(
    page,
    /is a standby[^]*the newest record[^]*db-0.example.com:443 has not answered[^]*Failed or half reverted/,
  );
  await see(page, halfReverted.metadata.name, '.card:has(h2:text("Failed or half reverted"))');
  await see(
    page,
    /needs a decision about "promote"[^]*RTO: .* left/,
    '.card:has(h2:text("Waiting for a person"))',
  );
  await see(page, 'Not shown, because you may not list them: Terraform runs.');
});

it("lists a condition's reason and status in words, and filters by them", async () => {
  const conditions = [
    { ...plan.status.conditions[0], type: 'Ready', status: 'True', reason: 'ValidWithWarnings' },
    { ...plan.status.conditions[0], type: 'RecoveryReady', status: 'False' },
  ];
  site.update({ ...plan, status: { ...plan.status, conditions } });
  const page = await open(listSamplePages().plans);
  await see(page, /Valid with warnings[^]*\sNo\s/, 'tbody');
  await saveScreenshots(page, 'plans');
  const chinese = await openPage({ locale: 'zh-CN' });
  await chinese.goto(site.link(listSamplePages().plans));
  await chinese.getByRole('searchbox').fill('no-such-plan');
  await expect.poll(() => chinese.locator('tbody a').count()).toBe(0);
  await chinese.getByRole('searchbox').fill('警告');
  await see(chinese, plan.metadata.name, 'tbody');
});

it('starts a user of one namespace there [O10.5]', async () => {
  await site.close();
  site = await serveSampleConsole(Object.values(samples), { planNamespaces: ['other', 'shop'] });
  site.hooks.intercept = ({ url }, response) => {
    if (url.endsWith('selfsubjectaccessreviews'))
      return answer(response, 200, { status: { allowed: site.requests.at(-1).body.includes('"shop"') } });
    return (
      /^\/api(s\/[^/]+)?\/[^/]+\/[^/]+\?/.test(url) &&
      refuse(response, 403, 'Forbidden', 'cannot list at the cluster scope')
    );
  };
  const page = await open('/');
  await see(page, run.metadata.name);
  expect(await page.getByLabel('Namespace').inputValue()).toBe('shop');
  expect(await page.locator('.notice').count()).toBe(0);
});
