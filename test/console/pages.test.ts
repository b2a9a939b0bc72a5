/** The pages in Chromium, with fixed data: accessibility, budgets, and states that are hard to produce in a cluster. */
import { readdir, readFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import axe from 'axe-core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import { SAMPLE_PLACEMENT_PLAN } from '../../api/testing/sample-objects.js';
import { HOSTILE_TEXT, hostileRun } from '../../api/plan/testing/sample-runs.js';
import { button, operate, see, seePhase, useBrowser } from './support/browser.js';
import { sampleWorkflows } from './support/incident-samples.js';
import { serveSampleConsole, type SampleConsole } from './support/sample-api.js';
import { createSamples, listSamplePages, pathOf, renamed } from './support/samples.js';

const openPage = useBrowser();
const samples = createSamples();
const { run, plan, large, terraform } = samples;
const hostile = renamed(hostileRun(), 'hostile');
const manyPlans = Array.from({ length: 498 }, (_, index) => renamed(plan, `plan-${index}`));
let site: SampleConsole;
beforeEach(async () => {
  site = await serveSampleConsole([...Object.values(samples), hostile, ...manyPlans, ...sampleWorkflows()]);
});
afterEach(() => site.close());

async function open(path: string, options = {}) {
  const page = await openPage(options);
  await page.goto(site.link(path));
  await page.locator('.shell h1').waitFor();
  return page;
}
const countNodes = 'document.querySelectorAll("*").length';
const overflows = 'document.documentElement.scrollWidth > innerWidth';
const listCutTexts = `[...document.querySelectorAll('#app *')]
  .filter((one) => one.scrollWidth > one.clientWidth && (getComputedStyle(one).textOverflow === 'ellipsis' || one.matches('.list')))
  .map((one) => one.innerText.slice(0, 80))`;

it.each([
  ['light', 1440, 'en-GB'],
  ['dark', 360, 'zh-CN'],
])(
  'has no serious accessibility finding and no overflow: %s, %i px, %s [O10.8] [O10.5]',
  { timeout: 600_000 },
  async (colorScheme, width, locale) => {
    const page = await open('/', { colorScheme, locale, viewport: { width, height: 800 } });
    const findings: string[] = [];
    for (const [name, path] of Object.entries(listSamplePages(samples))) {
      await page.goto(site.url + path);
      await page.locator('.shell:not(:has(.skeleton, [aria-busy=true])) h1').waitFor();
      await page.evaluate(axe.source);
      const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ resultTypes: ["violations"] })');
      for (const { id, impact, nodes } of violations)
        if (impact === 'serious' || impact === 'critical') findings.push(`${name}: ${id}: ${nodes[0].html}`);
      if (await page.evaluate(overflows)) findings.push(`${name}: wider than the window`);
      const cut = width < 1440 ? [] : await page.evaluate<string[]>(listCutTexts);
      findings.push(...cut.map((text) => `${name}: cut off: ${text}`));
    }
    expect(findings).toEqual([]);
  },
);

it('shows markup and 10,000 characters as text, and links only to http [O10.11]', async () => {
  const page = await open(pathOf(hostile), { viewport: { width: 360, height: 800 } });
  for (const tab of ['progress', 'audit']) {
    await page.goto(site.url + pathOf(hostile, tab));
    await see(page, '<script>alert(1)</script><img src=x>');
    expect(await page.locator('#app :is(script, img)').count()).toBe(0);
    expect(await page.evaluate(overflows)).toBe(false);
  }
  await button(page, 'Show all').click();
  await see(page, HOSTILE_TEXT.slice(-1000));
  const vcs = { ...terraform.status.vcs, commitUrl: 'javascript:alert(1)' };
  site.update({ ...terraform, status: { ...terraform.status, vcs } });
  await page.goto(site.url + pathOf(terraform));
  await see(page, 'forces replacement');
  expect(await page.locator('a[href^=javascript]').count()).toBe(0);
  expect(
    await page.evaluate('JSON.stringify([localStorage, sessionStorage, document.cookie, location.hash])'),
  ).toBe('[{},{},"",""]');
});

it('sends nothing if the run ends while its dialog is open [O10.8]', async () => {
  const page = await open(pathOf(run));
  await button(page, 'Retry').click();
  site.update({ ...run, status: { ...run.status, phase: 'Cancelled' } });
  await see(page, 'Nothing was sent', 'dialog');
  expect(await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).isDisabled()).toBe(true);
  expect(site.writes()).toEqual([]);
});

