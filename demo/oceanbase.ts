/** The OceanBase operator manages a simulated database and is killed in the middle of every change. */
import { deepStrictEqual } from 'node:assert';
import { once } from 'node:events';
import { join } from 'node:path';
import type { ObjectAddress } from '../api/core/console-path.js';
import { API_VERSION } from '../api/core/group.js';
import { PersistentVolumeClaim, Pod } from '../api/task-flow/built-in.js';
import { resourceType } from '../api/task-flow/kind.js';
import { readObjects } from '../local/apply.js';
import { buildNodeCommand } from '../local/processes/node-program.js';
import { oceanbaseOperator } from '../local/operator.js';
import type { ChildCommand } from '../local/options.js';
import { OBTenantBackupPolicy } from '../components/task-flow/oceanbase/kinds/backup.js';
import { OBCluster, OBServer } from '../components/task-flow/oceanbase/kinds/cluster.js';
import { API } from '../components/task-flow/oceanbase/kinds/shared.js';
import { OBTenant, OBTenantOperation } from '../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../components/task-flow/oceanbase/operator.js';
import { packageRoot } from '../runtime/package-root.js';
import { eventually } from '../scripts/task-flow/eventually.js';
import {
  waitForOperation,
  injectDatabaseFault,
  poolsOf,
  findRepeatedStatements,
  readTenantRoles,
  topologyOf,
} from '../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../scripts/task-flow/test-namespace.js';
import { startOperatorTestEnvironment } from '../scripts/task-flow/test-environment.js';
import { buildCheck, type DemoTools } from './tools.js';

const Execution = resourceType<{ status?: { phase?: string; message?: string } }>(
  API_VERSION,
  'DRPlanExecution',
);

type Demo = DemoTools & { space: OperatorTestNamespace };

/** Runs `work`, and kills the operator after a statement has taken effect but before its response arrives. */
async function runStepWithCrash(
  { space: testNamespace, heading, out, report }: Demo,
  title: string,
  statement: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const { environment } = testNamespace;
  heading(title);
  const before = (await environment.simulator.log()).length;
  const hold = await injectDatabaseFault(testNamespace, { mode: 'hold-after', statement });
  const crashOperator = async (): Promise<void> => {
    await hold.hit();
    await environment.kill('operatorWorker', 'operatorBridge');
    out(
      `  kill -9 of the operator: "${statement}" took effect, but the operator never received the response`,
    );
    await hold.clear();
    await environment.restartDead();
  };
  await Promise.all([work(), crashOperator()]);
  const statements = (await environment.simulator.log()).slice(before).map((entry) => entry.statement);
  const repeats = await findRepeatedStatements(testNamespace);
  const summary = `the database received no statement twice: ${[...new Set(statements)].join(', ')}`;
  report([buildCheck(summary, repeats.length === 0, repeats)]);
}

async function runPlan({ space: testNamespace }: Demo, name: string, spec: object): Promise<void> {
  await testNamespace.create(Execution, name, { spec });
  const { phase, message } = await eventually(name, async () =>
    [(await testNamespace.get(Execution, name))?.status].find((status) =>
      ['Succeeded', 'Failed'].includes(status?.phase ?? ''),
    ),
  );
  deepStrictEqual(phase, 'Succeeded', message);
}

async function checkRoles(
  { space: testNamespace, report }: Demo,
  roles: Record<string, string>,
): Promise<void> {
  const found = await readTenantRoles(testNamespace, Object.keys(roles));
  const summary = Object.entries(roles)
    .map((pair) => pair.join(' is '))
    .join(' and ');
  report([buildCheck(summary, found.join() === Object.values(roles).join(), found)]);
}

/** Creates the objects with these names from a folder of the example. */
async function applyExample({ space: testNamespace }: Demo, folder: string, names: string[]): Promise<void> {
  const objects = await readObjects(join(packageRoot(), 'examples', 'oceanbase', folder));
  for (const object of objects.filter(({ metadata }) => names.includes(metadata.name)))
    await testNamespace.create(resourceType(object.apiVersion, object.kind), object.metadata.name, object);
}

async function runBackupSteps(demo: Demo): Promise<void> {
  const { space: testNamespace } = demo;
  await runStepWithCrash(demo, '7. Archive the log and make a full backup', 'backup', async () => {
    await applyExample(demo, 'backup', ['backup-storage', 'shop-backups', 'restore-database']);
    await testNamespace.ready(OBTenantBackupPolicy, 'shop-backups');
  });
  await runStepWithCrash(demo, '8. A DR plan restores a copy of the tenant in the west', 'restore', () =>
    runPlan(demo, 'restore', { planRef: 'restore-database', operationType: 'Execute' }),
  );
  await checkRoles(demo, { shop_restored: 'PRIMARY' });
}

