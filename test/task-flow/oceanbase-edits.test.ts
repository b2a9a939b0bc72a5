/** What happens to a cluster after its first day: edits, deletions, lost volumes and lost sites. */
import { checkEdits, defineOperator, PersistentVolumeClaim, Pod, Secret } from 'drover/operator';
import type { Kind, Operator } from 'drover/operator';
import { describe, test } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import { OBTenantBackup, OBTenantBackupPolicy } from '../../components/task-flow/oceanbase/kinds/backup.js';
import {
  OBCluster,
  OBParameter,
  OBServer,
  OBZone,
} from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenantRestore } from '../../components/task-flow/oceanbase/kinds/restore.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { createBackupPolicy, restoredTenantSpec } from '../../scripts/task-flow/oceanbase-backups.js';
import {
  clusterSpec,
  createCluster,
  createTenantPair,
  deleteWithData,
  injectDatabaseFault,
  PASSWORD,
  poolsOf,
  tenantSpec,
  topologyOf,
  waitForOperation,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import {
  LONG_TIMEOUT,
  runDroverInNamespace,
  SHORT_WAITS,
  useOperatorTestEnvironment,
} from './support/environment.js';
import { acceptsLogin, NO_END, readTenantColumn, runSql } from './support/sql.js';

const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));

async function openSites(
  clusters = ['east', 'west'],
  { replicas = [1], mode = 'service', labels = {} } = {},
) {
  const space = await OperatorTestNamespace.open(environment, { labels });
  for (const name of clusters) await createCluster(space, name, { replicas, mode });
  for (const name of clusters) await space.ready(OBCluster, name);
  return space;
}
async function addTenant(space: OperatorTestNamespace, name: string, spec: object, metadata = {}) {
  await space.create(OBTenant, name, { metadata, spec });
  return space.ready(OBTenant, name);
}
async function operate(space: OperatorTestNamespace, name: string, spec: object) {
  await space.create(OBTenantOperation, name, { spec });
  await waitForOperation(space, name);
  return resultOf(space, name);
}
async function resultOf(space: OperatorTestNamespace, name: string) {
  const find = ({ status }: { status?: { conditions?: { type: string }[] } }) =>
    status?.conditions?.find(({ type }) => type === 'Succeeded');
  return find(await space.until(OBTenantOperation, name, (one) => find(one) !== undefined));
}
const failover = (standbyTenant: string, force = false) => ({
  type: 'FAILOVER',
  failover: { standbyTenant },
  force,
});
/** The webhook fails open, so a busy machine may need a second try. */
const kubectlSays = (space: OperatorTestNamespace, pattern: RegExp, ...args: string[]) =>
  eventually(`${pattern} from kubectl ${args.join(' ')}`, async () =>
    pattern.test((await runDroverInNamespace(space, 'kubectl', ...args, '--dry-run=server')).text),
  );
const statements = async ({ namespace }: OperatorTestNamespace, pattern: RegExp) =>
  (await environment.simulator.log(namespace))
    .filter(({ statement, refused }) => refused === undefined && pattern.test(statement))
    .map(({ statement }) => statement);
const withoutIgnoredEdits = (space: OperatorTestNamespace, kind: Kind, name: string) =>
  space.until(
    kind,
    name,
    ({ status }) => status?.conditions?.some(({ type }) => type === 'EditIgnored') === false,
  );

