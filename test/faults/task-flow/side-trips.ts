/** Short scenarios for the tasks that `lifecycle-scenario.ts` does not reach. */
import { Pod, Secret } from '../../../api/task-flow/built-in.js';
import type { Kind } from '../../../api/task-flow/kind.js';
import { OBCluster, OBServer } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import { eventually } from '../../../scripts/task-flow/eventually.js';
import {
  createCluster,
  createPair,
  ended,
  poolsOf,
  tenantSpec,
  topologyOf,
} from '../../../scripts/task-flow/oceanbase.js';
import type { Space } from '../../../scripts/task-flow/space.js';
import { audit, compare } from './audit.js';

async function change(space: Space, kind: Kind, name: string, spec: object): Promise<void> {
  await space.ready(kind, name);
  await space.patch(kind, name, { spec });
  await space.ready(kind, name);
}

async function recovery(space: Space): Promise<string[]> {
  await createCluster(space, 'db', { mode: 'service' });
  await space.ready(OBCluster, 'db');
  const name = (await space.list(OBServer))[0]?.metadata.name ?? '';
  await space.remove(Pod, name);
  await eventually('the recovery', () => space.trace(OBServer, name).includes('recover observer'));
  await space.ready(OBServer, name);
  for (const replicas of [2, 1]) await change(space, OBCluster, 'db', { topology: topologyOf(replicas) });
  return audit(space, { effects: { bootstrap: 1, 'add server': 1, 'delete server': 1 }, servers: 2 });
}

async function replacement(space: Space): Promise<string[]> {
  await createCluster(space, 'db');
  await change(space, OBCluster, 'db', { observer: { storage: { dataStorage: { storageClass: 'fast' } } } });
  return audit(space, { effects: { bootstrap: 1, 'add server': 1, 'delete server': 1 }, servers: 2 });
}

async function pools(space: Space): Promise<string[]> {
  await createCluster(space, 'db', { replicas: [2, 1] });
  await space.create(OBTenant, 'moved', { spec: tenantSpec('moved', 'db') });
  await space.create(OBTenant, 'grown', { spec: tenantSpec('grown', 'db') });
  const both = poolsOf(1, ['zone1', 'zone2']);
  const ranked = both.map((pool, index) => ({ ...pool, priority: index + 1 }));
  const move = async (): Promise<void> => {
    for (const wanted of [both, ranked, ranked.slice(1)])
      await change(space, OBTenant, 'moved', { pools: wanted });
  };
  await Promise.all([move(), change(space, OBTenant, 'grown', { charset: 'gbk', unitNum: 2 })]);
  return audit(space, {
    effects: { 'create tenant': 2, 'create pool': 3, 'alter tenant': 5, 'alter pool': 1, 'drop pool': 1 },
    servers: 3,
  });
}

async function operations(space: Space): Promise<string[]> {
  for (const name of ['east', 'west']) await createCluster(space, name);
  const { primaryTenant, standbyTenant } = await createPair(space, 'shop');
  await space.create(Secret, 'renewed', { stringData: { password: 'another' } });
  const operate = async (name: string, spec: object): Promise<string | undefined> => {
    await space.create(OBTenantOperation, name, { spec });
    return (await ended(space, name)).at(-1);
  };
  const answers = [
    await operate('failover', { type: 'FAILOVER', force: true, failover: { standbyTenant } }),
    // The log redacts passwords, so on the primary this would be mistaken for a repeat of a statement from its
    // creation.
    await operate('password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: standbyTenant, secretRef: 'renewed' },
    }),
    await space.rescue('reset', OBCluster, 'east', { targetStatus: 'modify parameter' }),
    await space.rescue('delete', OBTenant, primaryTenant),
  ];
  await space.gone(OBTenant, primaryTenant);
  // A rescue is acknowledged before it is executed.
  await eventually('the reset', () => space.trace(OBCluster, 'east').includes('modify parameter'));
  await space.ready(OBCluster, 'east');
  return [
    ...compare('the results', answers, ['SUCCESSFUL', 'SUCCESSFUL', 'Successful', 'Successful']),
    ...compare(
      'resets',
      space.trace(OBCluster, 'east').filter((status) => status === 'modify parameter').length,
      1,
    ),
    ...(await audit(space, { effects: { 'activate standby': 1, 'drop tenant': 0 }, servers: 2 })),
  ];
}

export const SIDE_TRIPS = [recovery, replacement, pools, operations];
