/** End-to-end tests of the task-flow kit, using the OceanBase operator and its simulated database. */
import { beforeAll, expect, it } from 'vitest';
import { oceanbaseOperator } from '../../local/operator.js';
import { OBCluster } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import {
  createCluster,
  createPair,
  ended,
  inject,
  repeatsIn,
  rolesOf,
} from '../../scripts/task-flow/oceanbase.js';
import { Space } from '../../scripts/task-flow/space.js';
import { SHORT_WAITS, useStand } from '../task-flow/support/stand.js';

const stand = useStand(oceanbase, await oceanbaseOperator({ ...SHORT_WAITS, OCEANBASE_SWITCH_SECONDS: '3' }));

let space: Space;
beforeAll(async () => {
  space = await Space.open(stand);
  for (const name of ['east', 'west']) await createCluster(space, name);
});

it('a cluster is bootstrapped and runs [F7.1]', async () => {
  await space.ready(OBCluster, 'east');
  expect(space.trace(OBCluster, 'east')).toEqual(['new', 'bootstrapped', 'running']);
});

it('a switchover continues after the operator is killed, and repeats no statement [F10.1]', async () => {
  const pair = await createPair(space, 'shop');
  const held = await inject(space, { mode: 'hold-after', statement: 'switchover to primary' });
  await space.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover: pair } });
  await held.hit();
  await stand.kill('operatorWorker', 'operatorBridge');
  await held.clear();
  await stand.revive();

  expect(await ended(space, 'switch')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
  expect(await rolesOf(space, pair)).toEqual(['STANDBY', 'PRIMARY']);
  expect(await repeatsIn(space)).toEqual([]);
  expect(await stand.simulator.violations()).toEqual([]);
});
