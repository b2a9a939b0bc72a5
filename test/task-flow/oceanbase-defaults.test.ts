/** With default settings, no data is lost, and no two tenants take the same writes. The results are read by SQL. */
import { PersistentVolumeClaim, Pod, Secret, type Kind } from 'drover/operator';
import { describe, test } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import { PodDisruptionBudget } from '../../components/task-flow/oceanbase/cluster/disruption-budget.js';
import { OBTenantBackupPolicy } from '../../components/task-flow/oceanbase/kinds/backup.js';
import {
  OBCluster,
  OBParameter,
  OBServer,
  OBZone,
} from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { createBackupPolicy, restoredTenantSpec } from '../../scripts/task-flow/oceanbase-backups.js';
import {
  createCluster,
  createTenantPair,
  deleteWithData,
  injectDatabaseFault,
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
import {
  acceptsLogin,
  acceptsWrite,
  listTenantNames,
  NO_END,
  readTenantColumn,
  runSql,
} from './support/sql.js';

const FOREGROUND = { propagationPolicy: 'Foreground' } as const;

const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));

async function openSites(clusters = ['east', 'west'], labels = {}) {
  const space = await OperatorTestNamespace.open(environment, { labels });
  for (const name of clusters) await createCluster(space, name);
  return space;
}
async function addTenant(space: OperatorTestNamespace, name: string, spec: object) {
  await space.create(OBTenant, name, { spec });
  return space.ready(OBTenant, name);
}
async function operate(space: OperatorTestNamespace, name: string, spec: object) {
  await space.create(OBTenantOperation, name, { spec });
  return (await waitForOperation(space, name)).at(-1);
}
const namespaceKey = ({ namespace }: OperatorTestNamespace) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  name: namespace,
});
/** The webhook fails open, so a busy machine may need a second try. */
const refusalOf = (space: OperatorTestNamespace, kind?: Kind, name = '', options = {}) =>
  eventually(`the refusal to delete ${name || 'the namespace'}`, () =>
    environment.kube
      .delete(kind ? space.key(kind, name) : namespaceKey(space), { dryRun: true, ...options })
      .then(
        () => undefined,
        ({ message }: Error) => (message.includes('try again') ? undefined : message),
      ),
  );

