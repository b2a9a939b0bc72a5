/** The lifecycle of two clusters: zone changes, a lost Pod and a switchover. */
import { Pod } from '../../../api/task-flow/built-in.js';
import { OBCluster, OBServer, OBZone } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import {
  createCluster,
  createPair,
  ended,
  poolsOf,
  rolesOf,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import type { Space } from '../../../scripts/task-flow/space.js';
import { audit, compare, insisting } from './audit.js';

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
export async function journey(space: Space): Promise<string[]> {
  const { stand, namespace } = space;
  const violations: string[] = [];
  const check = (...args: Parameters<typeof compare>): number => violations.push(...compare(...args));
  const serversOf = async (cluster: string): Promise<number> =>
    Object.keys(
      (await insisting(() => stand.simulator.clusters(`${namespace}/${cluster}`)))[0]?.servers ?? {},
    ).length;
  for (const name of ['east', 'west']) await createCluster(space, name);
  const pair = await createPair(space, 'shop');

  async function zones(): Promise<void> {
    for (const topology of [topologyOf(1, 1), topologyOf(1)]) {
      await space.patch(OBCluster, 'east', { spec: { topology } });
      await space.ready(OBCluster, 'east');
      check('servers of a cluster whose status is running', await serversOf('east'), topology.length);
    }
  }
  async function lostPod(): Promise<void> {
    const name =
      (await space.list(OBServer)).find(({ spec }) => spec.clusterName === 'west')?.metadata.name ?? '';
    await space.remove(Pod, name);
    await space.gone(OBServer, name);
    await space.ready(OBZone, 'west-1-zone1');
    check('servers after a replacement', await serversOf('west'), 1);
  }
  async function tenants(): Promise<void> {
    await space.patch(OBTenant, pair.primaryTenant, { spec: { pools: poolsOf(2) } });
    await space.ready(OBTenant, pair.primaryTenant);
    await space.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover: pair } });
    check(
      'the switchover',
      (await ended(space, 'switch')).filter((status) => !['STARTING', 'RUNNING'].includes(status)),
      ['SUCCESSFUL'],
    );
    check('roles', await insisting(() => rolesOf(space, pair)), ['STANDBY', 'PRIMARY']);
    await space.remove(OBTenant, pair.primaryTenant);
    await space.gone(OBTenant, pair.primaryTenant);
  }
  await Promise.all([zones(), lostPod(), tenants()]);

  violations.push(...(await audit(space, { effects: EFFECTS, servers: 4 })));
  for (const name of ['east', 'west']) await space.remove(OBCluster, name);
  await space.remove(OBTenant, pair.standbyTenant);
  await space.gone(OBTenant, pair.standbyTenant);
  return violations;
}
