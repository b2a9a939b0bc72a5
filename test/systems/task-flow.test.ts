/** End-to-end tests of the task-flow kit, using the OceanBase operator and its simulated database. */
import { beforeAll, expect, it } from 'vitest';
import { oceanbaseOperator } from '../../local/operator.js';
import { up } from '../../local/up.js';
import { OBCluster } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import {
  createCluster,
  createTenantPair,
  waitForOperation,
  injectDatabaseFault,
  findRepeatedStatements,
  readTenantRoles,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { SHORT_WAITS, useOperatorTestEnvironment } from '../task-flow/support/environment.js';

const environment = useOperatorTestEnvironment(
  oceanbase,
  await oceanbaseOperator({ ...SHORT_WAITS, OCEANBASE_SWITCH_SECONDS: '3' }),
);

let testNamespace: OperatorTestNamespace;
beforeAll(async () => {
  testNamespace = await OperatorTestNamespace.open(environment);
  for (const name of ['east', 'west']) await createCluster(testNamespace, name);
});

it('a cluster is bootstrapped and runs [F7.1]', async () => {
  await testNamespace.ready(OBCluster, 'east');
  expect(testNamespace.trace(OBCluster, 'east')).toEqual(['new', 'bootstrapped', 'running']);
});

it('a switchover continues after the operator is killed, and repeats no statement [F10.1] [F5.6]', async () => {
  const pair = await createTenantPair(testNamespace, 'shop');
  const held = await injectDatabaseFault(testNamespace, {
    mode: 'hold-after',
    statement: 'switchover to primary',
  });
  await testNamespace.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover: pair } });
  await held.hit();
  await testNamespace.until(OBTenantOperation, 'switch', ({ status }) => {
    const { since, taskStartTimes = [] } = status?.operationContext ?? {};
    return since !== undefined && taskStartTimes.at(-1) === since;
  });
  await environment.kill('operatorWorker', 'operatorBridge');
  await held.clear();
  // Like a plain `drover up`, this does not name the operator.
  await up({ dataDir: environment.dataDir, ephemeral: true, progress: () => undefined });

  expect(await waitForOperation(testNamespace, 'switch')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
  expect(await readTenantRoles(testNamespace, pair)).toEqual(['STANDBY', 'PRIMARY']);
  expect(await findRepeatedStatements(testNamespace)).toEqual([]);
  expect(await environment.simulator.violations()).toEqual([]);
});