describe.concurrent('default settings', LONG_TIMEOUT, () => {
  test('[F7.6] [F6.2] a promoted standby, its cluster and its namespace are deleted only with consent', async ({
    expect,
  }) => {
    const space = await openSites();
    const switchover = await createTenantPair(space, 't');
    expect(await operate(space, 'switch', { type: 'SWITCHOVER', switchover })).toBe('SUCCESSFUL');
    const command = `drover flow protect obtenant/ts -n ${space.namespace} --off`;
    expect(await refusalOf(space, OBTenant, 'ts')).toContain(command);
    await space.until(OBTenant, 'ts', ({ status }) => status?.tenantRole === 'PRIMARY');
    await space.until(OBTenant, 'tp', ({ status }) => status?.tenantRole === 'STANDBY');
    await space.ready(OBTenant, 'tp');
    expect(await refusalOf(space, OBTenant, 'ts')).toContain(command);
    expect(await refusalOf(space, OBCluster, 'west')).toContain(command);
    expect(await refusalOf(space)).toContain(command);

    await space.annotate(OBCluster, 'east', 'ignore-deletion', 'true');
    // As `kubectl replace` does.
    await space.patch(OBCluster, 'east', {
      metadata: { annotations: { [`${OBCluster.group}/ignore-deletion`]: null } },
    });
    expect(await refusalOf(space, OBTenant, 'tp')).toContain('in the protected OBCluster "east"');
    expect(await runDroverInNamespace(space, 'flow', 'protect', 'obcluster/east', '--off')).toMatchObject({
      code: 0,
    });
    await space.remove(OBTenant, 'tp');
    await space.gone(OBTenant, 'tp');
    expect(await listTenantNames(space, 'east')).not.toContain('tp');
    expect(await readTenantColumn(space, 'west', 'ts', 'tenant_role')).toBe('PRIMARY');

    await space.annotate(OBCluster, 'west', 'ignore-deletion', 'false');
    await eventually('the deletion', () => environment.kube.delete(namespaceKey(space)).catch(() => false));
    await eventually(
      'the end of the namespace',
      async () => !(await environment.kube.get(namespaceKey(space))),
    );
  });

  test('[F7.6] [F6.9] without the webhook, a primary outlives its deletion, also if its status shows a standby', async ({
    expect,
  }) => {
    const space = await openSites(['east', 'west'], { [LABELS.admission]: 'disabled' });
    await createTenantPair(space, 't');
    await space.annotate(OBTenant, 'ts', 'pause-reconciling', 'true');
    await space.waitForReason(OBTenant, 'ts', 'Paused');
    await runSql(space, 'west', 'ALTER SYSTEM ACTIVATE STANDBY TENANT = ts');
    for (const [kind, name] of [
      [OBTenant, 'tp'],
      [OBCluster, 'east'],
      [OBTenant, 'ts'],
    ] as const)
      await space.remove(kind, name);
    await space.annotate(OBTenant, 'ts', 'pause-reconciling', null);
    for (const name of ['tp', 'ts'])
      expect(await space.waitForReason(OBTenant, name, 'Protected')).toContain(`the data of tenant ${name}`);
    await space.waitForReason(OBCluster, 'east', 'Protected');
    expect([await listTenantNames(space, 'east'), await listTenantNames(space, 'west')]).toEqual([
      ['tp'],
      ['ts'],
    ]);
    expect(await space.list(PersistentVolumeClaim)).toHaveLength(6);

    expect(await space.rescue('delete', OBTenant, 'ts')).toBe('Successful');
    await space.gone(OBTenant, 'ts');
    expect(await listTenantNames(space, 'west')).toEqual(['ts']);
    await space.annotate(OBCluster, 'east', 'ignore-deletion', 'false');
    await Promise.all([space.gone(OBCluster, 'east'), space.gone(OBTenant, 'tp')]);
  });

  test('[F7.6] a foreground deletion takes no claims of a primary, and ends a cluster that has consent', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    for (const kind of [OBServer, OBZone] as Kind[]) {
      const name = (await space.list(kind))[0]?.metadata.name;
      expect(await refusalOf(space, kind, name, FOREGROUND)).toContain('--cascade=background');
    }
    await space.annotate(OBCluster, 'db', 'ignore-deletion', 'false');
    await environment.kube.delete(space.key(OBCluster, 'db'), FOREGROUND);
    await eventually(
      'the end of the claims',
      async () => (await space.list(PersistentVolumeClaim)).length === 0,
    );
  });

  test('[F7.6] the standby of a lost primary is the last copy, until that primary is given up', async ({
    expect,
  }) => {
    const space = await openSites();
    await createTenantPair(space, 't');
    await environment.kube.delete(space.key(OBCluster, 'west'), { dryRun: true });
    await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    await space.waitForReason(OBTenant, 'tp', 'PeerUnreachable');
    expect(await refusalOf(space, OBCluster, 'west')).toContain('the last copy');
    expect(await refusalOf(space, OBTenant, 'ts')).toContain('the last copy');

    await deleteWithData(space, OBCluster, 'east');
    await space.remove(OBCluster, 'west');
    await eventually(
      'the end of the claims',
      async () => (await space.list(PersistentVolumeClaim)).length === 0,
    );
  });

  test('[F7.6] without the webhook, that standby also outlives a deletion of both', async ({ expect }) => {
    const space = await openSites(['east', 'west'], { [LABELS.admission]: 'disabled' });
    await createTenantPair(space, 't');
    await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    await space.remove(OBCluster, 'east');
    await space.remove(OBTenant, 'tp');
    await space.waitForReason(OBTenant, 'tp', 'Protected');
    await space.remove(OBCluster, 'west');
    await space.remove(OBTenant, 'ts');
    expect(await space.waitForReason(OBTenant, 'ts', 'Protected')).toContain('the last copy');
    await space.waitForReason(OBCluster, 'west', 'Protected');
    expect(await listTenantNames(space, 'west')).toEqual(['ts']);

    await space.annotate(OBCluster, 'east', 'ignore-deletion', 'false');
    await space.gone(OBCluster, 'west');
  });

  test('[F7.30] a deleted tenant stays in the recycle bin, also while its name is used again', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    const readPools = async () =>
      (await runSql(space, 'db', 'SELECT name FROM oceanbase.DBA_OB_RESOURCE_POOLS'))
        .map(({ name }) => name)
        .slice(1);
    const recycled = expect.stringMatching(/^__recycle_/);
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    await deleteWithData(space, OBTenant, 'shop');
    await addTenant(space, 'shop', tenantSpec('shop', 'db', { forceDelete: true }));
    await space.patch(OBTenant, 'shop', { spec: { pools: poolsOf(2) } });
    expect((await space.ready(OBTenant, 'shop')).status?.resourcePool).toMatchObject([
      { unitConfig: { maxCPU: '2' } },
    ]);
    expect(await listTenantNames(space, 'db')).toEqual([recycled, 'shop']);
    expect(await readPools()).toEqual(['pool_shop_zone1', 'pool_shop_zone1$2']);
    await deleteWithData(space, OBTenant, 'shop');
    expect([await listTenantNames(space, 'db'), await readPools()]).toEqual([
      [recycled],
      ['pool_shop_zone1'],
    ]);
  });

  test('[F8.11] a superseded primary returns read-only with its data, and takes writes again if the failover was a test', async ({
    expect,
  }) => {
    const space = await openSites();
    await createTenantPair(space, 't');
    const dead = await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await operate(space, 'over', { type: 'FAILOVER', failover: { standbyTenant: 'ts' } })).toBe(
      'SUCCESSFUL',
    );
    await dead.clear();
    expect(await space.waitForReason(OBTenant, 'tp', 'Superseded')).toContain('is read-only');
    expect([
      await acceptsWrite(space, 'east', 'tp', 'a'),
      await acceptsWrite(space, 'west', 'ts', 'b'),
    ]).toEqual([false, true]);
    expect(await runSql(space, 'east', 'SELECT user FROM mysql.user', { user: 'root@tp' })).toEqual([
      { user: 'root' },
      { user: 'standbyro' },
    ]);
    expect(await refusalOf(space, OBTenant, 'tp')).toContain('a former primary');

    await space.annotate(OBTenant, 'ts', 'independent', 'true');
    await space.ready(OBTenant, 'tp');
    expect([
      await acceptsWrite(space, 'east', 'tp', 'c'),
      await acceptsWrite(space, 'west', 'ts', 'd'),
    ]).toEqual([true, true]);
  });

  test('[F8.7] [F8.11] a standby that is independent from the start needs no force, and fences no primary', async ({
    expect,
  }) => {
    const space = await openSites();
    await createTenantPair(space, 't');
    await space.annotate(OBTenant, 'ts', 'independent', 'true');
    await operate(space, 'test', { type: 'FAILOVER', failover: { standbyTenant: 'ts' } });
    await space.until(OBTenant, 'ts', ({ status }) => status?.origin?.endsWith('-independent') === true);
    await space.patch(OBTenant, 'tp', { spec: { connectWhiteList: '10.%' } });
    await space.ready(OBTenant, 'tp');
    expect(await acceptsWrite(space, 'east', 'tp', 'a')).toBe(true);
    expect(space.trace(OBTenant, 'tp')).not.toContain('fencing');
  });

  test('[F7.32] [F8.7] a failover finds a live primary behind an archive, unless the standby is a copy of an earlier state', async ({
    expect,
  }) => {
    const space = await openSites();
    await addTenant(space, 'books', tenantSpec('books', 'east'));
    await createBackupPolicy(space, 'books');
    await space.ready(OBTenantBackupPolicy, 'books');
    const addStandby = (name: string, replayEnabled?: boolean) =>
      addTenant(space, name, {
        ...restoredTenantSpec(name, 'books', { restore: { replayEnabled } }),
        tenantRole: 'STANDBY',
      });
    const failOver = (name: string, standbyTenant: string) =>
      operate(space, name, { type: 'FAILOVER', failover: { standbyTenant } });
    await Promise.all([addStandby('replica'), addStandby('past', false)]);
    const readEnd = (name: string) => readTenantColumn(space, 'west', name, 'recovery_until_scn');
    expect([await readEnd('replica'), await readEnd('past')]).toEqual([
      NO_END,
      expect.not.stringMatching(NO_END),
    ]);
    expect([await failOver('early', 'replica'), await failOver('clone', 'past')]).toEqual([
      'FAILED',
      'SUCCESSFUL',
    ]);
    expect(await space.waitForReason(OBTenantOperation, 'early', 'PrimaryAlive')).toContain('tenant books');
    const readWriters = (row: string) =>
      Promise.all([
        acceptsWrite(space, 'east', 'books', row),
        acceptsWrite(space, 'west', 'replica', `${row}2`),
      ]);
    expect(await readWriters('a')).toEqual([true, false]);

    const dead = await injectDatabaseFault(space, { mode: 'dead', cluster: 'east' });
    expect(await failOver('late', 'replica')).toBe('SUCCESSFUL');
    await dead.clear();
    expect(await space.waitForReason(OBTenant, 'books', 'Superseded')).toContain('"replica"');
    expect(await readWriters('b')).toEqual([false, true]);
  });

  test('[F7.27] root gets a generated password, which a standby finds, and an empty one is reported', async ({
    expect,
  }) => {
    const space = await openSites(['db']);
    await addTenant(space, 'bare', tenantSpec('bare', 'db', { credentials: undefined }));
    const source = { credentials: undefined, tenantRole: 'STANDBY', source: { tenant: 'bare' } };
    const { status } = await addTenant(space, 'copy', tenantSpec('copy', 'db', source));
    expect(status?.credentials?.root).toBe('bare-root');
    const password = atob((await space.get(Secret, 'bare-root'))?.data?.password ?? '');
    const logins = () =>
      Promise.all(['', password].map((one) => acceptsLogin(space, 'db', 'root@bare', one)));
    expect(await logins()).toEqual([false, true]);

    // As an earlier release left it.
    await runSql(space, 'db', "ALTER USER root IDENTIFIED BY ''", { user: 'root@bare', password });
    await space.remove(Secret, 'bare-root');
    await space.patch(OBTenant, 'bare', { spec: { forceDelete: true } });
    expect(await space.waitForReason(OBTenant, 'bare', 'PasswordNotSet')).toContain('spec.credentials.root');
    expect(await logins()).toEqual([true, false]);
    await space.patch(OBTenant, 'bare', { spec: { credentials: { root: 'root' } } });
    await space.ready(OBTenant, 'bare');
    expect(await logins()).toEqual([false, false]);
  });

  test('[F7.31] the Pod of a new cluster returns with its volumes, and its budget follows its size', async ({
    expect,
  }) => {
    const space = await openSites([]);
    await createCluster(space, 'db', { mode: '' });
    await addTenant(space, 'solo', tenantSpec('solo', 'db'));
    const listClaims = async () =>
      (await space.list(PersistentVolumeClaim)).map(({ metadata }) => metadata.uid);
    const claims = await listClaims();
    const name = (await space.list(OBServer))[0]?.metadata.name ?? '';
    await space.remove(Pod, name);
    await eventually(
      'the recovery',
      () => space.trace(OBServer, name).slice(-2).join() === 'recover observer,running',
    );
    expect([await acceptsWrite(space, 'db', 'solo', 'a'), await listClaims()]).toEqual([true, claims]);
    for (const replicas of [2, 1]) {
      await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(replicas) } });
      expect((await space.ready(OBCluster, 'db')).status?.edits?.ignored).toBeUndefined();
      expect(await space.list(PodDisruptionBudget)).toMatchObject([{ spec: { minAvailable: replicas - 1 } }]);
    }
  });

  test('[F7.5] without Services, a lost server keeps the claims of an only replica until it has consent', async ({
    expect,
  }) => {
    const space = await openSites([]);
    await createCluster(space, 'db', { replicas: [1, 1, 1] });
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    const [only = '', spare = ''] = (await space.list(OBServer)).map(({ metadata }) => metadata.name);
    const countClaims = async (server: string) =>
      (await space.list(PersistentVolumeClaim)).filter(
        ({ metadata }) => metadata.name.startsWith(server) && !metadata.deletionTimestamp,
      ).length;
    for (const name of [only, spare]) await space.remove(Pod, name);
    expect(await space.waitForReason(OBServer, only, 'OnlyReplica')).toContain('tenant shop');
    await space.gone(OBServer, spare);
    expect([await countClaims(only), await countClaims(spare)]).toEqual([3, 0]);
    await space.annotate(OBServer, only, 'ignore-deletion', 'false');
    await space.gone(OBServer, only);
    expect(await countClaims(only)).toBe(0);
  });

  test('[F7.8] an ignored credential or parameter clears Ready, and a misspelled parameter can be removed', async ({
    expect,
  }) => {
    const space = await openSites(['db'], { [LABELS.admission]: 'disabled' });
    await addTenant(space, 'shop', tenantSpec('shop', 'db'));
    await space.create(Secret, 'renewed', { stringData: { password: 'another' } });
    await space.patch(OBTenant, 'shop', { spec: { credentials: { root: 'renewed' } } });
    await space.until(OBTenant, 'shop', ({ status }) =>
      Boolean(status?.conditions?.some(({ type, reason }) => type === 'Ready' && reason === 'EditIgnored')),
    );
    await operate(space, 'change', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'renewed' },
    });
    await space.ready(OBTenant, 'shop');
    expect(await acceptsLogin(space, 'db', 'root@shop', 'another')).toBe(true);

    const parameters = ['enable_sql_audit', 'nonsense'].map((name) => ({ name, value: 'false' }));
    await space.patch(OBCluster, 'db', { spec: { parameters } });
    await space.ready(OBParameter, 'db-1-enable-sql-audit');
    await space.patch(OBCluster, 'db', { spec: { parameters: [] } });
    expect(await space.waitForReason(OBCluster, 'db', 'UnsupportedChange')).toContain('enable_sql_audit');
    await space.remove(OBParameter, 'db-1-enable-sql-audit');
    await space.ready(OBCluster, 'db');
  });

  test('[F1.4] a failover that is cancelled before it starts never does, and a new one starts', async ({
    expect,
  }) => {
    const space = await openSites();
    await createTenantPair(space, 't');
    const spec = { type: 'FAILOVER', force: true, failover: { standbyTenant: 'ts' } };
    const annotations = { [`${OBTenant.group}/pause-reconciling`]: 'true' };
    await space.create(OBTenantOperation, 'over', { metadata: { annotations }, spec });
    expect(await space.rescue('cancel', OBTenantOperation, 'over')).toBe('Successful');
    await space.annotate(OBTenantOperation, 'over', 'pause-reconciling', null);
    expect(await space.waitForReason(OBTenantOperation, 'over', 'Cancelled')).toContain('before it started');
    expect(await readTenantColumn(space, 'west', 'ts', 'tenant_role')).toBe('STANDBY');
    expect(await operate(space, 'again', spec)).toBe('SUCCESSFUL');
  });
});
