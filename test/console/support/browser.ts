/** Drives the system's Chromium. */
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, expect, onTestFinished } from 'vitest';
import { launchChromium } from '../../../scripts/chromium.js';
import { ensureChromium } from '../../support/chromium.js';

const PATIENCE_MS = 90_000;

export type OpenPage = (options?: BrowserContextOptions) => Promise<Page>;

/**
 * Returns a function that opens a page with cookies of its own. The test fails if a script on the page throws or
 * violates the Content-Security-Policy.
 */
export function useBrowser(): OpenPage {
  let browser: Promise<Browser> | undefined;
  afterAll(async () => (await browser)?.close());
  return async (options) => {
    browser ??= ensureChromium().then(launchChromium);
    const context = await (
      await browser
    ).newContext({
      viewport: { width: 1440, height: 900 },
      locale: 'en-GB',
      timezoneId: 'UTC',
      reducedMotion: 'reduce',
      ...options,
    });
    context.setDefaultTimeout(PATIENCE_MS);
    const errors: string[] = [];
    context.on('weberror', (error) => errors.push(error.error().message));
    context.on(
      'console',
      (message) => message.text().includes('Content Security Policy') && errors.push(message.text()),
    );
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail')
        for (const page of context.pages())
          process.stdout.write(`${page.url()} shows:\n${await page.locator('body').innerText()}\n`);
      await context.close();
      expect(errors).toEqual([]);
    });
    return context.newPage();
  };
}

/** Waits until the page shows a text. */
export const see = (page: Page, text: string | RegExp, within = 'body', timeout = PATIENCE_MS) =>
  expect.poll(async () => (await page.locator(within).allInnerTexts()).join('\n'), { timeout }).toMatch(text);

export const seePhase = (page: Page, phase: string | RegExp) => see(page, phase, '.page-title .badge');

export const button = (page: Page, name: string | RegExp) =>
  page.getByRole('button', { name, exact: true }).first();

export const confirmButton = (page: Page) => page.locator('dialog .operations button').last();

/** Clicks an operation, fills in its dialog and sends it. @param fields values by the start of their label */
export async function operate(
  page: Page,
  name: string | RegExp,
  fields: Record<string, string> = {},
): Promise<void> {
  await button(page, name).click();
  const dialog = page.getByRole('dialog');
  for (const [label, value] of Object.entries(fields))
    await dialog
      .getByLabel(new RegExp(`^${label}`))
      .last()
      .fill(value);
  await confirmButton(page).click();
}

export async function signInWithToken(page: Page, url: string, token: string): Promise<void> {
  await page.goto(url);
  await page.getByLabel('Bearer token').fill(token);
  await button(page, 'Sign in').click();
}
