/** The database recipes beside servers whose positions look right, although their data differs. */
import { it, type TestContext } from 'vitest';
import { site } from '../site.js';
import {
  createSecret,
  drover,
  EMERGENCY,
  installRecipeCopy,
  KUBECTL,
  runIn,
  waitIn,
  whileDown,
} from './recipe.js';
import { MARIADB, PASSWORD, VALKEY } from './database-servers.js';

const pointService = (name: string, app: string) =>
  site.admin.shell(`${KUBECTL} patch service ${name} -p '{"spec":{"selector":{"app":"${app}"}}}'`);

type AtEnd = TestContext['onTestFinished'];

/** The CPU requests of all these servers together would fill the node. */
const deleteAtEnd = (servers: string[], atEnd: AtEnd) =>
  atEnd(async () => {
    await site.admin.shell(`${KUBECTL} delete pod --now -l 'app in (${servers.join()})'`);
  }, 120_000);

/** Starts a primary, its replica and an unrelated third server, whose offset is ahead of theirs. */
async function startThreeValkeys(name: string, atEnd: AtEnd): Promise<string[]> {
  const [a, b, c] = [`${name}-a`, `${name}-b`, `${name}-c`];
  deleteAtEnd([a, b, c], atEnd);
  await Promise.all([...[a, b, c].map((one) => VALKEY.start(one, 0)), installRecipeCopy('valkey', name)]);
  await runIn(a, VALKEY.write);
  await runIn(b, VALKEY.follow(a));
  await waitIn(b, VALKEY.count, '1');
  await runIn(c, 'valkey-cli -e SET orders 7');
  return [a, b, c];
}

/** Leaves a replica connected to a third server under the name of its primary, as after a change of a Service. */
async function divertReplica(replica: string, primary: string, third: string): Promise<void> {
  await pointService(primary, third);
  await waitIn(replica, `valkey-cli -h ${primary} GET orders`, '7');
  await runIn(replica, 'valkey-cli -e CLIENT KILL TYPE primary');
  await waitIn(replica, VALKEY.count, '7');
  await runIn(third, 'valkey-cli -e -r 500 SET filler x');
  await pointService(primary, primary);
}

export function testValkeyHistories(): void {
  it('valkey promotes no replica that has the data of another server', async ({ expect, onTestFinished }) => {
    const [a, b, c] = await startThreeValkeys('forth', onTestFinished);
    await divertReplica(b, a, c);
    expect((await drover('run forth', 'Failed')).failure).toMatch(/^caught-up/);
    expect(await runIn(a, VALKEY.count)).toBe('1');
  });

  it('valkey does not revert to a replica that has the data of another server', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b, c] = await startThreeValkeys('back', onTestFinished);
    const { name } = await drover('run back');
    await divertReplica(a, b, c);
    expect((await drover(`revert ${name}`, 'Failed')).failure).toContain('data of another server');
    expect(await runIn(b, VALKEY.write)).toBe('2');
  });

  it('valkey keeps the old primary from following another server than the promoted one', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b, c] = await startThreeValkeys('host', onTestFinished);
    await pointService(b, c);
    await waitIn(a, `valkey-cli -h ${b} GET orders`, '7');
    expect((await drover('run host', 'Failed')).failure).toContain('is not the replica that was promoted');
    expect(await runIn(a, VALKEY.count)).toBe('1');
  });
}

/** Starts a pair with one order, whose roles and options survive a restart. The replica refuses its promotion. */
async function startValkeysBeforePromotion(name: string, atEnd: AtEnd, options: string): Promise<string[]> {
  const [a, b] = [`${name}-a`, `${name}-b`];
  deleteAtEnd([a, b], atEnd);
  await Promise.all([
    VALKEY.start(a, 0, options),
    VALKEY.start(b, 0, `${options} --replicaof ${a} 6379`),
    installRecipeCopy('valkey', name),
  ]);
  await waitIn(a, 'valkey-cli -e SET orders 1', 'OK');
  await waitIn(b, VALKEY.count, '1');
  await runIn(b, 'valkey-cli -e ACL SETUSER default -replicaof');
  return [a, b];
}

const restart = (server: string) => runIn(server, 'kill -KILL "$(cat pid)"');

