import { escape, escapeId } from 'mysql2';
import { expect, test } from 'vitest';
import { errnoOf, startWithTenant, TestSimulator } from './testing/simulator.js';

const ZONES = 'SELECT zone FROM oceanbase.DBA_OB_ZONES';

test('[F11.4] an observer outside a cluster accepts only root without a password or a database', async () => {
  const { sim } = await startWithTenant();
  for (const address of ['11.1.1.2', '11.2.1.1']) {
    expect(await sim.as(address)('SET ob_query_timeout = 1', 'SELECT 1')).toEqual([[1]]);
    expect(await errnoOf(sim.as(address)(ZONES))).toBe(1146);
    expect(await errnoOf(sim.as(address, 'root', 'x')())).toBe(1045);
    expect(await errnoOf(sim.as(address, 'root@shop')())).toBe(1045);
    expect(await errnoOf(sim.as(address, 'root', '', 'oceanbase')())).toBe(1049);
  }
});

test('[F11.3] a server without a Pod is unreachable and inactive', async () => {
  const { sim, sys } = await startWithTenant();
  sim.deadPods.add('11.1.2.1');
  await expect(sim.as('11.1.2.1')()).rejects.toThrow('HTTP 502');
  expect(await sys("SELECT status FROM DBA_OB_SERVERS WHERE zone = 'z2'")).toEqual([['INACTIVE']]);
});

test('a standalone observer is known by the loopback address', async () => {
  const sim = await new TestSimulator().start();
  sim.env.STANDALONE = 'true';
  const root = sim.as('11.1.1.1');
  expect(await errnoOf(root("ALTER SYSTEM BOOTSTRAP ZONE 'z1' SERVER '11.1.1.1:2882'"))).toBe(4012);
  await root("ALTER SYSTEM BOOTSTRAP ZONE 'z1' SERVER '127.0.0.1:2882'");
  expect(await root('SELECT svr_ip, status FROM oceanbase.DBA_OB_SERVERS')).toEqual([
    ['127.0.0.1', 'ACTIVE'],
  ]);
});

test('[F11.2] special characters arrive as values, and the log has the key but no password', async () => {
  const { sim, sys } = await startWithTenant();
  const odd = `a'b"c\`d\\;\n/* key=no */ 密码🔑${'x'.repeat(300)}`;
  await sys(
    `ALTER SYSTEM ADD ZONE ${escapeId(odd)}`,
    `CREATE USER 'o''b' IDENTIFIED BY ${escape(odd)} /* key=a/1 */`,
  );
  expect(await sys(`${ZONES} WHERE zone = ${escape(odd)}`)).toEqual([[odd]]);
  expect(await sim.as('11.1.3.1', "o'b@sys", odd)('SELECT 1')).toEqual([[1]]);
  expect((await sim.http.log()).at(-1)).toMatchObject({
    key: 'a/1',
    args: { user: "o'b" },
    sql: "CREATE USER 'o''b' IDENTIFIED BY '***'",
  });
});

test('[F11.4] grants are enforced', async () => {
  const { sim, sys, shop } = await startWithTenant();
  const operator = sim.as('11.1.1.1', 'operator');
  await sys('CREATE USER operator');
  expect(await errnoOf(sim.as('11.1.1.1', 'operator', '', 'oceanbase')())).toBe(1044);
  expect(await errnoOf(operator(ZONES))).toBe(1142);
  await sys('GRANT ALL ON *.* TO operator');
  await operator("ALTER SYSTEM ADD ZONE 'z4'");
  await sys('REVOKE ALL PRIVILEGES ON *.* FROM operator', 'GRANT SELECT ON oceanbase.* TO operator');
  expect(await errnoOf(operator("ALTER SYSTEM START ZONE 'z4'"))).toBe(1227);
  expect((await operator("SHOW GRANTS FOR 'operator'")).flat()).toEqual([
    "GRANT USAGE ON *.* TO 'operator'",
    "GRANT SELECT ON `oceanbase`.* TO 'operator'",
  ]);
  expect(await errnoOf(shop(ZONES))).toBe(1146);
  expect(await errnoOf(shop('DROP TENANT shop'))).toBe(1227);
});

test.each([
  ['dead', 'closed', 3, 3],
  ['error', 4038, 3, 3],
  ['refuse', 4179, 3, 3],
  ['lost', 'closed', 4, 4],
  ['late', 'closed', 3, 4],
  ['slow', 0, 4, 4],
] as const)('the fault %s answers a write with %s', async (mode, answer, zonesBefore, zonesAfter) => {
  const { sim, sys } = await startWithTenant();
  await sim.http.addFault({ mode, statement: 'writes', ms: 1, times: 1 });
  expect(await errnoOf(sys('SET ob_query_timeout = 1', "ALTER SYSTEM ADD ZONE 'z4'"))).toBe(answer);
  expect(await sys(ZONES)).toHaveLength(zonesBefore);
  await sim.http.clear();
  expect(await sys(ZONES)).toHaveLength(zonesAfter);
});

test.each([
  ['hold-before', 3],
  ['hold-after', 4],
] as const)('the fault %s blocks a write until it is cleared', async (mode, zones) => {
  const { sim, sys } = await startWithTenant();
  await sim.http.addFault({ mode, statement: 'add zone' });
  const write = sys("ALTER SYSTEM ADD ZONE 'z4'");
  await expect.poll(() => sim.http.faults(), { timeout: 30_000 }).toMatchObject([{ hits: 1 }]);
  expect(await sys(ZONES)).toHaveLength(zones);
  await Promise.all([write, sim.http.clear()]);
  expect(await sys(ZONES)).toHaveLength(4);
});

test('a dead cluster accepts no login', async () => {
  const { sim, sys } = await startWithTenant();
  await sim.http.addFault({ mode: 'dead', cluster: 'c1' });
  expect(await errnoOf(sys())).toBe('closed');
});
