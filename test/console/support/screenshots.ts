import { join } from 'node:path';
import type { Page } from 'playwright-core';

/** With `DROVER_SCREENSHOTS=DIR`, saves a page of a real run for review: wide and narrow, in both themes and languages. */
export async function saveScreenshots(page: Page, name: string): Promise<void> {
  const folder = process.env.DROVER_SCREENSHOTS;
  if (folder === undefined) return;
  // A dialog covers the button.
  const switchLanguage = () => page.locator('.top button.quiet').dispatchEvent('click');
  const save = async (variant: string, width: number, colorScheme: 'light' | 'dark') => {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await page.locator('.shell:not(:has(.skeleton))').waitFor();
    await page.screenshot({ path: join(folder, `live-${name}-${variant}.png`), fullPage: true });
  };
  await switchLanguage();
  await save('narrow-dark-zh', 360, 'dark');
  await save('wide-dark-zh', 1440, 'dark');
  await switchLanguage();
  await save('narrow', 360, 'light');
  await save('wide', 1440, 'light');
}
