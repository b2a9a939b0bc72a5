/** The operator's driver and tasks against seekdb, a real single-node server from OceanBase's makers. */
import type { Attempt } from 'drover/operator';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createUsers } from '../../components/task-flow/oceanbase/cluster/bootstrap-tasks.js';
import { connectWithMysql, dialDirectly } from '../../components/task-flow/oceanbase/database/connection.js';
import { createDriver } from '../../components/task-flow/oceanbase/database/driver.js';
import type { Driver, Statement } from '../../components/task-flow/oceanbase/database/driver.js';
import { isSameParameterValue } from '../../components/task-flow/oceanbase/database/parameter-values.js';
import { connectToCluster } from '../../components/task-flow/oceanbase/database/session.js';
import { identifier, secretLiteral, sql } from '../../components/task-flow/oceanbase/database/sql.js';
import type { Sql } from '../../components/task-flow/oceanbase/database/sql.js';
import { canLogIn, ensureUser, hasGrant } from '../../components/task-flow/oceanbase/database/users.js';
import { clusterSpec, PASSWORD } from '../../scripts/task-flow/oceanbase.js';
import { startSeekdb } from './support/seekdb.js';
import { isOtherPassword } from '../../components/task-flow/oceanbase/backup/passwords.js';
import { checkPasswords } from '../../components/task-flow/oceanbase/database/password-checks.js';

let server: Awaited<ReturnType<typeof startSeekdb>>;
let driver: Driver;
let writes = 0;

beforeAll(async () => {
  server = await startSeekdb();
  driver = createDriver(connectWithMysql(dialDirectly(server.port)), 500);
  await createUsers.run(attemptIn('bootstrapped') as never);
});
afterAll(() => server.stop());

/** A cluster in the given status. Each Secret has its own password. */
function attemptIn(status: string) {
  const spec = clusterSpec('db');
  const data = (name: string) => ({ password: Buffer.from(PASSWORD + name).toString('base64') });
  return {
    name: 'db',
    spec,
    key: 'a */ key',
    signal: new AbortController().signal,
    get: (_type, name) =>
      Promise.resolve({ metadata: { name }, spec, status: { status }, data: data(name) } as never),
    list: () =>
      Promise.resolve([{ metadata: {}, status: { status: 'running', serviceIp: server.host } }] as never),
    shared: (_key, load) => load(),
    use: () => driver as never,
    beforeEffect: () => Promise.resolve(void (writes += 1)),
  } satisfies Partial<Attempt> as Attempt;
}

const c = attemptIn('running');
const asOperator = () => connectToCluster(c, 'db');
const asRoot = () => connectToCluster(attemptIn('bootstrapped'), 'db');
const rootCall = async () => ({ ...c, label: 'test', login: (await asRoot()).login });
const select = async (query: Sql) => (await driver.read(await rootCall(), [query]))[0]?.[0];
const send = async (statement: Statement) => driver.write(await rootCall(), statement);

test('[F7.12] root gets its password and the users get their grants, once', async () => {
  await createUsers.run(attemptIn('bootstrapped') as never);
  expect(writes).toBe(7);
  const db = await asOperator();
  expect(await canLogIn(await db.as('root', 'sys', undefined))).toBe(false);
  expect(await db.read('grants', 'operator')).toEqual([{ privileges: ['ALL PRIVILEGES'], on: '*.*' }]);
  expect(await db.read('grants', 'proxyro')).toEqual([{ privileges: ['SELECT'], on: '*.*' }]);
});

test('[F7.11] a wrong password and a missing grant name their fix, and the fix works', async () => {
  const db = await asOperator();
  await expect((await db.as('monitor', 'sys', 'wrong')).read('login')).rejects.toMatchObject({
    reason: 'AccessDenied',
    message: expect.stringContaining('password of monitor in Secret "wrong"'),
  });
  await send({ sql: sql`REVOKE ALL PRIVILEGES ON *.* FROM 'operator'` });
  await expect(db.read('users')).rejects.toMatchObject({
    reason: 'MissingGrant',
    message: expect.stringContaining('--to bootstrapped'),
  });
  await createUsers.run(attemptIn('bootstrapped') as never);
  expect(await db.read('users')).toContain('monitor');
});

