/** The lifecycle of two clusters: zone changes, a lost Pod, a backup, a restore, a switchover and a failover. */
import { getLockHolder } from '../../../api/task-flow/annotations.js';
import { Pod } from '../../../api/task-flow/built-in.js';
import { OBCluster, OBServer, OBZone } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import {
  createCluster,
  createTenantPair,
  deleteWithData,
  waitForOperation,
  poolsOf,
  readTenantRoles,
  tenantSpec,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import { OBTenantBackupPolicy } from '../../../components/task-flow/oceanbase/kinds/backup.js';
import { createBackupPolicy, restoredTenantSpec } from '../../../scripts/task-flow/oceanbase-backups.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { auditFlowEffects, findMismatch, retrySimulatorCall } from './audit.js';

/** How many times each statement takes effect in one run of the scenario. */
const EFFECTS = {
  bootstrap: 2,
  'add zone': 1,
  'add server': 2,
  'delete server': 2,
  'delete zone': 1,
  'create tenant': 3,
  // The tenant's unit, and the pool of `sys` twice.
  'alter pool': 3,
  'alter tenant': 2,
  'start archiving': 1,
  backup: 1,
  restore: 1,
  'activate standby': 2,
  'stop archiving': 1,
  'switchover to standby': 2,
  'switchover to primary': 1,
  'set log source': 1,
  'drop tenant': 1,
};

/** @returns the violations */
export async function lifecycleScenario(testNamespace: OperatorTestNamespace): Promise<string[]> {
  const { environment, namespace } = testNamespace;
  const violations: string[] = [];
  const check = (...args: Parameters<typeof findMismatch>): number =>
    violations.push(...findMismatch(...args));
  const serversOf = async (cluster: string): Promise<number> =>
    Object.keys(
      (await retrySimulatorCall(() => environment.simulator.clusters(`${namespace}/${cluster}`)))[0]
        ?.servers ?? {},
    ).length;
  await createCluster(testNamespace, 'east', { replicas: [1, 1] });
  await createCluster(testNamespace, 'west');
  const pair = await createTenantPair(testNamespace, 'shop');

  async function zones(): Promise<void> {
    for (const topology of [topologyOf(1, 1, 1), topologyOf(1, 1)]) {
      await testNamespace.patch(OBCluster, 'east', { spec: { topology } });
      await testNamespace.ready(OBCluster, 'east');
      check('servers of a cluster whose status is running', await serversOf('east'), topology.length);
    }
  }
  async function lostPod(): Promise<void> {
    const name =
      (await testNamespace.list(OBServer)).find(({ spec }) => spec.zone === 'zone2')?.metadata.name ?? '';
    await testNamespace.remove(Pod, name);
    await testNamespace.gone(OBServer, name);
    await testNamespace.ready(OBZone, 'east-1-zone2');
    check('servers after a replacement', await serversOf('east'), 2);
  }
  async function backups(): Promise<void> {
    await createBackupPolicy(testNamespace, pair.primaryTenant);
    await testNamespace.ready(OBTenantBackupPolicy, pair.primaryTenant);
    await testNamespace.create(OBTenant, 'copy', { spec: restoredTenantSpec('copy', pair.primaryTenant) });
    await testNamespace.ready(OBTenant, 'copy');
    await testNamespace.remove(OBTenantBackupPolicy, pair.primaryTenant);
    await testNamespace.gone(OBTenantBackupPolicy, pair.primaryTenant);
  }
  async function tenants(): Promise<void> {
    await testNamespace.patch(OBTenant, pair.primaryTenant, { spec: { pools: poolsOf(2) } });
    await testNamespace.ready(OBTenant, pair.primaryTenant);
    await testNamespace.create(OBTenantOperation, 'switch', {
      spec: { type: 'SWITCHOVER', switchover: pair },
    });
    check(
      'the switchover',
      (await waitForOperation(testNamespace, 'switch')).filter(
        (status) => !['STARTING', 'RUNNING'].includes(status),
      ),
      ['SUCCESSFUL'],
    );
    check('roles', await retrySimulatorCall(() => readTenantRoles(testNamespace, pair)), [
      'STANDBY',
      'PRIMARY',
    ]);
    // The status may still show the primary, whose deletion needs consent.
    await testNamespace.until(
      OBTenant,
      pair.primaryTenant,
      (tenant) => tenant.status?.tenantRole === 'STANDBY' && getLockHolder(OBTenant, tenant) === undefined,
    );
    await testNamespace.remove(OBTenant, pair.primaryTenant);
    await testNamespace.gone(OBTenant, pair.primaryTenant);
  }
  async function failover(): Promise<void> {
    const source = { tenantRole: 'STANDBY', source: { tenant: pair.standbyTenant } };
    await testNamespace.create(OBTenant, 'back', { spec: tenantSpec('back', 'east', source) });
    await testNamespace.ready(OBTenant, 'back');
    await testNamespace.create(OBTenantOperation, 'over', {
      spec: { type: 'FAILOVER', force: true, failover: { standbyTenant: 'back' } },
    });
    await testNamespace.waitForReason(OBTenant, pair.standbyTenant, 'Superseded');
    const roles = await retrySimulatorCall(() =>
      readTenantRoles(testNamespace, [pair.standbyTenant, 'back']),
    );
    check('roles after a failover', roles, ['STANDBY', 'PRIMARY']);
  }
  await Promise.all([zones().then(lostPod), backups().then(tenants).then(failover)]);

  violations.push(...(await auditFlowEffects(testNamespace, { effects: EFFECTS, servers: 5 })));
  // The webhook refuses this, or else a finalizer holds it.
  await testNamespace.remove(OBTenant, pair.standbyTenant).then(
    () => testNamespace.waitForReason(OBTenant, pair.standbyTenant, 'Protected'),
    (error: unknown) => check('the refusal', String(error).includes('to delete the data'), true),
  );
  const kept = await retrySimulatorCall(() => readTenantRoles(testNamespace, [pair.standbyTenant]));
  check('a former primary that was deleted without consent', kept, ['STANDBY']);
  for (const name of ['east', 'west']) await deleteWithData(testNamespace, OBCluster, name);
  for (const name of [pair.standbyTenant, 'back', 'copy']) {
    await testNamespace.remove(OBTenant, name);
    await testNamespace.gone(OBTenant, name);
  }
  return violations;
}
