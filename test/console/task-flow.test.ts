/** A task flow in the console, with the OceanBase operator and its simulated database. */
import { expect, it, onTestFinished } from 'vitest';
import { consolePath } from '../../api/core/console-path.js';
import { OBCluster } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { dataPaths } from '../../local/data/paths.js';
import { createCluster, injectDatabaseFault } from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { SHORT_WAITS, useOperatorTestEnvironment } from '../task-flow/support/environment.js';
import { operate, see, seePhase, useBrowser } from './support/browser.js';
import { startConsole } from '../../scripts/console-process.js';

const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));
const openPage = useBrowser();

it(
  'shows a flow live, and creates a rescue whose result it shows [O10.13]',
  { timeout: 500_000 },
  async () => {
    const site = await startConsole(dataPaths(environment.dataDir).kubeconfig, {
      'flow-groups': OBCluster.group,
    });
    onTestFinished(() => site.kill());
    const testNamespace = await OperatorTestNamespace.open(environment);
    const held = await injectDatabaseFault(testNamespace, { mode: 'hold-after', statement: 'bootstrap' });
    const page = await openPage();
    await page.goto(
      site.link(
        consolePath({
          group: OBCluster.group,
          plural: 'obclusters',
          namespace: testNamespace.namespace,
          name: 'east',
        }),
      ),
    );
    await see(page, 'east does not exist');
    await createCluster(testNamespace, 'east');
    await held.hit();
    await see(page, 'bootstrap', '.timeline .running');
    await held.clear();
    await seePhase(page, 'Running');

    await operate(page, 'Protect');
    await see(page, 'Protect: Successful');
    await see(page, 'Deletion protection', '.facts');
    expect(await page.getByRole('button', { name: 'Protect' }).count()).toBe(0);
  },
);