async function runSteps(demo: Demo): Promise<void> {
  const { space: testNamespace, heading, report } = demo;
  const apply = (...names: string[]): Promise<void> => applyExample(demo, '.', names);
  await runStepWithCrash(
    demo,
    '2. Bootstrap three zones in the east and one in the west, and create a tenant',
    'bootstrap',
    async () => {
      await apply('root', 'east', 'west', 'shop-east', 'move-database');
      await testNamespace.ready(OBTenant, 'shop-east');
    },
  );
  await runStepWithCrash(demo, '3. Add a zone', 'add zone', async () => {
    await testNamespace.patch(OBCluster, 'east', { spec: { topology: topologyOf(1, 1, 1, 1) } });
    await testNamespace.ready(OBCluster, 'east');
  });
  await runStepWithCrash(demo, '4. Lose a server with its volumes', 'add server', async () => {
    const name =
      (await testNamespace.list(OBServer)).find(({ spec }) => spec.zone === 'zone2')?.metadata.name ?? '';
    for (const part of ['data-file', 'data-log', 'log'])
      await testNamespace.remove(PersistentVolumeClaim, `${name}-${part}`);
    await testNamespace.remove(Pod, name);
    await testNamespace.gone(OBServer, name);
  });
  await runStepWithCrash(demo, '5. Grow the tenant', 'alter pool', async () => {
    await testNamespace.patch(OBTenant, 'shop-east', { spec: { pools: poolsOf(2) } });
    await testNamespace.ready(OBTenant, 'shop-east');
  });
  await runStepWithCrash(demo, '6. Create its standby in the west', 'create tenant', async () => {
    await apply('shop-west');
    await testNamespace.ready(OBTenant, 'shop-west');
  });
  await runBackupSteps(demo);
  await runStepWithCrash(demo, '9. Switch over', 'switchover to standby', async () => {
    await testNamespace.create(OBTenantOperation, 'westward', {
      spec: { type: 'SWITCHOVER', switchover: { primaryTenant: 'shop-east', standbyTenant: 'shop-west' } },
    });
    deepStrictEqual(await waitForOperation(testNamespace, 'westward'), ['STARTING', 'RUNNING', 'SUCCESSFUL']);
  });
  heading('10. A DR plan drains the shop and switches back; then it is reverted');
  const params = [
    { name: 'from', value: 'shop-west' },
    { name: 'to', value: 'shop-east' },
  ];
  const planRef = 'move-database';
  await runPlan(demo, 'eastward', { planRef, operationType: 'Execute', params });
  await checkRoles(demo, { shop_east: 'PRIMARY', shop_west: 'STANDBY' });
  await runPlan(demo, 'revert', { planRef, operationType: 'Revert', revertExecutionRef: 'eastward' });
  await checkRoles(demo, { shop_east: 'STANDBY', shop_west: 'PRIMARY' });
  const violations = await testNamespace.environment.simulator.violations();
  report([buildCheck('there were never two primaries', violations.length === 0, violations)]);
}

/** Runs the demo in a local environment that has the operator. */
export async function demoOceanbase(tools: DemoTools): Promise<ObjectAddress> {
  const { paths, signal, out } = tools;
  out('  Kubernetes, Temporal and the SQL are real. The database and the kubelet are simulated.');
  const program = (name: 'crd-bridge' | 'worker' | 'drover-server'): ChildCommand =>
    buildNodeCommand(name, join(packageRoot(), 'dist', 'programs', `${name}.js`));
  // Everything is running already. These options are what the killed processes are restarted with.
  const environment = await startOperatorTestEnvironment(oceanbase, {
    dataDir: paths.root,
    signal,
    crdDir: join(packageRoot(), 'deploy', 'crds'),
    bridge: program('crd-bridge'),
    worker: program('worker'),
    server: program('drover-server'),
    operator: await oceanbaseOperator(),
  });
  try {
    const testNamespace = await OperatorTestNamespace.open(environment, { name: 'shop' });
    signal.throwIfAborted();
    await Promise.race([runSteps({ ...tools, space: testNamespace }), once(signal, 'abort')]);
    signal.throwIfAborted();
    return { group: API.group, plural: OBTenantOperation.plural, namespace: 'shop', name: 'westward' };
  } finally {
    environment.stopWatching();
  }
}
