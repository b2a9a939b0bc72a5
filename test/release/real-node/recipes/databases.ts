/** The recipes that promote a replica. The tests read roles and data from the servers themselves. */
import { it } from 'vitest';
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { site } from '../site.js';
import {
  createSecret,
  drover,
  EMERGENCY,
  installRecipe,
  installRecipeCopy,
  KUBECTL,
  runIn,
  startServer,
  waitIn,
  whileDown,
} from './recipe.js';

const PASSWORD = String.raw`it's a "pass\word"`;

/** The strings are shell commands for a server's pod, except the parameters. */
interface Database {
  name: string;
  start: (server: string, id: number) => Promise<void>;
  params: string;
  /** Parameters with which the data check fails. */
  missingData: string;
  follow: (primary: string) => string;
  /** Adds an order as an application does. */
  write: string;
  count: string;
  /** Makes the server refuse writes as a primary without a replica. */
  needReplica?: string;
  /** Commands for both servers that make the fence fail, and that repair it. */
  fault: { begin: [string, string]; end: [string, string] };
}

const VALKEY: Database = {
  name: 'valkey',
  start: (server) =>
    startServer(server, {
      script:
        'exec valkey-server --appendonly yes --repl-diskless-sync-delay 0 --requirepass "$REDISCLI_AUTH" --primaryauth "$REDISCLI_AUTH"',
      ports: [6379],
      env: { REDISCLI_AUTH: PASSWORD },
    }),
  params: '',
  missingData: '-p checkKey=missing',
  follow: (primary) => `valkey-cli -e REPLICAOF ${primary} 6379`,
  write: 'valkey-cli -e INCR orders',
  count: 'valkey-cli -e GET orders',
  fault: {
    begin: ['valkey-cli -e CONFIG SET min-replicas-max-lag 0', 'true'],
    end: ['valkey-cli -e CONFIG SET min-replicas-max-lag 10', 'true'],
  },
  needReplica: 'valkey-cli -e CONFIG SET min-replicas-to-write 1',
};

const SQL_PASSWORD = JSON.stringify(PASSWORD);
const MARIADB_SETUP = `SET sql_log_bin = 0;
CREATE DATABASE IF NOT EXISTS shop;
CREATE TABLE IF NOT EXISTS shop.orders (id SERIAL);
GRANT SELECT, INSERT ON shop.* TO app@'%' IDENTIFIED BY 'app';
GRANT READ_ONLY ADMIN, REPLICATION SLAVE ADMIN, REPLICATION SLAVE, SLAVE MONITOR, RELOAD, SUPER ON *.* TO dr@'%' IDENTIFIED BY ${SQL_PASSWORD};
GRANT SELECT ON shop.* TO dr@'%';
`;
const AS_APP = 'mariadb -h 127.0.0.1 -u app -papp -Ne';

const asRoot = (sql: string) => `mariadb -S /tmp/socket -u root -e 'SET sql_log_bin = 0; ${sql}'`;

const MARIADB: Database = {
  name: 'mariadb',
  start: (server, id) =>
    startServer(server, {
      script: `printf %s "$SETUP" > setup.sql
        [ -d data ] || mariadb-install-db --no-defaults --datadir=/tmp/data --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
        exec mariadbd --no-defaults --datadir=/tmp/data --socket=/tmp/socket --init-file=/tmp/setup.sql \\
          --skip-name-resolve --server-id=${id} --log-bin=log --log-slave-updates --gtid-strict-mode`,
      ports: [3306],
      env: { SETUP: MARIADB_SETUP },
    }),
  params: `-p image=${PRODUCTS_IMAGE}`,
  missingData: '-p checkTable=shop.missing',
  follow: (primary) => `mariadb -S /tmp/socket -u root <<'SQL'
    SET GLOBAL read_only = 1;
    SET GLOBAL gtid_slave_pos = @@gtid_current_pos;
    CHANGE MASTER TO MASTER_HOST = '${primary}', MASTER_USER = 'dr', MASTER_PASSWORD = ${SQL_PASSWORD},
      MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1;
    START SLAVE;\nSQL`,
  fault: {
    begin: ['true', asRoot('SET GLOBAL read_only = 0; INSERT INTO shop.orders VALUES (9999)')],
    end: ['true', asRoot('DELETE FROM shop.orders WHERE id = 9999; SET GLOBAL read_only = 1')],
  },
  write: `${AS_APP} 'INSERT INTO shop.orders VALUES ()'`,
  count: `${AS_APP} 'SELECT COUNT(*) FROM shop.orders'`,
};

const READ_ONLY = /read.only/;

