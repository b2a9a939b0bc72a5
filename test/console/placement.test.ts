/** A failover in the console, on a real hub with two simulated clusters. */
import { expect, it, onTestFinished } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { TestApplication } from '../placement/support/application.js';
import { sharedPlacementEnv } from '../placement/support/shared-environment.js';
import { button, operate, see, seePhase, useBrowser } from './support/browser.js';
import { startConsole } from '../../scripts/console-process.js';
import { pathOf } from './support/samples.js';

const openPage = useBrowser();

it('shows a failover live, and abandons the lost cluster [O10.13]', { timeout: 500_000 }, async () => {
  const env = await sharedPlacementEnv();
  const site = await startConsole(dataPaths(env.dataDir).kubeconfig);
  onTestFinished(() => site.kill());
  const app = await new TestApplication(env, 'console').deploy();
  const page = await openPage();
  await page.goto(site.link(pathOf({ ...app.key, metadata: app.key })));
  await seePhase(page, 'Deployed');

  await env.east.kill('agents', 's3');
  await app.failOver('west');
  await app.waitForCondition('Progressing', 'WaitingForOldHome');
  await seePhase(page, 'Failed over');
  expect(await page.locator('.timeline .success .bar').count()).toBeGreaterThan(1);
  await operate(page, 'Abandon');
  await app.waitForCondition('Progressing', 'Idle');
  await button(page, 'Abandon').waitFor({ state: 'detached' });
  await see(page, 'Abandon', '.notice');
  await env.restartKilled();
  await app.remove();
});
