import { expect } from 'vitest';

/** Asserts that a console serves its start page, and the scripts and styles that the page loads. */
export async function expectConsolePages(url: string): Promise<void> {
  const page = await fetch(url);
  expect(page.status).toBe(200);
  const files = [...(await page.text()).matchAll(/(?:src|href)="(\/[^"]+\.(?:js|css))"/g)];
  expect(files.length).toBeGreaterThan(0);
  for (const [, path = ''] of files) {
    const response = await fetch(new URL(path, url));
    // An unknown path may be answered with the start page.
    expect(response.headers.get('content-type'), path).toMatch(/javascript|css/);
    expect(await response.text(), path).not.toBe('');
  }
}