describe.concurrent('the second day', LONG_TIMEOUT, () => {
  test('[F1.12] every edit of the nine kinds is applied, refused or reported', async ({ expect }) => {
    const space = await openSites(['east', 'west'], { replicas: [1, 1, 1] });
    await addTenant(
      space,
      'shop',
      tenantSpec('shop', 'east', { pools: poolsOf(1, ['zone1', 'zone2', 'zone3']) }),
    );
    await createBackupPolicy(space, 'shop');
    await space.ready(OBTenantBackupPolicy, 'shop');
    await addTenant(space, 'copy', restoredTenantSpec('copy', 'shop', { isStandby: true }));
    await space.create(Secret, 'other', {
      stringData: { password: 'x', accessId: 'other', accessKey: 'key' },
    });
    await operate(space, 'password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'root' },
    });
    const firstOf = async (kind: Kind) => (await space.list(kind))[0]?.metadata.name ?? '';
    const check = async (kind: Kind, name: string, values = {}, operator: Operator = oceanbase) => {
      if (kind !== OBTenantOperation) await space.ready(kind, name);
      const { namespace } = space;
      const env = { OCEANBASE_URL: environment.simulatorUrl };
      return checkEdits(operator, { kind, namespace, name, values, env, kubeconfig: environment.kubeconfig });
    };
    const results = await Promise.allSettled([
      check(OBCluster, 'east', VALUES.cluster),
      check(OBZone, 'east-1-zone1'),
      check(OBServer, await firstOf(OBServer)),
      check(OBParameter, 'east-1-memory-limit', { 'spec.tenantName': 'sys' }),
      check(OBTenant, 'shop', VALUES.tenant),
      check(OBTenantOperation, 'password'),
      check(OBTenantBackupPolicy, 'shop', VALUES.policy),
      check(OBTenantBackup, await firstOf(OBTenantBackup)),
      check(OBTenantRestore, 'copy-restore', VALUES.restore),
    ]);
    expect(results.flatMap((one) => (one.status === 'rejected' ? String(one.reason) : [])).join('\n')).toBe(
      '',
    );
    const unchecked = results.flatMap((one) =>
      Object.entries(one.status === 'fulfilled' ? one.value : {}).flatMap(([path, outcome]) =>
        outcome === 'notChecked' ? path : [],
      ),
    );
    expect(unchecked).toEqual([
      'metadata.annotations.pin-pod-ip',
      'metadata.annotations.deletion-priority',
      'spec.forceDelete',
      'spec.source.restore.cancel',
      'metadata.annotations.independent',
      'spec.jobKeepWindow',
      'spec.dataBackup.fullCrontab',
      'spec.dataBackup.incrementalCrontab',
      'spec.tenantSecret',
      'spec.source.cancel',
    ]);
    const withoutFlow = defineOperator({
      ...oceanbase,
      definitions: oceanbase.definitions.map((one) => ({
        ...one,
        flows: one.flows.filter(({ on }) => on !== 'maintaining whitelist'),
      })),
    });
    await expect(check(OBTenant, 'shop', VALUES.tenant, withoutFlow)).rejects.toThrow(
      /edits:\n- spec.connectWhiteList: an edit is not applied, refused or reported$/,
    );
  });

  test('[F1.11] an edit that counts only at creation gets a warning and a condition, until it is reverted', async ({
    expect,
  }) => {
    const space = await openSites(['db'], { mode: 'normal' });
    await kubectlSays(
      space,
      /Warning: metadata.annotations.mode: counts only at creation/,
      'annotate',
      '--overwrite',
      'obcluster/db',
      `${OBCluster.group}/mode=service`,
    );
    await space.annotate(OBCluster, 'db', 'mode', 'service');
    expect(await space.waitForReason(OBCluster, 'db', 'EditIgnored')).toContain(
      'metadata.annotations.mode is not in effect',
    );
    expect(await space.event('EditIgnored')).toContain('new zones only');
    expect((await runDroverInNamespace(space, 'flow', 'describe', 'obcluster/db')).text).toContain(
      'metadata.annotations.mode is not in effect',
    );
    await space.annotate(OBCluster, 'db', 'mode', null);
    await withoutIgnoredEdits(space, OBCluster, 'db');
  });

  test('[F7.27] credentials that are added later are applied, and a later password needs an operation', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    await addTenant(space, 'shop', tenantSpec('shop', 'db', { credentials: {} }));
    await space.patch(OBTenant, 'shop', { spec: { credentials: { root: 'later', standbyRo: 'root' } } });
    expect(await space.waitForReason(OBTenant, 'shop', 'SecretNotFound')).toContain(
      'spec.credentials.root is "later"',
    );
    expect((await space.get(OBTenant, 'shop'))?.status?.credentials?.root).toBe('shop-root');
    await space.create(Secret, 'later', { stringData: { password: 'first' } });
    expect((await space.ready(OBTenant, 'shop')).status?.credentials).toEqual({
      root: 'later',
      standbyRo: 'root',
    });
    const logins = () =>
      Promise.all(
        [
          ['root', ''],
          ['root', 'first'],
          ['standbyro', PASSWORD],
        ].map(([user, password = '']) => acceptsLogin(space, 'db', `${user}@shop`, password)),
      );
    expect(await logins()).toEqual([false, true, true]);
    const renamed = { spec: { credentials: { root: 'root' } } };
    await kubectlSays(
      space,
      /first request .* CHANGE_PASSWORD/,
      'patch',
      'obtenant/shop',
      '--type=merge',
      `-p=${JSON.stringify(renamed)}`,
    );
    await space.patch(Secret, 'later', { stringData: { password: 'wrong' } });
    expect(await space.waitForReason(OBTenant, 'shop', 'AccessDenied')).toContain('Secret "later"');
    expect(await logins()).toEqual([false, true, true]);
    await space.patch(Secret, 'later', { stringData: { password: 'first' } });
    await space.ready(OBTenant, 'shop');
    await operate(space, 'change', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'root' },
    });
    await space.patch(OBTenant, 'shop', renamed);
    await space.ready(OBTenant, 'shop');
    await withoutIgnoredEdits(space, OBTenant, 'shop');
    expect(await acceptsLogin(space, 'db', 'root@shop', PASSWORD)).toBe(true);
  });

  test('[F7.27] [F8.10] a standby gets a generated user, supersedes its primary, and hands back', async ({
    expect,
  }) => {
    const space = await openSites();
    const own = (name: string, cluster: string, source?: string) =>
      tenantSpec(name, cluster, {
        credentials: { root: 'root' },
        ...(source && { tenantRole: 'STANDBY', source: { tenant: source } }),
      });
    await addTenant(space, 'main', own('main', 'east'));
    await addTenant(space, 'copy', own('copy', 'west', 'main'));
    await addTenant(space, 'near', own('near', 'east', 'main'));
    await createBackupPolicy(space, 'main');
    await space.ready(OBTenantBackupPolicy, 'main');
    const dead = await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await operate(space, 'over', failover('copy'))).toMatchObject({
      reason: 'Successful',
      message: expect.stringMatching(/had the log up to 20.*Z/),
    });
    await space.patch(OBTenant, 'copy', { spec: { tenantRole: 'PRIMARY', source: null } });
    await dead.clear();
    expect(await space.waitForReason(OBTenant, 'main', 'Superseded')).toContain('"copy"');
    await space.waitForReason(OBTenantBackupPolicy, 'main', 'TenantSuperseded');
    // Only the promoted tenant can become independent.
    await space.annotate(OBTenant, 'main', 'independent', 'true');
    expect(await space.waitForReason(OBTenant, 'near', 'Superseded')).toContain('does not get its log');
    const aside = { type: 'SWITCHOVER', switchover: { primaryTenant: 'main', standbyTenant: 'near' } };
    expect(await operate(space, 'aside', aside)).toMatchObject({ reason: 'TenantSuperseded' });
    expect(await operate(space, 'stale', failover('main'))).toMatchObject({ reason: 'TenantSuperseded' });
    await space.remove(OBTenant, 'near');
    await space.gone(OBTenant, 'near');
    await space.patch(OBTenant, 'main', { spec: { tenantRole: 'STANDBY', source: { tenant: 'copy' } } });
    expect(await space.waitForReason(OBTenant, 'main', 'EditIgnored')).toContain('spec.source.tenant');
    await space.remove(OBTenantBackupPolicy, 'main');
    await space.gone(OBTenantBackupPolicy, 'main');
    await deleteWithData(space, OBTenant, 'main');
    await addTenant(space, 'main', own('main', 'east', 'copy'));
    await space.ready(OBTenant, 'copy');
    const back = { type: 'SWITCHOVER', switchover: { primaryTenant: 'copy', standbyTenant: 'main' } };
    expect(await operate(space, 'back', back)).toMatchObject({ reason: 'Successful' });
    expect(await readTenantColumn(space, 'east', 'main', 'tenant_role')).toBe('PRIMARY');
    await space.patch(OBTenant, 'copy', { spec: { tenantRole: 'STANDBY', source: { tenant: 'main' } } });
    for (const name of ['main', 'copy']) {
      await space.ready(OBTenant, name);
      await withoutIgnoredEdits(space, OBTenant, name);
    }
  });

  test('[F8.1] [F8.7] a lost standbyro password stops a switchover early, and no failover', async ({
    expect,
  }) => {
    const space = await openSites();
    const pair = await createTenantPair(space, 't');
    const { spec } = await space.ready(OBTenant, 'ts');
    await space.remove(Secret, spec.credentials.standbyRo);
    expect(await operate(space, 'switch', { type: 'SWITCHOVER', switchover: pair })).toMatchObject({
      reason: 'AccessDenied',
    });
    expect(await statements(space, /^switchover/)).toEqual([]);
    await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await operate(space, 'over', failover('ts'))).toMatchObject({ reason: 'Successful' });
  });

  test('[F8.9] a forced failover takes over from a switchover whose primary is lost', async ({ expect }) => {
    const space = await openSites();
    const pair = await createTenantPair(space, 't');
    const held = await injectDatabaseFault(space, {
      mode: 'hold-before',
      statement: 'switchover to standby',
      // The fence sends the same statement.
      times: 1,
    });
    await space.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover: pair } });
    await held.hit();
    expect(await operate(space, 'early', failover('ts', true))).toMatchObject({
      reason: 'OBTenantBusy',
      message: expect.stringContaining('still responds'),
    });
    // As `kubectl replace` does.
    await space.patch(OBTenant, 'ts', { metadata: { annotations: null } });
    const dead = await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await operate(space, 'plain', failover('ts'))).toMatchObject({
      reason: 'OBTenantBusy',
      message: expect.stringContaining('spec.force'),
    });
    expect(await operate(space, 'forced', failover('ts', true))).toMatchObject({
      reason: 'Successful',
      message: expect.stringMatching(
        /log up to .*"switch": SWITCHOVER TO STANDBY on OBTenant "tp" may have taken effect/,
      ),
    });
    expect(await resultOf(space, 'switch')).toMatchObject({ reason: 'Superseded' });
    expect(await readTenantColumn(space, 'west', 'ts', 'tenant_role')).toBe('PRIMARY');
    await dead.clear();
    await space.waitForReason(OBTenant, 'tp', 'Superseded');
    expect(await statements(space, /^(switchover|activate|set log)/)).toEqual([
      'activate standby',
      'switchover to standby',
    ]);
  });

  test('[F8.10] a primary that was demoted before a forced failover is superseded', async ({ expect }) => {
    const space = await openSites();
    const pair = await createTenantPair(space, 't');
    const held = await injectDatabaseFault(space, { mode: 'hold-after', statement: 'switchover to standby' });
    await space.create(OBTenantOperation, 'switch', { spec: { type: 'SWITCHOVER', switchover: pair } });
    await held.hit();
    const dead = await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await operate(space, 'forced', failover('ts', true))).toMatchObject({ reason: 'Successful' });
    await dead.clear();
    expect(await space.waitForReason(OBTenant, 'tp', 'Superseded')).toContain('does not get its log');
  });

  test('[F7.26] [F7.28] a new backup password starts a full backup, a restore takes both, and its replay starts later', async ({
    expect,
  }) => {
    const space = await openSites();
    await addTenant(space, 'shop', tenantSpec('shop', 'east'));
    for (const [name, password] of Object.entries({ key: 'old', both: 'older,old' }))
      await space.create(Secret, name, { stringData: { password } });
    await createBackupPolicy(space, 'shop', { encryptionSecret: 'key' });
    const { status } = await space.ready(OBTenantBackupPolicy, 'shop');
    const restore = { bakEncryptionSecret: 'both', replayEnabled: false };
    await addTenant(space, 'copy', restoredTenantSpec('copy', 'shop', { isStandby: true, restore }));
    const stuck = await injectDatabaseFault(space, { mode: 'job-stuck', name: 'shop' });
    await space.patch(Secret, 'key', { stringData: { password: 'new' } });
    await space.waitForReason(OBTenantBackupPolicy, 'shop', 'PasswordChanged');
    await stuck.clear();
    const after = await space.ready(OBTenantBackupPolicy, 'shop');
    expect(
      [status, after.status].map((one) => [
        one?.latestFullBackupJob?.job_id,
        one?.latestFullBackupJob?.passwd,
      ]),
    ).toEqual([
      [1, ''],
      [2, ''],
    ]);
    await addTenant(
      space,
      'latest',
      restoredTenantSpec('latest', 'shop', { restore: { bakEncryptionSecret: 'key' } }),
    );
    expect(await readTenantColumn(space, 'west', 'copy', 'recovery_until_scn')).not.toBe(NO_END);
    await space.patch(OBTenant, 'copy', { spec: { source: { restore: { replayEnabled: true } } } });
    await space.ready(OBTenant, 'copy');
    await withoutIgnoredEdits(space, OBTenant, 'copy');
    expect(await readTenantColumn(space, 'west', 'copy', 'recovery_until_scn')).toBe(NO_END);
    expect(await statements(space, /^backup$/)).toHaveLength(2);
  });

  const PROTECTED = { annotations: { [`${OBTenant.group}/ignore-deletion`]: 'true' } };

  test('[F6.9] abandoning neither deletes the cluster of a protected tenant, nor the volumes of a server', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    await addTenant(space, 'shop', tenantSpec('shop', 'db'), PROTECTED);
    const refused = await runDroverInNamespace(space, 'flow', 'abandon', 'obcluster/db', '--yes');
    expect(refused.text).toContain('holds the data of the protected OBTenant');
    await space.patch(OBCluster, 'db', {
      spec: { parameters: [{ name: 'enable_sql_audit', value: 'false' }] },
    });
    await space.until(OBCluster, 'db', ({ status }) =>
      JSON.stringify(status?.parameters).includes('enable_sql_audit'),
    );
    await kubectlSays(
      space,
      /enable_sql_audit, which keeps the value/,
      'patch',
      'obcluster/db',
      '--type=merge',
      '-p={"spec":{"parameters":[]}}',
    );

    const { name } = (await space.list(OBServer))[0]!.metadata;
    await injectDatabaseFault(space, { mode: 'never-ready' });
    await space.remove(OBServer, name);
    expect(await runDroverInNamespace(space, 'flow', 'abandon', `observer/${name}`, '--yes')).toMatchObject({
      code: 0,
    });
    await space.gone(OBServer, name);
    const claims = (await space.list(PersistentVolumeClaim)).filter(({ metadata }) =>
      metadata.name.startsWith(name),
    );
    expect(claims.map(({ metadata }) => metadata.ownerReferences ?? metadata.deletionTimestamp)).toEqual(
      Array(3).fill(undefined),
    );
  });

  test('[F7.29] a zone that is put back while sys leaves it stays, with its replica', async ({ expect }) => {
    const space = await openSites(['db'], { replicas: [1, 1, 1] });
    const held = await injectDatabaseFault(space, { mode: 'hold-after', statement: 'alter tenant' });
    await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(1, 1) } });
    await held.hit();
    await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(1, 1, 1) } });
    await held.clear();
    await space.ready(OBCluster, 'db');
    expect(await readTenantColumn(space, 'db', 'sys', 'locality')).toContain('zone3');
    expect(await statements(space, /^delete (server|zone)/)).toEqual([]);
  });

  test('[F6.2] a cluster has its finalizer before anything is protected, and names a Secret that is gone', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    expect((await space.ready(OBCluster, 'db')).metadata.finalizers).toHaveLength(1);
    await space.remove(Secret, 'root');
    await space.annotate(OBCluster, 'db', 'ignore-deletion', 'false');
    expect(await space.waitForReason(OBCluster, 'db', 'SecretNotFound')).toContain('"root" is missing');
  });

  test.for(['finalizer', 'finalizer removed by hand'])(
    '[F6.2] [F7.6] without the webhook, a protected tenant keeps its data: %s',
    async (how, { expect }) => {
      const space = await openSites(['db'], { labels: { [LABELS.admission]: 'disabled' } });
      await addTenant(space, 'shop', tenantSpec('shop', 'db'), PROTECTED);
      await space.until(OBCluster, 'db', ({ metadata }) => metadata.finalizers?.length === 1);
      const [server] = await space.list(OBServer);
      await space.remove(OBCluster, 'db');
      if (how !== 'finalizer') await space.patch(OBCluster, 'db', { metadata: { finalizers: null } });
      const [kind, name] = how === 'finalizer' ? [OBCluster, 'db'] : [OBZone, 'db-1-zone1'];
      expect(await space.waitForReason(kind, name, 'Protected')).toContain('"shop"');
      expect(await readTenantColumn(space, 'db', 'shop', 'status')).toBe('NORMAL');
      expect(await space.list(PersistentVolumeClaim)).toHaveLength(3);
      await space.annotate(OBTenant, 'shop', 'ignore-deletion', 'false');
      await space.gone(OBServer, server?.metadata.name ?? '');
    },
  );

  test('[F7.5] [F7.25] a server without its claims is replaced, and parents and tenants show a server that is down', async ({
    expect,
  }) => {
    const space = await openSites(['db'], { replicas: [1, 1, 1] });
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    const serverIn = async (zone: string) =>
      (await space.list(OBServer)).find(({ spec }) => spec.zone === zone)?.metadata.name ?? '';
    const lost = await serverIn('zone2');
    for (const part of ['data-file', 'data-log', 'log'])
      await space.remove(PersistentVolumeClaim, `${lost}-${part}`);
    await space.remove(Pod, lost);
    expect(await space.event('ClaimLost')).toContain(`${lost}-data-file`);
    await space.gone(OBServer, lost);
    await space.ready(OBCluster, 'db');
    const down = await injectDatabaseFault(space, { mode: 'never-ready' });
    await space.remove(Pod, await serverIn('zone1'));
    expect(await space.waitForReason(OBTenant, 'shop', 'ReplicasDown')).toContain('0 of 1 full replicas');
    await space.until(OBCluster, 'db', ({ status }) =>
      /"db-1-zone1".*OBServer/.test(status?.conditions?.[0]?.message ?? ''),
    );
    await down.clear();
    await Promise.all([space.ready(OBTenant, 'shop'), space.ready(OBCluster, 'db')]);
    expect(await runSql(space, 'db', 'SELECT status FROM oceanbase.DBA_OB_SERVERS')).toEqual(
      Array(3).fill({ status: 'ACTIVE' }),
    );
  });

  test('[F7.29] a scale-in below unitNum is held, and a change that cannot finish can be reverted', async ({
    expect,
  }) => {
    const space = await openSites(['db'], { replicas: [2] });
    await addTenant(space, 'shop', tenantSpec('shop', 'db', { unitNum: 2 }));
    const names = async () => (await space.list(OBServer)).map(({ metadata }) => metadata.name);
    const before = await names();
    const change = (spec: object) => space.patch(OBCluster, 'db', { spec });
    await change({ topology: topologyOf(1) });
    expect(await space.waitForReason(OBCluster, 'db', 'ServersInUse')).toContain('pool_shop_zone1');
    await change({ topology: topologyOf(2) });
    await space.ready(OBCluster, 'db');
    await injectDatabaseFault(space, { mode: 'never-ready' });
    const storageClass = (name: string) => ({
      observer: { storage: { dataStorage: { storageClass: name } } },
    });
    for (const [edit, revert] of [
      [{ topology: topologyOf(3) }, { topology: topologyOf(2) }],
      [{ topology: topologyOf(2, 1) }, { topology: topologyOf(2) }],
      [storageClass('typo'), storageClass('')],
    ] as const) {
      await change(edit);
      await eventually('the new server', async () => (await names()).length === 3);
      await change(revert);
      await space.ready(OBCluster, 'db');
      expect(await names()).toEqual(before);
    }
    expect(await statements(space, /^delete server/)).toEqual([]);
  });

  test('[F7.15] a new unitNum resizes the pools, and one that the zone cannot hold is named', async ({
    expect,
  }) => {
    const space = await openSites(['db'], { replicas: [2] });
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    const resize = (unitNum: number) => space.patch(OBTenant, 'shop', { spec: { unitNum } });
    await resize(3);
    expect(await space.waitForReason(OBTenant, 'shop', 'BackingOff')).toMatch(
      /NotEnoughServers.*spec\.unitNum/,
    );
    for (const unitNum of [2, 1]) {
      await resize(unitNum);
      expect((await space.ready(OBTenant, 'shop')).status?.resourcePool).toMatchObject([{ unitNum }]);
    }
    expect(await statements(space, /^alter pool/)).toHaveLength(2);
  });

  test('[F7.2] kubectl replace keeps the values that it omits', async ({ expect }) => {
    const space = await OperatorTestNamespace.open(environment);
    await space.create(Secret, 'root', { stringData: { password: PASSWORD } });
    const spec = clusterSpec('db');
    const storage = { ...spec.observer.storage, dataStorage: { size: '50Gi', storageClass: 'standard' } };
    await space.create(OBCluster, 'db', {
      spec: {
        ...spec,
        observer: { ...spec.observer, storage },
        userSecrets: { root: 'root', operator: 'operator-x7' },
      },
    });
    const { metadata } = await space.ready(OBCluster, 'db');
    const { name, namespace } = metadata;
    await eventually('the replacement', async () => {
      const { resourceVersion } = (await space.get(OBCluster, 'db'))?.metadata ?? {};
      const { apiVersion, kind } = OBCluster;
      return environment.kube
        .replace({ apiVersion, kind, metadata: { name, namespace, resourceVersion }, spec })
        .catch(() => false);
    });
    expect((await space.ready(OBCluster, 'db')).spec).toMatchObject({
      observer: { storage },
      userSecrets: { operator: 'operator-x7' },
    });
    expect(space.trace(OBCluster, 'db')).toEqual(['new', 'bootstrapped', 'running']);
  });
});

