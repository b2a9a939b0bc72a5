import { expect, test } from 'vitest';
import { DAY_MS } from '../sql/values.js';
import { errnoOf, startWithTenant } from '../testing/simulator.js';

const DATA = 'oss://bucket/data?host=oss.example&access_id=id&access_key=s3cret';
const BACKUP = 'ALTER SYSTEM BACKUP DATABASE';
const HISTORY = 'SELECT backup_type, status FROM DBA_OB_BACKUP_JOB_HISTORY ORDER BY job_id DESC LIMIT 1';
const RESTORES = 'SELECT status FROM CDB_OB_RESTORE_HISTORY WHERE tenant_id = 1';
const DECRYPT = "SET DECRYPTION IDENTIFIED BY 's3cret'";

const untilSecond = (second: number): string => `UNTIL TIME = '2030-01-01 08:00:0${second}'`;
const restore = (until = ''): string =>
  `ALTER SYSTEM RESTORE copy FROM '${DATA},file:///log' ${until} WITH 'pool_list=p2'`;

/** The archive starts at second 0, and an encrypted backup ends at second 2. */
async function startWithBackup(): ReturnType<typeof startWithTenant> {
  const { sim, sys, shop } = await startWithTenant();
  await shop(
    "ALTER SYSTEM SET LOG_ARCHIVE_DEST = 'LOCATION=file:///log/ BINDING=Optional'",
    `ALTER SYSTEM SET DATA_BACKUP_DEST = '${DATA}'`,
    'ALTER SYSTEM ARCHIVELOG',
  );
  sim.tick();
  await shop("SET ENCRYPTION ON IDENTIFIED BY 's3cret' ONLY", 'ALTER SYSTEM BACKUP INCREMENTAL DATABASE');
  sim.tick();
  return { sim, sys, shop };
}

test('[F11.6] another cluster restores a dropped tenant with the users of the restore point', async () => {
  const { sim, sys, shop } = await startWithBackup();
  expect(await shop('CREATE USER early', HISTORY)).toEqual([['FULL', 'COMPLETED']]);
  sim.tick(2000);
  await shop('CREATE USER late');
  await sys('DROP TENANT shop FORCE');
  const west = await sim.createCluster(2);
  const readUsers = () => sim.as('11.2.1.1', 'root@copy')('SELECT user FROM mysql.user');
  await west(DECRYPT, restore(untilSecond(3)));
  expect(await errnoOf(readUsers())).toBe(1045);
  await sim.start();
  sim.tick();
  expect(await west(RESTORES)).toEqual([['SUCCESS']]);
  expect(await readUsers()).toEqual([['root'], ['early']]);
  await west(
    'ALTER SYSTEM RECOVER STANDBY TENANT copy UNTIL UNLIMITED',
    'ALTER SYSTEM ACTIVATE STANDBY TENANT copy',
  );
  expect(await readUsers()).toHaveLength(3);
  expect(JSON.stringify([await sim.http.log(), await sim.http.clusters()])).not.toContain('s3cret');
});

test('[F11.6] a restore needs the password, a time within the archive and the same namespace', async () => {
  const { sim, sys } = await startWithBackup();
  const foreign = await sim.createCluster(9);
  expect(await errnoOf(sys("SET DECRYPTION IDENTIFIED BY 'wrong'", restore()))).toBe(9047);
  expect(await errnoOf(sys(DECRYPT, restore(untilSecond(1))))).toBe(4018);
  expect(await errnoOf(sys(DECRYPT, restore(untilSecond(3))))).toBe(4018);
  expect(await errnoOf(foreign(DECRYPT, restore()))).toBe(9011);
});

test('a suspended archive allows no backup, and catches up when it resumes', async () => {
  const { sim, sys, shop } = await startWithBackup();
  const status = 'SELECT status FROM DBA_OB_ARCHIVELOG';
  expect(await shop("ALTER SYSTEM SET LOG_ARCHIVE_DEST_STATE = 'DEFER'", status)).toEqual([['SUSPENDING']]);
  sim.tick();
  expect(await errnoOf(shop(BACKUP))).toBe(9040);
  expect(await errnoOf(sys(DECRYPT, restore(untilSecond(3))))).toBe(4018);
  await shop("ALTER SYSTEM SET LOG_ARCHIVE_DEST_STATE = 'ENABLE'");
  sim.tick();
  await sys(DECRYPT, restore(untilSecond(3)));
  expect(await shop('ALTER SYSTEM NOARCHIVELOG', status)).toEqual([['STOPPING']]);
});

test('[F11.7] unreachable storage refuses statements and fails jobs, which stay failed after a restart', async () => {
  const { sim, sys, shop } = await startWithBackup();
  await shop(BACKUP);
  await sys(DECRYPT, restore());
  await sim.http.addFault({ mode: 'storage-down' });
  sim.tick();
  expect(await errnoOf(shop("ALTER SYSTEM SET DATA_BACKUP_DEST = 'file:///new'"))).toBe(9070);
  expect(await errnoOf(sys('DROP TENANT copy FORCE', DECRYPT, restore()))).toBe(9070);
  await sim.start();
  expect(await shop(HISTORY)).toEqual([['FULL', 'FAILED']]);
  expect(await sys(RESTORES)).toEqual([['FAILED']]);
});

test('backups and restores can be canceled', async () => {
  const { sim, sys, shop } = await startWithBackup();
  expect(await errnoOf(shop(BACKUP, BACKUP))).toBe(9036);
  await shop('ALTER SYSTEM CANCEL BACKUP');
  await sys(DECRYPT, restore(), 'ALTER SYSTEM CANCEL RESTORE copy', 'DROP RESOURCE POOL p2');
  sim.tick();
  expect(await shop(HISTORY)).toEqual([['FULL', 'CANCELED']]);
  expect(await sys(RESTORES)).toEqual([['FAILED']]);
});

test('retention deletes a set once a later full backup covers the recovery window', async () => {
  const { sim, sys, shop } = await startWithBackup();
  const cleanups = 'SELECT status, success_task_count FROM DBA_OB_BACKUP_DELETE_JOB_HISTORY';
  await shop("ALTER SYSTEM ADD DELETE BACKUP POLICY 'default' RECOVERY_WINDOW '1d'", BACKUP);
  sim.tick(DAY_MS);
  expect(await shop(cleanups)).toEqual([]);
  sim.tick(2000);
  expect(await shop(cleanups)).toEqual([['COMPLETED', 1]]);
  await sim.start();
  expect(await errnoOf(sys(DECRYPT, restore(untilSecond(2))))).toBe(4018);
  expect(await errnoOf(sys(restore()))).toBe(0);
});
