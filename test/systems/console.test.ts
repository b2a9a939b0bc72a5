/** The console in a browser, from the sign-in to a finished run. */
import { expect, it, onTestFinished } from 'vitest';
import { operate, see, seePhase, useBrowser } from '../console/support/browser.js';
import { startConsole } from '../../scripts/console-process.js';
import { CHROMIUM_MISSING, findChromium } from '../../scripts/chromium.js';
import { startRecorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack } from '../support/stack.js';

const openPage = useBrowser();

it('a user signs in, starts a plan and watches it finish [O10.1] [O10.5]', async ({ skip }) => {
  if (findChromium() === undefined) {
    process.stderr.write(`skipped: ${CHROMIUM_MISSING}\n`);
    skip(CHROMIUM_MISSING);
  }
  const [stack, recorder, site] = await Promise.all([
    openStack('console'),
    startRecorder(),
    startConsole(servers.kubeconfig),
  ]);
  onTestFinished(async () => void (await Promise.all([site.kill(), recorder.close(), stack.close()])));
  await stack.simplePlan('switch', [http('promote', `${recorder.url}/promote?held`)], {
    plan: { objectives: { rto: '10m' } },
  });

  const page = await openPage();
  await page.goto(site.link());
  await page.getByLabel('Namespace').fill(stack.namespace);
  await page.getByRole('link', { name: 'Plans', exact: true }).click();
  await page.getByRole('link', { name: 'switch', exact: true }).click();
  await operate(page, 'Run', { Reason: 'a test' });
  await see(page, /\d+m.* left/, '.clock');
  await expect.poll(() => recorder.of('/promote'), { timeout: 60_000 }).toHaveLength(1);
  recorder.release('/promote');
  await seePhase(page, 'Succeeded');
  await see(page, 'promote', '.timeline .success');
  expect(recorder.of('/promote')).toHaveLength(1);
});
