/** The pages of sites and applications in Chromium, with fixed data. */
import axe from 'axe-core';
import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { button, confirmButton, see, signInWithToken, useBrowser } from './support/browser.js';
import { createFleetSamples, listFleetPages } from './support/fleet-samples.js';
import { serveSampleConsole, type SampleConsole } from './support/sample-api.js';
import { saveScreenshots } from './support/screenshots.js';

const openPage = useBrowser();
const pages = listFleetPages();
let site: SampleConsole;
beforeEach(async () => {
  site = await serveSampleConsole(createFleetSamples().objects);
});
afterEach(() => site.close());

const settle = (page: Page) => page.locator('.shell:not(:has(.skeleton, [aria-busy=true])) h1').waitFor();

async function open(path: string, options = {}) {
  const page = await openPage(options);
  await page.goto(site.link(path));
  await settle(page);
  return page;
}

it.each([
  ['light', 1440, 'en-GB'],
  ['dark', 360, 'zh-CN'],
])(
  'has no accessibility finding and no overflow: %s, %i px, %s [O10.8]',
  { timeout: 300_000 },
  async (colorScheme, width, locale) => {
    const page = await open('/', { colorScheme, locale, viewport: { width, height: 800 } });
    const findings: string[] = [];
    async function inspect(name: string) {
      await settle(page);
      await page.evaluate(axe.source);
      const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ resultTypes: ["violations"] })');
      findings.push(...violations.map(({ id, nodes }) => `${name}: ${id}: ${nodes[0].html}`));
      if (await page.evaluate('document.documentElement.scrollWidth > innerWidth'))
        findings.push(`${name}: too wide`);
      if (width === 1440) await saveScreenshots(page, name);
    }
    for (const [name, path] of Object.entries(pages)) {
      await page.goto(site.url + path);
      await inspect(name);
    }
    await page.goto(site.url);
    await page.locator('.site button').first().click();
    await page.getByRole('radio').last().check();
    await inspect('move-dialog');
    expect(findings).toEqual([]);
  },
);

it('moves a site by keyboard, after it has shown what is left out and what may be lost [O10.18] [O10.19]', async () => {
  const page = await open('/');
  await see(page, /site-a\s+Not answering\s+Since .*\s+The active site of 5 applications/);
  expect(await page.locator('.list a').allInnerTexts()).toEqual([
    'search',
    'wiki',
    'mail',
    'shop',
    'checkout',
    'billing',
  ]);
  await button(page, 'Move all from site-a').press('Enter');
  expect(await confirmButton(page).isDisabled()).toBe(true);
  await page.keyboard.press('Tab');
  await page.keyboard.press('ArrowDown');
  await see(
    page,
    /Included: 4[^]*Left out: 2[^]*moving already[^]*at site-b already[^]*site-b has the data up to Mar 1, 2026[^]*would undo a move/,
    'dialog',
  );
  await page.getByLabel(/^Reason/).pressSequentially('power');
  await page.keyboard.press('Tab');
  await page.keyboard.type('site-a\n');
  expect(site.writes()).toEqual([]);
  await confirmButton(page).press('Enter');
  await see(page, /4 of 4 requests were accepted[^]*Moves from site-a/);
  expect(
    site
      .writes()
      .map(({ body }) => (JSON.parse(body) as { spec: { planRef: string } }).spec)
      .sort((a, b) => a.planRef.localeCompare(b.planRef)),
  ).toMatchObject([
    { planRef: 'mail-to-site-b', runMode: 'Emergency', reason: 'power' },
    { planRef: 'search-to-site-b' },
    { planRef: 'shop-to-site-b' },
    { continueExecutionRef: 'wiki-to-site-b-k7d2m' },
  ]);
});

it('names the unfinished moves that have not stopped their old site [O10.19]', async () => {
  await see(await open(pages.group), /wiki-dr\/wiki\s+Drover stops these at site-a only after/);
});

it('leads an Emergency run with one line, and has its stages on the first screen [O10.7]', async () => {
  const page = await open(pages.emergency, { viewport: { width: 1280, height: 600 } });
  await see(page, 'site-a did not answer', '.sentence');
  expect(await page.locator('.notice').count()).toBe(0);
  expect((await page.locator('.node').first().boundingBox()).y).toBeLessThan(400);
});

it('says within 15 s that a frozen API server is not live, with the true age, and recovers [O10.6]', async () => {
  const page = await open('/');
  site.hooks.intercept = () => true;
  await page.getByText(/Not live for 1\ds/).waitFor({ timeout: 20_000 });
  expect(await page.locator('.site button:enabled').count()).toBe(0);
  site.hooks.intercept = () => false;
  await page.locator('.outage').waitFor({ state: 'detached' });
  await page.locator('.site button:enabled').first().waitFor();
});

it('keeps the namespace in the address, and not in the browser [O10.16]', async () => {
  const page = await open('/');
  await page.getByLabel('Namespace', { exact: true }).fill('shop-dr');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: 'Applications' }).click();
  await page.waitForURL(/drapplications\?namespace=shop-dr$/);
  const colleague = await openPage();
  await signInWithToken(colleague, page.url(), 'token');
  await expect
    .poll(() => colleague.locator('.list a').allInnerTexts(), { timeout: 30_000 })
    .toEqual(['shop']);
  await page.goto(site.url);
  await see(page, '6', '.toolbar');
});

it('follows a sign-in in another tab, and says when a token has expired [O10.2]', async () => {
  const page = await open('/');
  site.hooks.intercept = ({ url, headers }, response) =>
    url.endsWith('selfsubjectreviews') &&
    headers.authorization !== 'Bearer local-token' &&
    Boolean(response.end(JSON.stringify({ status: { userInfo: { username: 'second' } } })));
  const other = await page.context().newPage();
  const claims = Buffer.from(JSON.stringify({ exp: Date.now() / 1000 + 25 })).toString('base64url');
  const headers = { origin: site.url, 'x-drover': '1' };
  await other.request.post(`${site.url}/api/sign-in/token`, { headers, data: { token: `e30.${claims}.x` } });
  await button(page, 'Check site-a').click();
  await see(page, 'now signed in as second', 'dialog');
  await other.goto(site.url);
  await see(page, 'second', '.user');
  await see(page, /has expired|has ended/);
});
