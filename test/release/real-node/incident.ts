/** A whole incident in the chart's console, by an operator of one namespace who uses no terminal. */
import { expect, it } from 'vitest';
import { grant } from '../../support/accounts.js';
import {
  button,
  confirmButton,
  operate,
  see,
  seePhase,
  signInWithToken,
  useBrowser,
} from '../../console/support/browser.js';
import { saveScreenshots } from '../../console/support/screenshots.js';
import { SHOP, site, SYSTEM } from './site.js';

/** `console.url` in values.yaml. */
const CONSOLE = 'http://localhost:8480';

const kubectl = (args: string): Promise<string> => site.admin.shell(`kubectl -n ${SHOP} ${args}`);
const readMap = (name: string): Promise<string> =>
  kubectl(`get configmap ${name} --ignore-not-found -o jsonpath={.data}`);

export function testIncident(): void {
  const openPage = useBrowser();

  it(
    'takes an operator from reading the plan to the report [O10.13] [O10.16]',
    { timeout: 900_000 },
    async () => {
      await kubectl('apply -f fixtures/incident.yaml');
      await kubectl('wait pod/primary --for condition=Ready --timeout 3m');
      const port = await site.node.forward({ namespace: SYSTEM, name: 'drover-console', port: 80 });
      // As a proxy, the forwarded port receives the requests with the console's own host name.
      const page = await openPage({ proxy: { server: `http://127.0.0.1:${port}` } });
      await signInWithToken(page, CONSOLE, site.operator.token);
      await see(page, 'No drill is scheduled');
      expect(await page.getByLabel('Namespace').inputValue()).toBe(SHOP);
      await saveScreenshots(page, 'operator-overview');

      await page.getByRole('link', { name: 'Plans', exact: true }).click();
      await page.getByRole('link', { name: 'incident', exact: true }).click();
      await see(
        page,
        /Applies ConfigMap incident[^]*Runs a script in busybox:1[^]*Sends GET[^]*Creates ConfigMap promoted/,
      );
      await saveScreenshots(page, 'runbook');
      await operate(page, 'Run', { ticket: 'INC-7' });

      await page.locator('.timeline .running .step', { hasText: 'check-replica' }).click();
      await see(page, /The log cannot be read:.*cannot list resource "pods"/);
      const rules = [{ apiGroups: [''], resources: ['pods', 'pods/log'], verbs: ['get', 'list'] }];
      await grant(site.admin.kube, { namespace: SHOP, name: 'log-readers' }, rules, {
        kind: 'Group',
        name: 'shop-on-duty',
      });
      await see(page, /^checking <b>db-a<\/b>\s+hint: only db-b is in sync$/, '.lines');
      const [, pod] = /-n shop (\S+)/.exec(await page.locator('.footnote code').innerText());
      await kubectl(`exec ${pod} -- touch /tmp/go || [ $? = 137 ]`);
      await see(page, 'check-replica', '.decision');
      await see(page, /hint: only db-b[^]*100$/, '.lines');
      await saveScreenshots(page, 'job-log');
      await kubectl(`delete pod ${pod}`);
      await see(page, "The Job's pod is gone");
      await button(page, 'Retry with other parameters').click();
      await page.getByRole('dialog').getByRole('checkbox').check();
      for (const [label, value] of [
        ['Parameter', 'replica'],
        ['Value', 'db-b'],
        ['Reason (required)', 'only db-b is in sync'],
      ])
        await page.getByRole('dialog').getByLabel(label, { exact: true }).fill(value);
      await confirmButton(page).click();

      await see(page, 'drain', '.timeline .running');
      await kubectl('delete pod primary');
      await see(page, /primary.shop.svc:8080 does not answer/);
      await saveScreenshots(page, 'silent-primary');
      await operate(page, 'Continue as an emergency', { Reason: 'the primary is lost' });
      await seePhase(page, 'Succeeded');
      const recovery = page.url();
      expect(await readMap('promoted')).toBe('{"ticket":"INC-7"}');

      await kubectl(`patch configmap incident -p '{"data": {"active": "manual"}}'`);
      await button(page, 'Revert').click();
      await see(page, /went on without[^]*primary.shop.svc/, 'dialog');
      await page.getByLabel('Continue anyway').check();
      await confirmButton(page).click();
      await button(page, 'Overwrite').click();
      await see(page, /data.active\s+"east"\s+"west"\s+"manual"/, 'dialog');
      await page.getByLabel('Reason').fill('east is back');
      await page.getByLabel('Continue anyway').check();
      await confirmButton(page).click();
      await seePhase(page, 'Succeeded');
      expect([await readMap('incident'), await readMap('promoted')]).toEqual(['{"active":"east"}', '']);

      await page.goto(recovery);
      await page.getByRole('link', { name: 'Report', exact: true }).click();
      const [report] = await Promise.all([
        page.context().waitForEvent('page'),
        page.getByRole('link', { name: 'Open the report' }).click(),
      ]);
      await see(report, 'the primary is lost');
    },
  );
}
