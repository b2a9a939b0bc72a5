/** A hub migration in the console, on real hubs with simulated clusters. */
import { expect, it, onTestFinished } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { sharedMigrationEnvironment } from '../migration/support/shared-environment.js';
import { operate, see, seePhase, useBrowser } from './support/browser.js';
import { startConsole } from '../../scripts/console-process.js';

const openPage = useBrowser();

it('shows a migration live, and cancels it [O10.13]', { timeout: 500_000 }, async () => {
  const environment = await sharedMigrationEnvironment();
  const site = await startConsole(dataPaths(environment.dataDir).kubeconfig);
  onTestFinished(() => site.kill());
  const page = await openPage();
  await page.goto(site.link());
  const [cluster] = await environment.clusters(1, { reconnect: 'never' });
  const migration = await environment.migrate([cluster]);
  await page.locator('.rows a', { hasText: migration.name }).click();
  await environment.waitUntilFlipped(cluster);
  await seePhase(page, 'Registering');

  await operate(page, 'Cancel');
  expect((await migration.ended()).status?.phase).toBe('Failed');
  await seePhase(page, 'Failed');
  await page.locator('.tabs').getByRole('link', { name: 'Clusters' }).click();
  await see(page, new RegExp(`${cluster}\\s+RolledBack`), 'table');
});