test('[F7.14] the user of a standby can read its own grant', async () => {
  const db = await asRoot();
  await ensureUser(c, db, { user: 'standbyro', secret: 'ro', grant: 'views' });
  const own = await db.as('standbyro', 'sys', 'ro');
  expect([await hasGrant(own, 'standbyro', 'views'), await hasGrant(own, 'standbyro', 'select')]).toEqual([
    true,
    false,
  ]);
  await expect(db.run(c, 'create user', { user: 'standbyro', password: 'x' })).rejects.toMatchObject({
    kind: 'transient',
  });
});

test.each(["o'brien", 'a`b', 'a"; drop user root; --', "\\'", '租户😀', '?'])(
  '[F7.10] %s arrives as a value and as a name',
  async (text) => {
    const user = `u${text}`;
    await (await asRoot()).run(c, 'create user', { user, password: text });
    expect(await select(sql`SELECT user FROM mysql.user WHERE user = ${user}`)).toEqual({ user });
    expect(await select(sql`SELECT ${`${text}\0\n`} AS ${identifier(user)}`)).toEqual({
      [user]: `${text}\0\n`,
    });
  },
);

test('[F7.10] a global sql_mode does not change a value', async () => {
  await send({ sql: sql`SET GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES'` });
  expect(await select(sql`SELECT ${PASSWORD} AS v`)).toEqual({ v: PASSWORD });
});

// seekdb has no GV$OB_PARAMETERS, so the test reads the view of the single server.
test.each([
  ['enable_record_trace_log', '1', '0'],
  ['enable_record_trace_log', 'off', 'true'],
  ['syslog_io_bandwidth_limit', '64MB', '65MB'],
  ['max_syslog_file_count', '1', 'true'],
])('%s set to %s reads back as that, and not as %s', async (name, value, other) => {
  await (await asOperator()).run(c, 'set parameter', { name, value });
  const reported =
    (await select(sql`SELECT value FROM oceanbase.V$OB_PARAMETERS WHERE name = ${name}`))?.value ?? '';
  expect([value, other].map((one) => isSameParameterValue(reported, one))).toEqual([true, false]);
});

test('[F7.11] a bad parameter is final, and a timeout is retried', async () => {
  const set = async (name: string, value: string) =>
    (await asOperator()).run(c, 'set parameter', { name, value });
  await expect(set('nonsense', '1')).rejects.toMatchObject({ reason: 'UnknownParameter' });
  await expect(set('max_syslog_file_count', 'x')).rejects.toMatchObject({ reason: 'InvalidValue' });
  await expect(send({ sql: sql`SELECT SLEEP(3)`, timeout: 'role' })).rejects.toMatchObject({
    kind: 'transient',
    message: expect.stringContaining('error 4012'),
  });
});

test('[F7.26] the server hashes a password as the operator does', async () => {
  const { hash = '' } = (await select(sql`SELECT PASSWORD(${PASSWORD}) AS hash`)) ?? {};
  expect([PASSWORD, 'other', ''].map((one) => isOtherPassword(hash, one))).toEqual([false, true, true]);
});

test('[F7.27] a Secret is found by a login, and a missing user is denied', async () => {
  const checking = { ...c, object: { metadata: { uid: 'u' } } } as Attempt;
  const check = async (user: string) =>
    checkPasswords(checking, { db: await asOperator(), user, tenant: 'sys' }, ['other', undefined, 'root']);
  expect([await check('root'), await check('nobody')]).toEqual([
    { kind: 'accepted', secrets: ['root'] },
    { kind: 'denied' },
  ]);
});

test('[F7.9] an error that quotes the statement does not reveal its password', async () => {
  for (const statement of [
    sql`ALTER USER ${secretLiteral(PASSWORD)} BY ${secretLiteral(PASSWORD)}`,
    sql`SET time_zone = ${secretLiteral(PASSWORD)}`,
  ])
    await expect(send({ sql: statement })).rejects.toMatchObject({
      kind: 'failed',
      message: expect.not.stringContaining('shown-nowhere'),
    });
});
