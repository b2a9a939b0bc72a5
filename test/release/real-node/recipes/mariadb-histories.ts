/** The MariaDB recipe beside servers whose positions look right, although their data differs. */
import { it } from 'vitest';
import {
  type AtEnd,
  createSecret,
  deleteAtEnd,
  drover,
  EMERGENCY,
  installRecipeCopy,
  restart,
  runIn,
  waitIn,
  whileDown,
} from './recipe.js';
import { MARIADB, PASSWORD } from './database-servers.js';

const ROOT = 'mariadb -S /tmp/socket -u root';
const sql = (server: string, query: string) => runIn(server, `${ROOT} -e '${query}'`);
const IS_READ_ONLY = `${ROOT} -Ne 'SELECT @@read_only + 0'`;
const DUMP = 'mariadb-dump -S /tmp/socket -u root --single-transaction --gtid --master-data --databases shop';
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

/** The backup and reload of the cookbook's rebuild, for the only database that changes. */
async function restoreReplica(replica: string, primary: string): Promise<void> {
  const backup = await runIn(primary, DUMP);
  await sql(replica, 'STOP SLAVE; DROP DATABASE shop; RESET MASTER');
  await runIn(replica, `${ROOT} <<'SQL'\nSET sql_log_bin = 0;\n${backup}\nSTART SLAVE;\nSQL`);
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

  it('mariadb does not revert to a server that has lost the position of its own domain', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('domain', onTestFinished, (id) => `--gtid-domain-id=${id}`);
    const { name } = await drover(run);
    // Like a server that was seeded from a backup, b keeps the first domain only in gtid_slave_pos.
    await sql(a, 'STOP SLAVE');
    await sql(b, 'RESET MASTER');
    await sql(a, 'RESET MASTER; SET GLOBAL gtid_slave_pos = ""; START SLAVE');
    await write(b, 1);
    await waitIn(a, MARIADB.count, '6');
    expect((await drover(`revert ${name}`, 'Failed')).failure).toContain('domain 1, which domain-a lacks');
    expect(await runIn(b, IS_READ_ONLY)).toBe('0');

    await sql(a, 'STOP SLAVE; SET GLOBAL gtid_slave_pos = CONCAT(@@gtid_slave_pos, ",1-1-5"); START SLAVE');
    await drover(`revert ${name}`);
    await write(a, 1);
    await waitIn(b, MARIADB.count, '7');
  });

  it('mariadb lets no old primary follow from a position of its earlier history', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('earlier', onTestFinished);
    await sql(b, 'STOP SLAVE');
    // RESET MASTER keeps the position that a server had as a replica.
    await sql(a, 'RESET MASTER; SET GLOBAL gtid_slave_pos = "0-2-4"; RESET MASTER');
    await write(a, 1);
    await restoreReplica(b, a);
    expect((await drover(run, 'Failed')).failure).toMatch(/^fence.*0-2-4, which earlier-b lacks/);
    expect(await runIn(b, IS_READ_ONLY)).toBe('1');
  });

  it('mariadb promotes a replica on which a backup holds its lock', async ({ expect, onTestFinished }) => {
    const { a, b, run } = await startMariadbs('locked', onTestFinished);
    await runIn(b, `${ROOT} -e 'FLUSH TABLES WITH READ LOCK; DO SLEEP(900)' > /dev/null 2>&1 &`);
    await waitIn(b, `${ROOT} -Ne 'SHOW PROCESSLIST' | grep -c 'User sleep'`, '1');
    await whileDown(a, () => drover(`${run} ${EMERGENCY}`));
    expect(await runIn(b, IS_READ_ONLY)).toBe('0');
  });

  it('mariadb fences an old primary that returns after an Emergency run [S9.9]', async ({
    expect,
    onTestFinished,
  }) => {
    const { a, b, run } = await startMariadbs('late', onTestFinished);
    const emergency = await whileDown(a, () => drover(`${run} ${EMERGENCY}`));
    await waitIn(a, IS_READ_ONLY, '0');
    await write(b, 1);
    await drover(`continue ${emergency.name} --owed --reason back`);
    expect([await runIn(a, IS_READ_ONLY), await runIn(b, IS_READ_ONLY)]).toEqual(['1', '0']);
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

    await sql(b, 'SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos');
    await restoreReplica(a, b);
    await drover(`revert ${emergency.name}`);
    await write(a, 1);
    await waitIn(b, MARIADB.count, '9');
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