/** Starts a primary, its replica and an unrelated third server, whose offset is ahead of theirs. */
async function startThreeValkeys(name: string): Promise<string[]> {
  const [a, b, c] = [`${name}-a`, `${name}-b`, `${name}-c`];
  await Promise.all([...[a, b, c].map(VALKEY.start), installRecipeCopy('valkey', name)]);
  await runIn(a, VALKEY.write);
  await runIn(b, VALKEY.follow(a));
  await waitIn(b, VALKEY.count, '1');
  await runIn(c, 'valkey-cli -e SET orders 7');
  return [a, b, c];
}

/** Leaves a replica connected to a third server under the name of its primary, as after a change of a Service. */
async function divertReplica(replica: string, primary: string, third: string): Promise<void> {
  const select = (app: string) =>
    site.admin.shell(`${KUBECTL} patch service ${primary} -p '{"spec":{"selector":{"app":"${app}"}}}'`);
  await select(third);
  await waitIn(replica, `valkey-cli -h ${primary} GET orders`, '7');
  await runIn(replica, 'valkey-cli -e CLIENT KILL TYPE primary');
  await waitIn(replica, VALKEY.count, '7');
  await runIn(third, 'valkey-cli -e -r 500 SET filler x');
  await select(primary);
}

export function testDatabases(): void {
  it('valkey promotes no replica that has the data of another server', async ({ expect }) => {
    const [a, b, c] = await startThreeValkeys('forth');
    await divertReplica(b, a, c);
    expect((await drover('run forth', 'Failed')).failure).toMatch(/^caught-up/);
    expect(await runIn(a, VALKEY.count)).toBe('1');
  }, 480_000);

  it('valkey does not revert to a replica that has the data of another server', async ({ expect }) => {
    const [a, b, c] = await startThreeValkeys('back');
    const { name } = await drover('run back');
    await divertReplica(a, b, c);
    expect((await drover(`revert ${name}`, 'Failed')).failure).toContain('data of another server');
    expect(await runIn(b, VALKEY.write)).toBe('2');
  }, 480_000);

  it.for([VALKEY, MARIADB])(
    '$name switches over, fails over and reverts without losing a write',
    async (database, { expect }) => {
      const { name, write, count } = database;
      const [a, b] = [`${name}-a`, `${name}-b`];
      const run = `run ${name} ${database.params}`;
      let orders = 0;
      async function expectRoles(primary: string, replica: string): Promise<void> {
        await expect(runIn(replica, write)).rejects.toThrow(READ_ONLY);
        await runIn(primary, write);
        orders += 1;
        for (const server of [primary, replica]) await waitIn(server, count, String(orders));
      }
      /** Writes until the server refuses, and counts the writes that it has confirmed. */
      async function whileWriting<T>(server: string, work: Promise<T>): Promise<T> {
        const loop = `n=0; while ${write} > /dev/null; do n=$((n + 1)); sleep 0.2; done; echo $n`;
        const [confirmed, result] = await Promise.all([runIn(server, loop), work]);
        orders += Number(confirmed);
        return result;
      }
      await createSecret(name, { username: 'dr', password: PASSWORD });
      await Promise.all([database.start(a, 1), database.start(b, 2), installRecipe(name)]);
      await waitIn(b, `exec > /dev/null; ${database.follow(a)}`, '');
      await expectRoles(a, b);

      const refused = await drover(`${run} ${database.missingData}`, 'Failed');
      expect(refused.failure).toMatch(/^has-data/);
      await expectRoles(a, b);

      const runInBoth = ([first, second]: [string, string]) =>
        Promise.all([runIn(a, first), runIn(b, second)]);
      await runInBoth(database.fault.begin);
      const unfenced = await drover(run, 'Failed');
      expect(unfenced.failure).toMatch(/^fence/);
      await drover(`revert ${unfenced.name}`);
      await runInBoth(database.fault.end);
      await expectRoles(a, b);

      const planned = await whileWriting(a, drover(run));
      await expectRoles(b, a);
      expect(await whileWriting(b, drover(`revert ${planned.name}`))).toMatchObject({
        isFullyReverted: true,
      });
      await expectRoles(a, b);

      if (database.needReplica !== undefined) await runIn(b, database.needReplica);
      const emergency = await whileDown(a, () => drover(`${run} ${EMERGENCY}`));
      expect(emergency.skipped).toEqual(expect.arrayContaining(['fence', 'follow']));
      await waitIn(a, count, String(orders));
      await runIn(b, write);
      orders += 1;
      expect((await drover(`revert ${emergency.name}`, 'Failed')).failure).toContain('is not a replica of');
      await runIn(a, database.follow(b));
      await expectRoles(b, a);
      expect(await drover(`revert ${emergency.name}`)).toMatchObject({ isFullyReverted: true });
      await expectRoles(a, b);
    },
  );
}
