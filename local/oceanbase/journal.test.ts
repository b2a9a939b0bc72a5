import { appendFileSync, copyFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startWithTenant, TestSimulator } from './testing/simulator.js';

test('[F11.7] a crash in the middle of a record loses only that record', async () => {
  const { sim, sys } = await startWithTenant();
  appendFileSync(sim.journal, '{"entry":{"at":"20');
  await sim.start();
  await sys("ALTER SYSTEM ADD ZONE 'z4'");
  const before = [await sim.http.log(), await sim.http.clusters()];
  await sim.start();
  expect([await sim.http.log(), await sim.http.clusters()]).toEqual(before);
});

// That release's simulator wrote the journal. It has every write statement, and changes that OceanBase would refuse.
test('[F11.7] a journal of release edcd8e47 opens whole and is usable through SQL', async () => {
  const sim = new TestSimulator();
  copyFileSync(new URL('testing/journal-edcd8e47.jsonl', import.meta.url), sim.journal);
  await sim.start();
  const log = await sim.http.log();
  expect(log).toHaveLength(35);
  expect(JSON.stringify(log)).not.toContain('s3cret');

  const operator = sim.as('11.1.1.1', 'operator', 's3cret', 'oceanbase');
  expect(await operator('SELECT name, zone_list FROM DBA_OB_RESOURCE_POOLS')).toEqual([
    ['sys_pool', 'z1;z2'],
    ['pool_shop_z1', 'z1'],
  ]);
  expect(String(await operator('SELECT value FROM CDB_OB_LOG_RESTORE_SOURCE'))).toMatch(
    /^IP_LIST=11.2.1.1:2881,.*TENANT_ID=1002,CLUSTER_ID=2,/,
  );
  await operator(
    "ALTER RESOURCE UNIT unitconfig_shop_z1 MEMORY_SIZE '3G'",
    "ALTER SYSTEM SET LOG_RESTORE_SOURCE = 'SERVICE=11.2.1.1:2881 USER=standbyro@shop PASSWORD=s3cret' TENANT = 'shop'",
  );
  await sim.start();
  expect((await sim.http.clusters('c1'))[0]?.pools.pool_shop_z1?.unit).toMatchObject({
    maxCpu: 2,
    memory: 3 * 2 ** 30,
  });
});