it('works by keyboard, where no single key and no double click writes twice [O10.8]', async () => {
  const page = await open(pathOf(plan));
  await page.locator('.operations[aria-busy=false]').waitFor();
  await button(page, 'Emergency run').focus();
  await page.keyboard.press('Enter');
  await page.keyboard.press('Enter');
  const confirm = page.getByRole('dialog').getByRole('button', { name: 'Emergency run' });
  expect(await confirm.isDisabled()).toBe(true);
  await page.getByLabel('Type shop to confirm').pressSequentially('shop\n');
  expect(site.writes()).toEqual([]);
  await confirm.dblclick();
  await page.waitForURL(/drplanexecutions\/shop\/shop-\w{5}$/);
  expect(site.writes().map(({ body }) => JSON.parse(body) as object)).toMatchObject([
    { spec: { runMode: 'Emergency' } },
  ]);
});

it('does not offer to repeat a write whose outcome is unknown [O10.10]', async () => {
  const page = await open(pathOf(run));
  site.hooks.intercept = ({ method }, response) => method === 'PATCH' && Boolean(response.destroy());
  await operate(page, 'Retry');
  await see(page, 'not known whether the request took effect', 'dialog');
  expect(await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).isDisabled()).toBe(true);
  expect(site.writes()).toHaveLength(1);
});

it('shows an unknown phase, and the conditions of an object that it cannot read [O10.7]', async () => {
  const page = await open(pathOf(run));
  site.update({ ...run, status: { phase: 'Hibernating' } });
  await seePhase(page, 'Hibernating');
  site.update({ ...run, status: { ...run.status, stageStatuses: 7 } });
  await see(page, 'read it with kubectl get -o yaml');
});

it('gives up its stream while the tab is hidden [O10.6]', async () => {
  const page = await open(pathOf(run));
  const setHidden = (value: boolean) =>
    page.evaluate(
      `Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true }); document.dispatchEvent(new Event('visibilitychange'))`,
    );
  await expect.poll(site.watchCount, { timeout: 30_000 }).toBe(1);
  await setHidden(true);
  await expect.poll(site.watchCount, { timeout: 30_000 }).toBe(0);
  site.update({ ...run, status: { ...run.status, phase: 'Cancelled' } });
  await setHidden(false);
  await seePhase(page, 'Cancelled');
});

it('keeps within its budgets of bytes, requests and DOM nodes [O10.9] [O10.3]', async () => {
  const files = await Promise.all(
    (await readdir('dist/console')).map((name) => readFile(`dist/console/${name}`)),
  );
  expect(files.reduce((sum, file) => sum + gzipSync(file).length, 0)).toBeLessThan(180_000);

  const page = await open('/lists/dr.bkbcs.tencent.com/drplans');
  await see(page, '500', '.toolbar');
  expect(site.requests.filter(({ url }) => url.includes('/drplans?') && !url.includes('watch'))).toHaveLength(
    1,
  );

  expect(JSON.stringify(large.status).length).toBeGreaterThan(800 * 1024);
  await page.goto(site.url + pathOf(large));
  for (let stage = 19; stage >= 0; stage -= 1) await page.locator('.node').nth(stage).click();
  await see(page, 'move-service-1', '.timeline');
  expect(await page.evaluate('document.querySelector(".timeline").scrollHeight')).toBe(2020 * 32);
  expect(await page.evaluate(countNodes)).toBeLessThan(2500);
});

it('shows the totals of an evacuation live, without tests and old moves [P28.9]', async () => {
  const { placement: stuck } = samples;
  const withStatus = (name: string, status: object) => ({
    ...renamed(stuck, name),
    status: { ...stuck.status, conditions: [], ...status },
  });
  const arrived = (name: string, startedAt = SAMPLE_PLACEMENT_PLAN.startedAt) => {
    const conditions = [{ type: 'Available', status: 'True', observedGeneration: 2 }];
    const control = withStatus(name, { phase: 'FailedOver', progression: 'Completed', conditions });
    control.metadata.annotations = {
      [RAMEN_ANNOTATIONS.lastCluster]: 'west',
      [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify({
        ...SAMPLE_PLACEMENT_PLAN,
        startedAt,
        done: 'Completed',
      }),
    };
    return control;
  };
  await site.close();
  site = await serveSampleConsole([
    stuck,
    withStatus('queued', { observedGeneration: 1 }),
    withStatus('restoring', {}),
    arrived('available'),
    arrived('old', '2020-01-01T00:00:00Z'),
    { ...withStatus('tested', {}), spec: { ...stuck.spec, dryRun: true } },
  ]);
  const page = await open('/');
  await see(page, /leaving east\s+1 stays on east\s+1 queued\s+1 restoring\s+1 available\s+1 stuck/);
  site.update(arrived('restoring'));
  await see(page, /0 restoring\s+2 available/);
  await page.goto(`${site.url}/lists/ramendr.openshift.io/drplacementcontrols`);
  await see(page, /0 restoring\s+2 available/);
});