export function testValkeyRestarts(): void {
  it('valkey keeps the old primary from following a replica that restarted from a snapshot', async ({
    expect,
    onTestFinished,
  }) => {
    const [a, b] = await startValkeysBeforePromotion('stale', onTestFinished, '--appendonly no');
    await runIn(b, 'valkey-cli -e SAVE');
    // The backlog no longer reaches back to the snapshot, and a full sync is slow to start.
    await runIn(
      a,
      `valkey-cli -e CONFIG SET repl-backlog-size 16384 repl-diskless-sync-delay 400
      valkey-cli -e -r 5000 SET filler ${'x'.repeat(100)} > /dev/null
      valkey-cli -e -r 99 INCR orders`,
    );
    await waitIn(b, VALKEY.count, '100');
    const { name } = await drover('run stale', 'Failed');
    await restart(b);
    await waitIn(b, VALKEY.count, '1');
    const { failure } = await drover(`continue ${name} --repeat promote --reason test`, 'Failed');
    expect(failure).toContain('has restarted and lost writes');
    expect(await runIn(a, VALKEY.count)).toBe('100');
  });

  it('valkey discards no write that the primary accepted after a restart had lifted its fence', async ({
    expect,
    onTestFinished,
  }) => {
    const options = '--appendonly yes --min-replicas-to-write 1 --min-replicas-max-lag 600';
    const [a, b] = await startValkeysBeforePromotion('lifted', onTestFinished, options);
    const { name } = await drover('run lifted -p minReplicas=1', 'Failed');
    await restart(a);
    await waitIn(a, 'valkey-cli -e SET orders 2', 'OK');
    await waitIn(b, VALKEY.count, '2');
    // The replica applies no further write until it is promoted.
    await runIn(
      b,
      `valkey-cli -e ACL SETUSER default +replicaof
      valkey-cli -e CLIENT PAUSE 300000 WRITE
      (until valkey-cli ROLE | grep -qx master; do sleep 0.5; done; valkey-cli CLIENT UNPAUSE) > /dev/null 2>&1 &`,
    );
    await runIn(a, VALKEY.write);
    const { failure } = await drover(`continue ${name} --repeat promote --reason test`, 'Failed');
    expect(failure).toContain('has lost its fence');
    expect(await runIn(a, VALKEY.count)).toBe('3');
  });
}

const ROOT = 'mariadb -S /tmp/socket -u root';
const sql = (server: string, query: string) => runIn(server, `${ROOT} -e '${query}'`);
const IS_READ_ONLY = `${ROOT} -Ne 'SELECT @@read_only + 0'`;
const replicaField = (name: string) => `${ROOT} -Ee 'SHOW SLAVE STATUS' | sed -n 's/^ *${name}: //p'`;
const write = (server: string, times: number) => runIn(server, Array(times).fill(MARIADB.write).join('; '));

/** Starts a primary with five orders, and its replica. The checksum of a table that never changes hides nothing. */
async function startMariadbs(name: string, atEnd: AtEnd, optionsOf?: (id: number) => string) {
  const [a, b] = [`${name}-a`, `${name}-b`];
  deleteAtEnd([a, b], atEnd);
  await createSecret(name, { username: 'dr', password: PASSWORD });
  await Promise.all([
    MARIADB.start(a, 1, optionsOf?.(1)),
    MARIADB.start(b, 2, optionsOf?.(2)),
    installRecipeCopy('mariadb', name),
  ]);
  await waitIn(b, `exec > /dev/null; ${MARIADB.follow(a)}`, '');
  await waitIn(a, IS_READ_ONLY, '0');
  await write(a, 5);
  await waitIn(b, MARIADB.count, '5');
  return { a, b, run: `run ${name} ${MARIADB.params} -p checkTable=shop.countries` };
}

