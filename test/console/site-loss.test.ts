/** An operator loses a site and gets it back in the browser, against a real bridge, worker and clusters. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { startConsole, type ConsoleProcess } from '../../scripts/console-process.js';
import { connectSites, startClusters } from '../round-trip/relayed-sites.js';
import { readState, workload } from '../round-trip/support.js';
import type { SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { unique } from '../support/stack.js';
import { tokenWithRoles } from '../support/tokens.js';
import { button, confirmButton, see, signInWithToken, useBrowser } from './support/browser.js';
import { saveScreenshots } from './support/screenshots.js';

const COUNT = Number(process.env['DROVER_TEST_NAMESPACES'] ?? 3);
const PATIENCE_MS = 120_000 + COUNT * 10_000;

const openPage = useBrowser();
let clusters: SecondCluster[];
let site: ConsoleProcess;
beforeAll(async () => {
  [clusters, site] = await Promise.all([
    startClusters(),
    startConsole(servers.kubeconfig, { 'sign-in': 'token' }),
  ]);
});
afterAll(() => Promise.all([site.kill(), ...clusters.map((cluster) => cluster.close())]));

const wait = (page: Page, text: string | RegExp) => see(page, text, 'main', PATIENCE_MS);
const openOverview = (page: Page) => page.getByRole('link', { name: 'Overview' }).click();

async function waitForAll(page: Page, state: string) {
  await openOverview(page);
  await page.getByLabel('Filter').fill(state);
  await see(page, new RegExp(`^(${COUNT} of )?${COUNT}$`), '.toolbar .muted', PATIENCE_MS);
}

async function confirmAll(page: Page, label: string) {
  await see(page, `${label} ${COUNT} `, 'dialog .operations');
  await confirmButton(page).click();
  await wait(page, `${COUNT} of ${COUNT} requests were accepted`);
}

async function approveTraffic(page: Page, from: string) {
  await wait(page, `${COUNT} moves wait for approval in stage "traffic"`);
  await button(page, 'Approve all').click();
  await confirmAll(page, 'Approve');
  await wait(page, `${COUNT} of ${COUNT} applications are away from ${from}`);
}

it.each(['refused', 'silent'] as const)(
  'moves all applications from a site that is %s, sees it stopped when it returns, and moves them back [O10.18] [O10.19]',
  { timeout: 5 * PATIENCE_MS },
  async (fault) => {
    const { stack, createApplication, setLost, close } = await connectSites(clusters);
    onTestFinished(close);
    const names = Array.from({ length: COUNT }, () => unique('shop'));
    const approvers = { groups: [`system:serviceaccounts:${stack.namespace}`] };
    await forEachWithLimit(names, 8, async (name) => {
      for (const [index, { kube }] of clusters.entries()) {
        await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
        await kube.create(workload('Deployment', name, 'web', index === 0 ? 2 : 0));
      }
    });
    // One after another, as `kubectl apply` creates them.
    for (const name of names) await createApplication({ namespaces: [name], approvers }, name);
    const expectReplicas = async (...counts: number[]) => {
      for (const name of names)
        expect(await Promise.all(clusters.map(({ kube }) => readState(kube, name)))).toEqual(
          counts.map((web) => ({ web })),
        );
    };
    const page = await openPage();
    await signInWithToken(page, site.url, await tokenWithRoles(stack, 'on-call', ['drover-operator']));
    await waitForAll(page, 'can move site-a');

    await setLost('site-a', true, fault);
    await button(page, 'Check site-a').click();
    await confirmButton(page).click();
    await wait(page, /site-a\s+Not answering/);
    await button(page, 'Move all from site-a').click();
    await page.getByRole('radio', { name: /^Emergency/ }).check();
    await page.getByLabel(/^Reason/).fill('site-a has lost power');
    await page.getByRole('dialog').getByRole('textbox').last().fill('site-a');
    await confirmAll(page, 'Move');
    await approveTraffic(page, 'site-a');
    await wait(page, `${COUNT} could not be stopped there yet`);
    await saveScreenshots(page, `site-${fault}`);
    await expectReplicas(2, 2);

    await setLost('site-a', false);
    await page
      .getByText('could not be stopped there yet')
      .waitFor({ state: 'detached', timeout: PATIENCE_MS });
    await expectReplicas(0, 2);
    await waitForAll(page, 'can move site-b');
    await wait(page, /site-a\s+Answering/);

    await button(page, 'Move all from site-b').click();
    await confirmAll(page, 'Move');
    await approveTraffic(page, 'site-b');
    await expectReplicas(2, 0);
  },
);
