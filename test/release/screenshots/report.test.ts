/** Opens reports in Chromium. `DROVER_RECORD=1` writes the screenshot to docs/images. */
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildRunReport } from '../../../api/plan/report/build.js';
import { hostileRun, recoveredRun } from '../../../api/plan/testing/sample-runs.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { renderReportFiles } from '../../../api/plan/report/page/files.js';
import { openChromium } from '../../support/chromium.js';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-report-'));
});
afterAll(() => rm(folder, { recursive: true }));

async function writePage(name: string, execution: DRPlanExecution): Promise<string> {
  const origin = { keyId: '0123456789abcdef', cluster: 'c0ffee00' };
  const snapshot = { missing: 'this is a sample' };
  const report = buildRunReport({ execution, snapshot, trustsStamps: true, origin, now: 0 });
  const file = join(folder, name);
  await writeFile(file, renderReportFiles(report).html);
  return pathToFileURL(file).href;
}

it('shows markup in names and messages as text, and requests nothing [O7.4]', async () => {
  const chromium = await openChromium();
  const { dom, asked } = await chromium.open(await writePage('text.html', hostileRun()));
  expect(dom).toContain('&lt;script&gt;alert(1)&lt;/script&gt;');
  expect(dom).not.toMatch(/<script|<img/);
  expect(asked).toEqual([]);
});

it('takes the screenshot of the manual', async () => {
  const file = join(process.env.DROVER_RECORD === '1' ? resolve('docs/images') : folder, 'report.png');
  const chromium = await openChromium();
  await chromium.picture(await writePage('sample.html', recoveredRun()), file, {
    width: 1000,
    height: 920,
  });
  // A blank page of this size compresses to a few kilobytes.
  expect((await stat(file)).size).toBeGreaterThan(20_000);
});