export function testMariadbHistories(): void {
  it('mariadb promotes no replica that only has higher sequence numbers', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('reset', onTestFinished);
    await sql(b, 'STOP SLAVE');
    await sql(a, 'RESET MASTER');
    await write(a, 2);
    await sql(b, 'START SLAVE');
    expect((await drover(run, 'Failed')).failure).toMatch(/^fence.*lacks/);
    expect(await runIn(b, IS_READ_ONLY)).toBe('1');
  });

  it('mariadb promotes no replica of a primary whose log was emptied', async ({ expect, onTestFinished }) => {
    const { a, b, run } = await startMariadbs('empty', onTestFinished);
    await sql(b, 'STOP SLAVE');
    await write(a, 2);
    await sql(a, 'RESET MASTER');
    await sql(b, 'START SLAVE');
    expect((await drover(run, 'Failed')).failure).toMatch(/^fence.*0-1-5, which empty-a lacks/);
    expect(await runIn(b, IS_READ_ONLY)).toBe('1');
  });

  it('mariadb promotes no replica that has a write of its own', async ({ expect, onTestFinished }) => {
    const { a, b, run } = await startMariadbs('errant', onTestFinished, () => '');
    await sql(b, 'INSERT INTO shop.orders VALUES (9999)');
    await write(a, 3);
    expect((await drover(run, 'Failed')).failure).toMatch(/^fence.*0-2-6, which errant-a lacks/);
    expect(await runIn(b, IS_READ_ONLY)).toBe('1');
  });

  it('mariadb goes on replicating after a revert to a server whose log was emptied', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('numbers', onTestFinished);
    const { name } = await drover(run);
    await write(b, 1);
    await waitIn(a, MARIADB.count, '6');
    await sql(a, 'STOP SLAVE; RESET MASTER; START SLAVE');
    await drover(`revert ${name}`);
    await write(a, 1);
    await waitIn(b, MARIADB.count, '7');
    expect(await runIn(b, replicaField('Gtid_IO_Pos'))).toBe('0-1-7');
  });

  it('mariadb keeps its relay log, and does not revert to a primary that has diverged', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('diverged', onTestFinished);
    await sql(b, 'STOP SLAVE SQL_THREAD');
    await write(a, 1);
    await waitIn(b, replicaField('Gtid_IO_Pos'), '0-1-6');
    const emergency = await whileDown(a, async () => {
      expect((await drover(`${run} ${EMERGENCY}`, 'Failed')).failure).toContain('SQL thread');
      await sql(b, 'START SLAVE SQL_THREAD');
      return drover(`${run} ${EMERGENCY}`);
    });
    await waitIn(a, IS_READ_ONLY, '0');
    await Promise.all([write(a, 3), write(b, 2)]);
    await runIn(a, MARIADB.follow(b));
    await waitIn(a, replicaField('Last_IO_Errno'), '1236');
    expect((await drover(`revert ${emergency.name}`, 'Failed')).failure).toMatch(
      /has the transaction 0-1-9, which/,
    );
    expect([await runIn(b, IS_READ_ONLY), await runIn(b, MARIADB.count)]).toEqual(['0', '8']);
  });

  it('mariadb switches twice with two domains and no strict mode, and notices writes that the old primary kept', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('lax', onTestFinished, (id) => `--gtid-domain-id=${id}`);
    const planned = await drover(run);
    const writing = runIn(b, `n=5; while ${MARIADB.write}; do n=$((n + 1)); sleep 0.1; done; echo $n`);
    const [orders] = await Promise.all([writing, drover(`revert ${planned.name}`)]);
    expect([await runIn(a, IS_READ_ONLY), await runIn(a, MARIADB.count)]).toEqual(['0', orders]);

    const emergency = await whileDown(a, () => drover(`${run} ${EMERGENCY}`));
    await waitIn(a, IS_READ_ONLY, '0');
    await write(a, 1);
    await runIn(a, MARIADB.follow(b));
    expect((await drover(`revert ${emergency.name}`, 'Failed')).failure).toContain('lacks');
    expect(await runIn(b, IS_READ_ONLY)).toBe('0');
  });

  it('mariadb resumes a revert that failed in its promotion, and needs a working link to finish', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('again', onTestFinished);
    const revert = `revert ${(await drover(run)).name}`;
    await write(b, 1);
    await sql(a, 'SET sql_log_bin = 0; REVOKE RELOAD, REPLICATION SLAVE ON *.* FROM dr');
    await drover(revert, 'Failed');
    await sql(a, 'SET sql_log_bin = 0; GRANT RELOAD ON *.* TO dr');
    await drover(revert, 'Failed');
    expect([await runIn(a, IS_READ_ONLY), await runIn(a, MARIADB.count)]).toEqual(['0', '6']);
    expect((await drover(revert, 'Failed')).failure).toContain('does not replicate from');
  });

  it('mariadb leaves one writer if the primary restarts after the fence', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('restart', onTestFinished);
    await sql(b, 'STOP SLAVE SQL_THREAD');
    await write(a, 1);
    async function restartPrimary(): Promise<void> {
      await waitIn(a, IS_READ_ONLY, '1');
      await restart(a);
      await waitIn(a, IS_READ_ONLY, '0');
      await waitIn(b, replicaField('Slave_IO_Running'), 'Yes');
      await sql(b, 'START SLAVE SQL_THREAD');
    }
    await Promise.all([drover(run), restartPrimary()]);
    expect([await runIn(a, IS_READ_ONLY), await runIn(b, IS_READ_ONLY)]).toEqual(['1', '0']);
  });
}
