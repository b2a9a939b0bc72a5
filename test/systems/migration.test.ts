/** End-to-end hub migration, on real hubs with simulated clusters. `audit` compares both hubs with the simulator. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openStand, type Stand } from '../migration/support/stand.js';

let stand: Stand;
beforeAll(async () => {
  stand = await openStand(await mkdtemp(join(tmpdir(), 'hubs-')));
});
afterAll(() => stand.close());

it('a migration moves a cluster to the other hub [M1.1]', async () => {
  const [cluster] = await stand.clusters(1);
  const migration = await stand.migrate([cluster]);

  expect((await migration.ended()).status?.phase).toBe('Completed');
  expect((await stand.oracle()).clusters[cluster]).toBe('hub-b');
  expect(await migration.audit()).toEqual([]);
});

it('a migration continues after the bridge and the worker are killed while its cluster is between the hubs [M10.1]', async () => {
  const [cluster] = await stand.clusters(1, { reconnect: 'never' });
  const migration = await stand.migrate([cluster]);
  await stand.flipped(cluster);
  await Promise.all([stand.kill('worker'), stand.kill('bridge')]);
  await stand.setKnobs([cluster], { reconnect: '0s' });
  await stand.revive();

  expect((await migration.ended()).status?.phase).toBe('Completed');
  expect((await stand.oracle()).clusters[cluster]).toBe('hub-b');
  expect(await migration.audit()).toEqual([]);
});
