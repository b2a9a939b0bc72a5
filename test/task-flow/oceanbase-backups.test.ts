/** Backups and restores against the simulator. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { resourceType, Secret } from 'drover/operator';
import { beforeAll, describe, test } from 'vitest';
import { OBTenantBackup, OBTenantBackupPolicy } from '../../components/task-flow/oceanbase/kinds/backup.js';
import { OBTenantRestore } from '../../components/task-flow/oceanbase/kinds/restore.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import {
  createBackupPolicy,
  destinationOf,
  policySpec,
  restoredTenantSpec,
} from '../../scripts/task-flow/oceanbase-backups.js';
import {
  createCluster,
  deleteWithData,
  injectDatabaseFault,
  readTenantRoles,
  tenantSpec,
  waitForOperation,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { LONG_TIMEOUT, SHORT_WAITS, useOperatorTestEnvironment } from './support/environment.js';

const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));

let space: OperatorTestNamespace;
beforeAll(async () => {
  space = await OperatorTestNamespace.open(environment);
  for (const name of ['east', 'west']) await createCluster(space, name);
});

async function protect(name: string, dataBackup?: object) {
  await space.create(OBTenant, name, { spec: tenantSpec(name, 'east') });
  await createBackupPolicy(space, name, dataBackup);
}
async function changePolicy(name: string, spec: object) {
  await space.patch(OBTenantBackupPolicy, name, { spec });
  return (await space.ready(OBTenantBackupPolicy, name)).status;
}
const restore = (...args: Parameters<typeof restoredTenantSpec>) =>
  space.create(OBTenant, args[0], { spec: restoredTenantSpec(...args) });
const changeRestore = (name: string, change: object) =>
  space.patch(OBTenant, name, { spec: { source: { restore: change } } });
const failsWith = (name: string, text: string) =>
  space.until(
    OBTenant,
    name,
    ({ status }) => status?.status === 'restore failed' && JSON.stringify(status.conditions).includes(text),
  );
const backUpNow = (name: string, tenantName: string, type = 'FULL') =>
  space.create(OBTenantBackup, name, {
    spec: { type, obClusterName: 'east', tenantName, tenantSecret: 'root' },
  });
const sent = async (name: string, pattern: RegExp) =>
  (await environment.simulator.log(space.namespace))
    .filter(({ args, statement }) => args.name === name && pattern.test(statement))
    .map(({ statement }) => statement);
const poolsInWest = async () =>
  Object.keys((await environment.simulator.clusters(`${space.namespace}/west`))[0]?.pools ?? {});

describe.concurrent('backups and restores', LONG_TIMEOUT, () => {
  test('[F7.16] a policy backs up on its schedule, is suspended and resumed, and stops when it is deleted', async ({
    expect,
  }) => {
    await protect('cron', { incrementalCrontab: '* * * * *' });
    await space.until(
      OBTenantBackupPolicy,
      'cron',
      ({ status }) => status?.latestIncrementalJob?.status === 'COMPLETED',
    );
    await space.create(OBTenantBackupPolicy, 'rival', { spec: policySpec('cron') });
    expect(await space.waitForReason(OBTenantBackupPolicy, 'rival', 'PolicyConflict')).toContain('"cron"');
    await space.remove(OBTenantBackupPolicy, 'rival');
    await space.gone(OBTenantBackupPolicy, 'rival');
    expect(await changePolicy('cron', { suspend: true })).toMatchObject({
      status: 'PAUSED',
      nextIncremental: '',
      latestArchiveLogJob: { status: 'SUSPEND' },
    });
    const dataBackup = { destination: destinationOf('cron', 'moved') };
    expect(await changePolicy('cron', { suspend: false, dataBackup })).toMatchObject({
      latestFullBackupJob: { status: 'COMPLETED', path: expect.stringContaining('/moved') },
    });
    await space.patch(OBTenantBackupPolicy, 'cron', { spec: { logArchive: { switchPieceInterval: '2d' } } });
    expect(await space.waitForReason(OBTenantBackupPolicy, 'cron', 'UnsupportedChange')).toContain(
      'spec.logArchive',
    );
    await space.remove(OBTenantBackupPolicy, 'cron');
    await space.gone(OBTenantBackupPolicy, 'cron');
    expect((await sent('cron', /archiv|retention/)).join()).toBe(
      'set archive destination,start archiving,add retention,drop retention,set archive state,set archive state,add retention,drop retention,stop archiving',
    );
    // The access key may have changed.
    await createBackupPolicy(space, 'cron', dataBackup);
    await space.ready(OBTenantBackupPolicy, 'cron');
    expect((await sent('cron', /archiving|destination/)).slice(-3).join()).toBe(
      'set archive destination,set backup destination,start archiving',
    );
  });

  test('[F7.16] backups of the types ARCHIVE and CLEAN only report jobs', async ({ expect }) => {
    await protect('watched');
    await space.ready(OBTenantBackupPolicy, 'watched');
    await backUpNow('its-archive', 'watched', 'ARCHIVE');
    await backUpNow('its-cleanup', 'watched', 'CLEAN');
    const archiveIs = (phase: string) =>
      space.until(OBTenantBackup, 'its-archive', ({ status }) => status?.status === phase);
    expect((await archiveIs('RUNNING')).status).toMatchObject({
      archiveLogJob: { status: 'DOING' },
      startedAt: expect.stringMatching(/^\d{4}-/),
    });
    await space.until(OBTenantBackup, 'its-cleanup', ({ status }) =>
      JSON.stringify(status?.conditions ?? []).includes('the database has no such job yet'),
    );
    await changePolicy('watched', { suspend: true });
    await archiveIs('SUSPEND');
    expect(await sent('watched', /^backup/)).toEqual(['backup']);
  });

  test('[F7.13] lost responses repeat neither a backup nor a restore, and the restored standby can take over', async ({
    expect,
  }) => {
    await injectDatabaseFault(space, { mode: 'lost', statement: 'writes', name: 'lossy' });
    const lost = await injectDatabaseFault(space, { mode: 'lost', statement: 'writes', name: 'follower' });
    await protect('lossy');
    await space.ready(OBTenantBackupPolicy, 'lossy');
    await restore('follower', 'lossy', { isStandby: true });
    await space.ready(OBTenant, 'follower');
    await lost.clear();
    expect(await sent('lossy', /^backup/)).toEqual(['backup']);
    expect(await sent('follower', /./)).toEqual(['restore', 'set log source', 'recover standby']);
    expect(space.trace(OBTenantRestore, 'follower-restore').join()).toBe(
      'STARTING,RUNNING,REPLAYING,SUCCESSFUL',
    );
    expect(await space.event('PeerUnreachable')).toContain('reads whether it took effect');
    const switchover = { primaryTenant: 'lossy', standbyTenant: 'follower' };
    await space.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover } });
    await waitForOperation(space, 'switch');
    expect(await readTenantRoles(space, switchover)).toEqual(['STANDBY', 'PRIMARY']);
  });

  test('[F7.18] a restore names a wrong password and a time outside the archive, and takes up the corrections', async ({
    expect,
  }) => {
    await protect('timed', { encryptionSecret: 'root' });
    await space.ready(OBTenantBackupPolicy, 'timed');
    // This backup names no password, and gets that of the policy.
    await backUpNow('manual', 'timed');
    await space.ready(OBTenantBackup, 'manual');
    const timestamp = new Date().toISOString();
    await restore('past', 'timed');
    await failsWith('past', 'WrongBackupPassword');
    await changeRestore('past', {
      bakEncryptionSecret: 'root',
      until: { unlimited: null, timestamp: '2020-01-01 00:00:00' },
    });
    await failsWith('past', 'RestorePointUnavailable');
    await changeRestore('past', { until: { timestamp } });
    expect((await space.ready(OBTenant, 'past')).status?.tenantRole).toBe('PRIMARY');
    const { status } = await space.ready(OBTenantRestore, 'past-restore');
    expect(status?.restoreProgress?.restore_scn_display).toBe(timestamp.replace('Z', '000Z'));
    await space.patch(OBTenant, 'past', { spec: { forceDelete: true } });
    await deleteWithData(space, OBTenant, 'past');
    expect(await poolsInWest()).not.toContain('pool_past_zone1');
  });

  test('[F7.19] a standby whose replay has an end does not cost the primary its role', async ({ expect }) => {
    await protect('kept');
    await space.ready(OBTenantBackupPolicy, 'kept');
    await restore('limited', 'kept', {
      isStandby: true,
      restore: { replayLogUntil: { timestamp: '2099-01-01 00:00:00' } },
    });
    await space.ready(OBTenant, 'limited');
    const switchover = { primaryTenant: 'kept', standbyTenant: 'limited' };
    await space.create(OBTenantOperation, 'limited', { spec: { type: 'SWITCHOVER', switchover } });
    await space.waitForReason(OBTenantOperation, 'limited', 'StandbyLagging');
    expect([await sent('limited', /recover/), await sent('kept', /switchover/)]).toEqual([
      ['recover standby'],
      [],
    ]);
  });

  test('[F7.17] a policy reports storage that is unreachable and a backup that failed, and recovers', async ({
    expect,
  }) => {
    const storageDown = () => injectDatabaseFault(space, { mode: 'storage-down', name: 'cut' });
    const before = await storageDown();
    await protect('cut');
    expect(await space.waitForReason(OBTenantBackupPolicy, 'cut', 'DestinationUnreachable')).toMatch(
      /spec\.logArchive\.destination.*can reach the storage/,
    );
    await before.clear();
    await space.ready(OBTenantBackupPolicy, 'cut');
    const stuck = await injectDatabaseFault(space, { mode: 'job-stuck', name: 'cut' });
    await backUpNow('doomed', 'cut');
    await space.until(OBTenantBackup, 'doomed', ({ status }) => status?.status === 'RUNNING');
    const during = await storageDown();
    await stuck.clear();
    expect(await space.waitForReason(OBTenantBackup, 'doomed', 'Failed')).toContain('can reach the storage');
    await during.clear();
    expect(await space.waitForReason(OBTenantBackupPolicy, 'cut', 'BackupFailed')).toContain('FULL backup');
    await backUpNow('again', 'cut');
    await space.ready(OBTenantBackupPolicy, 'cut');
  });

  test('[F7.16] a policy that is created suspended starts later, and a suspension cancels its backup', async ({
    expect,
  }) => {
    await space.create(OBTenantBackupPolicy, 'idle', { spec: { ...policySpec('idle'), suspend: true } });
    await protect('idle');
    expect((await space.ready(OBTenantBackupPolicy, 'idle')).status?.status).toBe('PAUSED');
    expect(await sent('idle', /archiv|backup/)).toEqual([]);
    await changePolicy('idle', { suspend: false, logArchive: { concurrency: 4 } });
    const stuck = await injectDatabaseFault(space, { mode: 'job-stuck', name: 'idle' });
    await backUpNow('unwanted', 'idle');
    await space.until(OBTenantBackup, 'unwanted', ({ status }) => status?.status === 'RUNNING');
    await space.patch(OBTenantBackupPolicy, 'idle', { spec: { suspend: true } });
    await eventually('the cancellation', async () => (await sent('idle', /cancel/)).length > 0);
    await stuck.clear();
    await space.until(OBTenantBackup, 'unwanted', ({ status }) => status?.status === 'CANCELED');
    await space.ready(OBTenantBackupPolicy, 'idle');
    expect(await sent('idle', /cancel/)).toEqual(['cancel backup']);
  });

  test('[F7.18] a restore that is canceled, deleted or cut off leaves no tenant behind', async ({
    expect,
  }) => {
    await protect('slow');
    await space.ready(OBTenantBackupPolicy, 'slow');
    const names = ['broken', 'canceled', 'deleted'];
    const [stuck] = await Promise.all(
      names.map(async (name) => {
        const fault = await injectDatabaseFault(space, { mode: 'job-stuck', name });
        await restore(name, 'slow');
        await eventually('the restore', () =>
          space.trace(OBTenantRestore, `${name}-restore`).includes('RUNNING'),
        );
        return fault;
      }),
    );
    const down = await injectDatabaseFault(space, { mode: 'storage-down', name: 'broken' });
    await Promise.all([
      stuck?.clear(),
      changeRestore('canceled', { cancel: true }),
      space.remove(OBTenant, 'deleted'),
    ]);
    await failsWith('broken', 'RestoreFailed');
    await space.until(OBTenant, 'canceled', ({ status }) => status?.status === 'restore canceled');
    await space.gone(OBTenant, 'deleted');
    expect(await readTenantRoles(space, names)).toEqual([undefined, undefined, undefined]);
    expect((await poolsInWest()).join()).not.toMatch(/canceled|deleted/);

    await down.clear();
    await space.create(Secret, 'other', { stringData: { password: 'not-that-of-the-backup' } });
    await space.patch(OBTenant, 'broken', { spec: { credentials: { root: 'other' } } });
    expect(await space.waitForReason(OBTenant, 'broken', 'AccessDenied')).toContain(
      'root@broken in Secret "other"',
    );
    await space.patch(OBTenant, 'broken', { spec: { credentials: { root: 'root' } } });
    await space.ready(OBTenant, 'broken');
  });
});

test('[F7.9] no password or access key is in a status, an Event, a log or a history', async ({ expect }) => {
  const types = [...oceanbase.definitions.map(({ kind }) => kind), resourceType('v1', 'Event')];
  const logs = join(environment.dataDir, 'logs');
  const { workflow, options } = environment.temporal;
  const histories = [];
  for await (const { history } of workflow.list().intoHistories()) {
    let payloads = findPayloads(history);
    for (const codec of options.loadedDataConverter.payloadCodecs) payloads = await codec.decode(payloads);
    histories.push(history, ...payloads.map(({ data }) => Buffer.from(data ?? []).toString()));
  }
  const places = {
    objects: await Promise.all(types.map((type) => space.list(type))),
    logs: await Promise.all((await readdir(logs)).map((file) => readFile(join(logs, file), 'utf8'))),
    histories,
    statements: await environment.simulator.log(),
  };
  // Shows that the payloads were decoded.
  expect(JSON.stringify(histories).includes('storage.test')).toBe(true);
  expect(
    Object.entries(places)
      .filter(([, all]) => JSON.stringify(all).includes('shown-nowhere'))
      .map(([name]) => name),
  ).toEqual([]);
});

function findPayloads(value: unknown): { data?: Uint8Array | null }[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  return 'metadata' in value && 'data' in value
    ? [value as { data: Uint8Array }]
    : Object.values(value).flatMap(findPayloads);
}
