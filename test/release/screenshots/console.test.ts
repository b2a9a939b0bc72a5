/**
 * Takes screenshots of the console from fixed data. `DROVER_RECORD=1` writes the README's to docs/images, and
 * `DROVER_SCREENSHOTS=DIR` keeps those of every page and variant in a directory.
 */
import { mkdtemp, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BrowserContextOptions } from 'playwright-core';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { SAMPLE_NOW } from '../../../api/testing/sample-objects.js';
import { useBrowser } from '../../console/support/browser.js';
import { createLostSite } from '../../console/support/fleet-samples.js';
import { sampleWorkflows } from '../../console/support/incident-samples.js';
import { serveSampleConsole } from '../../console/support/sample-api.js';
import { createSamples, listSamplePages } from '../../console/support/samples.js';

const VARIANTS: Record<string, BrowserContextOptions> = {
  light: {},
  dark: { colorScheme: 'dark' },
  chinese: { locale: 'zh-CN' },
  'phone-light': { viewport: { width: 360, height: 740 } },
  'phone-dark': { viewport: { width: 360, height: 740 }, colorScheme: 'dark', locale: 'zh-CN' },
};

const openPage = useBrowser();
const site = await serveSampleConsole([...Object.values(createSamples()), ...sampleWorkflows()]);
afterAll(() => site.close());

/** Returns the size of the smallest file. */
async function takeScreenshots(
  options: BrowserContextOptions,
  files: [file: string, path: string][],
  { link, url } = site,
): Promise<number> {
  const page = await openPage(options);
  await page.clock.setFixedTime(SAMPLE_NOW);
  await page.goto(link());
  await page.locator('.shell').waitFor();
  for (const [file, path] of files) {
    await page.goto(url + path);
    await page.locator('.shell:not(:has(.skeleton, [aria-busy=true])) h1').waitFor();
    await page.screenshot({ path: file, fullPage: url === site.url });
  }
  return Math.min(...(await Promise.all(files.map(async ([file]) => (await stat(file)).size))));
}

it('takes the screenshot of the Overview, while a site with 1,000 applications is lost', async () => {
  const fleet = await serveSampleConsole(createLostSite(1000));
  onTestFinished(() => fleet.close());
  const images =
    process.env.DROVER_RECORD === '1' ? 'docs/images' : await mkdtemp(join(tmpdir(), 'console-'));
  // A blank page of this size compresses to a few kilobytes.
  expect(await takeScreenshots({}, [[join(images, 'console.png'), '/']], fleet)).toBeGreaterThan(20_000);
});

const folder = process.env.DROVER_SCREENSHOTS ?? (await mkdtemp(join(tmpdir(), 'console-')));
it.each(Object.keys(VARIANTS))('takes a screenshot of every page: %s', async (variant) => {
  const files = Object.entries(listSamplePages()).map(([name, path]): [string, string] => [
    join(folder, `${variant}-${name}.png`),
    path,
  ]);
  expect(await takeScreenshots(VARIANTS[variant], files)).toBeGreaterThan(5000);
});
it.each(['light', 'phone-dark'])(
  'takes screenshots of sign-in, dialogs and failures: %s',
  async (variant) => {
    const page = await openPage(VARIANTS[variant]);
    const sizes: number[] = [];
    async function take(name: string, selector: string) {
      await page.locator(selector).first().waitFor();
      sizes.push((await page.screenshot({ path: join(folder, `state-${variant}-${name}.png`) })).length);
    }
    const { run, plan } = listSamplePages();
    await page.clock.setFixedTime(SAMPLE_NOW);
    await page.goto(site.url);
    await take('sign-in', 'h1');
    await page.goto(site.link(plan));
    await page.locator('.operations button:enabled').last().click();
    await take('start', 'dialog');
    await page.goto(`${site.url}${run}-missing`);
    await take('missing', '.shell main:not(:has(.skeleton))');
    await page.goto(site.url + run);
    await page.locator('.decision button:enabled').nth(1).click();
    await take('retry', 'dialog');
    await page.keyboard.press('Escape');
    site.hooks.intercept = (request) => Boolean(request.socket.destroy());
    site.disconnect();
    await take('stale', '.outage').finally(() => (site.hooks.intercept = () => false));
    expect(Math.min(...sizes)).toBeGreaterThan(5000);
  },
);
