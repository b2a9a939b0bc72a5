/** End-to-end hub migration, on real hubs with simulated clusters. `audit` compares both hubs with the simulator. */
import { beforeAll, expect, it } from 'vitest';
import type { MigrationTestEnvironment } from '../migration/support/environment.js';
import { sharedMigrationEnvironment } from '../migration/support/shared-environment.js';

let environment: MigrationTestEnvironment;
beforeAll(async () => {
  environment = await sharedMigrationEnvironment();
});

it('a migration moves a cluster to the other hub [M1.1]', async () => {
  const [cluster] = await environment.clusters(1);
  const migration = await environment.migrate([cluster]);

  expect((await migration.ended()).status?.phase).toBe('Completed');
  expect((await environment.oracle()).clusters[cluster]).toBe('hub-b');
  expect(await migration.audit()).toEqual([]);
});

it('a migration continues after the bridge and the worker are killed while its cluster is between the hubs [M10.1]', async () => {
  const [cluster] = await environment.clusters(1, { reconnect: 'never' });
  const migration = await environment.migrate([cluster]);
  await environment.waitUntilFlipped(cluster);
  await Promise.all([environment.kill('worker'), environment.kill('bridge')]);
  await environment.setDelays([cluster], { reconnect: '0s' });
  await environment.restartDead();

  expect((await migration.ended()).status?.phase).toBe('Completed');
  expect((await environment.oracle()).clusters[cluster]).toBe('hub-b');
  expect(await migration.audit()).toEqual([]);
});
