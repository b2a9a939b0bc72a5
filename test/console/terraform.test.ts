/** A Terraform run in the console, with a real engine and the real state server. */
import { expect, it, onTestFinished } from 'vitest';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { findEngines } from '../../runtime/terraform/engines.js';
import { withCachedEngines } from '../../local/binaries/engines.js';
import { servers } from '../support/servers.js';
import { openStack } from '../support/stack.js';
import { iacObjects } from '../terraform/support/iac-objects.js';
import { operate, see, seePhase, useBrowser } from './support/browser.js';
import { startConsole } from '../../scripts/console-process.js';
import { pathOf } from './support/samples.js';

const openPage = useBrowser();

it('an approver reads the plan, approves it and follows the log [O10.12] [O10.13]', async () => {
  const stack = await openStack('console-tf');
  const site = await startConsole(servers.kubeconfig, {
    'iac-server-url': servers.endpoints.server,
    'iac-account': 'drover-system/drover-person',
  });
  onTestFinished(async () => void (await Promise.all([site.kill(), stack.close()])));
  const iac = iacObjects(stack.kube, stack.namespace);
  const main =
    'resource "terraform_data" "a" { input = "<b>plain</b>" }\nresource "terraform_data" "b" { triggers_replace = sensitive("canary") }';
  const { engines } = await findEngines(await withCachedEngines(process.env));
  await iac.create('Workspace', 'network', {
    engine: engines[0].name,
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    configuration: { files: { 'main.tf': main } },
  });
  await iac.create('TerraformRun', 'first', { workspaceRef: { name: 'network' } });

  const page = await openPage();
  await page.goto(
    site.link(
      pathOf({
        apiVersion: TERRAFORM_API,
        kind: 'TerraformRun',
        metadata: { namespace: stack.namespace, name: 'first' },
      }),
    ),
  );
  await see(page, /\+ input += "<b>plain<\/b>"/, '.lines');
  await see(page, 'Read as ServiceAccount drover-system/drover-person');
  expect(await page.content()).not.toContain('canary');
  await page.getByRole('link', { name: 'Log', exact: true }).click();
  await see(page, 'Plan: 2 to add', '.lines');
  await operate(page, 'Approve');
  await see(page, 'Apply complete!', '.lines');
  await seePhase(page, 'Applied');
});
