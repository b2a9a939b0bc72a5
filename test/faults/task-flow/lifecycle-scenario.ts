/** The lifecycle of two clusters: zone changes, a lost Pod and a switchover. */
import { Pod } from '../../../api/task-flow/built-in.js';
import { OBCluster, OBServer, OBZone } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import {
  createCluster,
  createTenantPair,
  waitForOperation,
  poolsOf,
  readTenantRoles,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { auditFlowEffects, findMismatch, retrySimulatorCall } from './audit.js';

/** How many times each statement takes effect in one run of the scenario. */
const EFFECTS = {
  bootstrap: 2,
  'add zone': 1,
  'add server': 2,
  'delete server': 2,
  'delete zone': 1,
  'create tenant': 2,
  'alter pool': 1,
  'switchover to standby': 1,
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
  for (const name of ['east', 'west']) await createCluster(testNamespace, name);
  const pair = await createTenantPair(testNamespace, 'shop');

  async function zones(): Promise<void> {
    for (const topology of [topologyOf(1, 1), topologyOf(1)]) {
      await testNamespace.patch(OBCluster, 'east', { spec: { topology } });
      await testNamespace.ready(OBCluster, 'east');
      check('servers of a cluster whose status is running', await serversOf('east'), topology.length);
    }
  }
  async function lostPod(): Promise<void> {
    const name =
      (await testNamespace.list(OBServer)).find(({ spec }) => spec.clusterName === 'west')?.metadata.name ??
      '';
    await testNamespace.remove(Pod, name);
    await testNamespace.gone(OBServer, name);
    await testNamespace.ready(OBZone, 'west-1-zone1');
    check('servers after a replacement', await serversOf('west'), 1);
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
    await testNamespace.remove(OBTenant, pair.primaryTenant);
    await testNamespace.gone(OBTenant, pair.primaryTenant);
  }
  await Promise.all([zones(), lostPod(), tenants()]);

  violations.push(...(await auditFlowEffects(testNamespace, { effects: EFFECTS, servers: 4 })));
  for (const name of ['east', 'west']) await testNamespace.remove(OBCluster, name);
  await testNamespace.remove(OBTenant, pair.standbyTenant);
  await testNamespace.gone(OBTenant, pair.standbyTenant);
  return violations;
}
