/** Short scenarios for the tasks that `lifecycle-scenario.ts` does not reach. */
import { Pod, Secret } from '../../../api/task-flow/built-in.js';
import type { Kind } from '../../../api/task-flow/kind.js';
import { OBCluster, OBServer } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import { eventually } from '../../../scripts/task-flow/eventually.js';
import {
  createCluster,
  createTenantPair,
  waitForOperation,
  poolsOf,
  tenantSpec,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { auditFlowEffects, findMismatch } from './audit.js';

async function change(
  testNamespace: OperatorTestNamespace,
  kind: Kind,
  name: string,
  spec: object,
): Promise<void> {
  await testNamespace.ready(kind, name);
  await testNamespace.patch(kind, name, { spec });
  await testNamespace.ready(kind, name);
}

async function recovery(testNamespace: OperatorTestNamespace): Promise<string[]> {
  await createCluster(testNamespace, 'db', { mode: 'service' });
  await testNamespace.ready(OBCluster, 'db');
  const name = (await testNamespace.list(OBServer))[0]?.metadata.name ?? '';
  await testNamespace.remove(Pod, name);
  await eventually('the recovery', () => testNamespace.trace(OBServer, name).includes('recover observer'));
  await testNamespace.ready(OBServer, name);
  for (const replicas of [2, 1])
    await change(testNamespace, OBCluster, 'db', { topology: topologyOf(replicas) });
  return auditFlowEffects(testNamespace, {
    effects: { bootstrap: 1, 'add server': 1, 'delete server': 1 },
    servers: 2,
  });
}

async function replacement(testNamespace: OperatorTestNamespace): Promise<string[]> {
  await createCluster(testNamespace, 'db');
  await change(testNamespace, OBCluster, 'db', {
    observer: { storage: { dataStorage: { storageClass: 'fast' } } },
  });
  return auditFlowEffects(testNamespace, {
    effects: { bootstrap: 1, 'add server': 1, 'delete server': 1 },
    servers: 2,
  });
}

async function pools(testNamespace: OperatorTestNamespace): Promise<string[]> {
  await createCluster(testNamespace, 'db', { replicas: [2, 1] });
  await testNamespace.create(OBTenant, 'moved', { spec: tenantSpec('moved', 'db') });
  await testNamespace.create(OBTenant, 'grown', { spec: tenantSpec('grown', 'db') });
  const both = poolsOf(1, ['zone1', 'zone2']);
  const ranked = both.map((pool, index) => ({ ...pool, priority: index + 1 }));
  const move = async (): Promise<void> => {
    for (const desired of [both, ranked, ranked.slice(1)])
      await change(testNamespace, OBTenant, 'moved', { pools: desired });
  };
  await Promise.all([move(), change(testNamespace, OBTenant, 'grown', { charset: 'gbk', unitNum: 2 })]);
  return auditFlowEffects(testNamespace, {
    effects: { 'create tenant': 2, 'create pool': 3, 'alter tenant': 5, 'alter pool': 1, 'drop pool': 1 },
    servers: 3,
  });
}

async function operations(testNamespace: OperatorTestNamespace): Promise<string[]> {
  for (const name of ['east', 'west']) await createCluster(testNamespace, name);
  const { primaryTenant, standbyTenant } = await createTenantPair(testNamespace, 'shop');
  await testNamespace.create(Secret, 'renewed', { stringData: { password: 'another' } });
  const operate = async (name: string, spec: object): Promise<string | undefined> => {
    await testNamespace.create(OBTenantOperation, name, { spec });
    return (await waitForOperation(testNamespace, name)).at(-1);
  };
  const results = [
    await operate('failover', { type: 'FAILOVER', force: true, failover: { standbyTenant } }),
    // The log redacts passwords, so on the primary this would be mistaken for a repeat of a statement from its
    // creation.
    await operate('password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: standbyTenant, secretRef: 'renewed' },
    }),
    await testNamespace.rescue('reset', OBCluster, 'east', { targetStatus: 'modify parameter' }),
    await testNamespace.rescue('delete', OBTenant, primaryTenant),
  ];
  await testNamespace.gone(OBTenant, primaryTenant);
  // A rescue is acknowledged before it is executed.
  await eventually('the reset', () => testNamespace.trace(OBCluster, 'east').includes('modify parameter'));
  await testNamespace.ready(OBCluster, 'east');
  return [
    ...findMismatch('the results', results, ['SUCCESSFUL', 'SUCCESSFUL', 'Successful', 'Successful']),
    ...findMismatch(
      'resets',
      testNamespace.trace(OBCluster, 'east').filter((status) => status === 'modify parameter').length,
      1,
    ),
    ...(await auditFlowEffects(testNamespace, {
      effects: { 'activate standby': 1, 'drop tenant': 0 },
      servers: 2,
    })),
  ];
}

export const EXTRA_SCENARIOS = [recovery, replacement, pools, operations];
