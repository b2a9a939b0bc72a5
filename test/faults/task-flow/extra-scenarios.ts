/** Short scenarios for the tasks that `lifecycle-scenario.ts` does not reach. */
import { Pod, Secret } from '../../../api/task-flow/built-in.js';
import type { Kind } from '../../../api/task-flow/kind.js';
import { OBCluster, OBServer } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import { eventually } from '../../../scripts/task-flow/eventually.js';
import {
  createCluster,
  createTenantPair,
  injectDatabaseFault,
  waitForOperation,
  poolsOf,
  readTenantRoles,
  tenantSpec,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import { OBTenantBackupPolicy } from '../../../components/task-flow/oceanbase/kinds/backup.js';
import { createBackupPolicy, restoredTenantSpec } from '../../../scripts/task-flow/oceanbase-backups.js';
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
  await createCluster(testNamespace, 'db', { replicas: [2, 1, 1] });
  await testNamespace.create(OBTenant, 'moved', {
    spec: tenantSpec('moved', 'db', { pools: poolsOf(1, ['zone1', 'zone2']) }),
  });
  await testNamespace.create(OBTenant, 'grown', { spec: tenantSpec('grown', 'db') });
  const all = poolsOf(1, ['zone1', 'zone2', 'zone3']);
  const ranked = all.map((pool, index) => ({ ...pool, priority: index + 1 }));
  const move = async (): Promise<void> => {
    for (const desired of [all, ranked, ranked.slice(1)])
      await change(testNamespace, OBTenant, 'moved', { pools: desired });
  };
  await Promise.all([move(), change(testNamespace, OBTenant, 'grown', { unitNum: 2 })]);
  await testNamespace.rescue('reset', OBTenant, 'grown', { targetStatus: 'maintaining charset' });
  await eventually('the reset', () => testNamespace.trace(OBTenant, 'grown').includes('maintaining charset'));
  await testNamespace.ready(OBTenant, 'grown');
  return auditFlowEffects(testNamespace, {
    effects: { 'create tenant': 2, 'create pool': 4, 'alter tenant': 6, 'alter pool': 1, 'drop pool': 1 },
    servers: 4,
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
  const fenceAndUnfence = async (): Promise<string> => {
    await testNamespace.waitForReason(OBTenant, primaryTenant, 'Superseded');
    const fenced = await readTenantRoles(testNamespace, [primaryTenant]);
    await testNamespace.annotate(OBTenant, standbyTenant, 'independent', 'true');
    await testNamespace.ready(OBTenant, primaryTenant);
    return [...fenced, ...(await readTenantRoles(testNamespace, [primaryTenant]))].join();
  };
  const results = [
    await operate('failover', { type: 'FAILOVER', force: true, failover: { standbyTenant } }),
    await fenceAndUnfence(),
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
    ...findMismatch('the results', results, [
      'SUCCESSFUL',
      'STANDBY,PRIMARY',
      'SUCCESSFUL',
      'Successful',
      'Successful',
    ]),
    ...findMismatch(
      'resets',
      testNamespace.trace(OBCluster, 'east').filter((status) => status === 'modify parameter').length,
      1,
    ),
    ...(await auditFlowEffects(testNamespace, {
      effects: {
        'activate standby': 1,
        'switchover to standby': 1,
        'switchover to primary': 1,
        'drop tenant': 0,
      },
      servers: 2,
    })),
  ];
}

async function backups(testNamespace: OperatorTestNamespace): Promise<string[]> {
  for (const name of ['east', 'west']) await createCluster(testNamespace, name);
  await testNamespace.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'east') });
  await createBackupPolicy(testNamespace, 'shop');
  await change(testNamespace, OBTenantBackupPolicy, 'shop', { suspend: true });
  // With the same window, the audit would take the second statement for a repeat.
  await change(testNamespace, OBTenantBackupPolicy, 'shop', {
    suspend: false,
    dataClean: { recoveryWindow: '8d' },
  });
  const stuck = await injectDatabaseFault(testNamespace, { mode: 'job-stuck', name: 'canceled' });
  for (const name of ['standby', 'canceled'])
    await testNamespace.create(OBTenant, name, {
      spec: restoredTenantSpec(name, 'shop', { isStandby: true }),
    });
  await stuck.hit();
  await testNamespace.patch(OBTenant, 'canceled', { spec: { source: { restore: { cancel: true } } } });
  await testNamespace.until(OBTenant, 'canceled', ({ status }) => status?.status === 'restore canceled');
  await testNamespace.ready(OBTenant, 'standby');
  return auditFlowEffects(testNamespace, {
    effects: { backup: 1, 'set archive state': 2, restore: 2, 'cancel restore': 1, 'recover standby': 1 },
    servers: 2,
  });
}

async function additions(testNamespace: OperatorTestNamespace): Promise<string[]> {
  for (const name of ['east', 'west']) await createCluster(testNamespace, name);
  await testNamespace.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'east', { credentials: {} }) });
  await change(testNamespace, OBTenant, 'shop', { credentials: { root: 'root', standbyRo: 'root' } });
  await createBackupPolicy(testNamespace, 'shop');
  await testNamespace.ready(OBTenantBackupPolicy, 'shop');
  await testNamespace.create(OBTenant, 'copy', {
    spec: restoredTenantSpec('copy', 'shop', { isStandby: true, restore: { replayEnabled: false } }),
  });
  await change(testNamespace, OBTenant, 'copy', { source: { restore: { replayEnabled: true } } });
  // Each cluster sets root's password and creates three users. The tenant's generated password is replaced.
  return auditFlowEffects(testNamespace, {
    effects: { 'set password': 4, 'create user': 7, 'set log source': 1, 'recover standby': 1 },
    servers: 2,
    repeats: ['set password'],
  });
}

export const EXTRA_SCENARIOS = [recovery, replacement, pools, operations, backups, additions];