const TIME = '2030-01-01T00:00:00Z';
const sourceValues = (at: string) => ({
  [`${at}.archiveSource.type`]: 'S3',
  [`${at}.bakDataSource.type`]: 'S3',
  [`${at}.sourceUri`]: 'file:///a,file:///b',
  [`${at}.until.unlimited`]: false,
  [`${at}.until.timestamp`]: TIME,
  [`${at}.replayLogUntil.timestamp`]: TIME,
});

/** Edits that cannot be made up. */
const VALUES = {
  cluster: {
    'spec.topology[].k8sCluster': 'remote',
    'spec.topology[].observer': clusterSpec('east').observer,
  },
  tenant: {
    'spec.tenantRole': 'STANDBY',
    'spec.pools[].type': { name: 'Full', replica: 1, isActive: true },
    'spec.pools[].type.name': 'Readonly',
    'spec.source.restore': (restoredTenantSpec('shop', 'other') as { source: { restore: object } }).source
      .restore,
    ...sourceValues('spec.source.restore'),
  },
  policy: {
    'spec.logArchive.destination.type': 'S3',
    'spec.logArchive.destination.ossAccessSecret': 'other',
    'spec.logArchive.binding': 'Mandatory',
    'spec.logArchive.destDisabled': true,
    'spec.dataBackup.destination.type': 'S3',
    'spec.dataBackup.destination.ossAccessSecret': 'other',
    'spec.dataBackup.encryptionSecret': 'other',
  },
  restore: { 'spec.restoreRole': 'PRIMARY', ...sourceValues('spec.source') },
};
