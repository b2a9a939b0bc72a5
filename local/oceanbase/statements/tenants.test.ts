import { expect, test } from 'vitest';
import { errnoOf, startWithTenant } from '../testing/simulator.js';

test.each([
  [1064, 'SELECT 1; SELECT 1'],
  [1064, "ALTER SYSTEM ADD ZONE 'z"],
  [1054, 'SELECT comment FROM DBA_OB_TENANTS'],
  [1146, 'SELECT name FROM DBA_OB_POOLS'],
  [4015, "ALTER SYSTEM BOOTSTRAP ZONE 'z1' SERVER '11.1.1.1:2882'"],
  [5099, 'ALTER SYSTEM SET unknown = 1'],
  [4147, "ALTER SYSTEM SET memory_limit = '2Gi'"],
  [4659, 'ALTER RESOURCE UNIT u MIN_IOPS 100'],
  [4659, "ALTER RESOURCE UNIT u MEMORY_SIZE '1G'"],
  [4733, 'ALTER RESOURCE UNIT u MAX_CPU 17'],
  [4634, 'DROP RESOURCE UNIT u'],
  [4626, 'DROP RESOURCE POOL p1'],
  [4656, 'ALTER RESOURCE TENANT shop UNIT_NUM 2'],
  [4179, "ALTER RESOURCE POOL sys_pool ZONE_LIST ('z1', 'z2')"],
  [4734, "ALTER SYSTEM DELETE SERVER '11.1.3.1:2882'"],
  [1235, "ALTER TENANT shop CHARSET 'gbk'"],
  [1210, "ALTER TENANT shop RESOURCE_POOL_LIST ('p1', 'p2', 'p3')"],
  [1210, "ALTER TENANT shop LOCALITY 'F@z1,F@z2'"],
  [1115, "CREATE TENANT t CHARSET 'x', RESOURCE_POOL_LIST ('p2')"],
])('[F11.4] error %i and no effect: %s', async (errno, sql) => {
  const { sim, sys } = await startWithTenant();
  const before = await sim.http.clusters();
  expect(await errnoOf(sys(sql))).toBe(errno);
  expect(await sim.http.clusters()).toEqual(before);
});

test('values read back normalized, with computed defaults and in the time zone of the session', async () => {
  const { sys } = await startWithTenant();
  await sys('ALTER SYSTEM SET enable_syslog_recycle = 1');
  expect(
    await sys("SELECT value FROM GV$OB_PARAMETERS WHERE name = 'enable_syslog_recycle' LIMIT 1"),
  ).toEqual([['True']]);
  expect(
    await sys("SELECT log_disk_size, max_iops, iops_weight FROM DBA_OB_UNIT_CONFIGS WHERE name = 'u'"),
  ).toEqual([[6 * 2 ** 30, '9223372036854775807', 2]]);
  const meta = 'SELECT tenant_name, create_time FROM DBA_OB_TENANTS WHERE tenant_id = 1001';
  expect(await sys(meta)).toEqual([['META$1002', '2030-01-01 08:00:00.000000']]);
  expect(await sys("SET time_zone = '+00:00'", meta)).toEqual([['META$1002', '2030-01-01 00:00:00.000000']]);
});

test('[F11.5] a locality change is a job, and two full replicas cannot become one', async () => {
  const { sim, sys } = await startWithTenant();
  const locality = 'SELECT locality, previous_locality FROM DBA_OB_TENANTS WHERE tenant_id = 1';
  const shrinkPool = "ALTER RESOURCE POOL sys_pool ZONE_LIST = ('z1', 'z2')";
  await sim.http.addFault({ mode: 'job-stuck' });
  await sys("ALTER TENANT sys LOCALITY = 'f@z2,F@z1'");
  sim.tick();
  expect(await sys('SELECT job_status FROM DBA_OB_TENANT_JOBS')).toEqual([['INPROGRESS']]);
  expect(await errnoOf(sys(shrinkPool))).toBe(4179);
  await sim.http.clear();
  expect(await sys(shrinkPool, locality)).toEqual([['FULL{1}@z1, FULL{1}@z2', null]]);
  expect(await errnoOf(sys("ALTER TENANT sys LOCALITY = 'F@z1'"))).toBe(4179);
});

test('[F11.5] a server is deleted by a job, after the job that removes its units', async () => {
  const { sim, sys } = await startWithTenant();
  const deletion = "ALTER SYSTEM DELETE SERVER '11.1.1.2:2882'";
  const status = "SELECT status FROM DBA_OB_SERVERS WHERE svr_ip = '11.1.1.2'";
  await sys("ALTER SYSTEM ADD SERVER '11.1.1.2:2882'", 'ALTER RESOURCE TENANT shop UNIT_NUM 2');
  expect(await errnoOf(sys('ALTER RESOURCE TENANT shop UNIT_NUM 1', deletion))).toBe(4734);
  sim.tick();
  expect(await sys(deletion, status)).toEqual([['DELETING']]);
  sim.tick();
  expect(await sys(status)).toEqual([]);
});

test('a tenant in the recycle bin keeps its pool until it is purged', async () => {
  const { sys } = await startWithTenant();
  await sys('SET GLOBAL recyclebin = ON', 'DROP TENANT shop');
  const [name] = (await sys("SELECT tenant_name FROM DBA_OB_TENANTS WHERE in_recyclebin = 'YES'")).flat();
  expect(await errnoOf(sys('DROP RESOURCE POOL p1'))).toBe(4626);
  expect(await errnoOf(sys(`PURGE TENANT ${String(name)}`, 'DROP RESOURCE POOL p1'))).toBe(0);
});

test('[F11.2] a standby needs a grant, shares the users of its primary, and must not become a second one', async () => {
  const { sim, shop } = await startWithTenant();
  const west = await sim.createCluster(2);
  const source = 'SERVICE=11.1.1.1:2881 USER=standbyro@shop PASSWORD=s3cret';
  const create = `CREATE STANDBY TENANT copy LOG_RESTORE_SOURCE = '${source}' RESOURCE_POOL_LIST = ('p1')`;
  await shop("CREATE USER standbyro IDENTIFIED BY 's3cret'");
  expect(await errnoOf(west(create))).toBe(1044);
  await shop('GRANT SELECT ON oceanbase.* TO standbyro');
  await west(create);
  await shop("ALTER USER root IDENTIFIED BY 's3cret'");
  expect(await errnoOf(sim.as('11.2.1.1', 'root@copy', 's3cret')('CREATE USER x'))).toBe(4688);
  await west('ALTER SYSTEM SWITCHOVER TO PRIMARY TENANT = copy');
  sim.deadPods.add('11.1.1.1');
  await sim.start();
  expect(await sim.http.violations()).toHaveLength(1);
  expect(JSON.stringify([await sim.http.log(), await sim.http.clusters()])).not.toContain('s3cret');
});
