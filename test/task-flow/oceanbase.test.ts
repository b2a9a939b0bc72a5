/**
 * Tests the OceanBase operator against the simulator. Effects are read from the simulator's log, and statuses from a
 * watch.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Pod, refOf, resourceType, Secret } from 'drover/operator';
import { beforeAll, describe, test } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import { applyCrds } from '../../local/apply.js';
import { oceanbaseOperator } from '../../local/operator.js';
import {
  OBCluster,
  OBParameter,
  OBServer,
  OBZone,
} from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import {
  clusterSpec,
  createCluster,
  createTenantPair,
  deleteWithData,
  waitForOperation,
  injectDatabaseFault,
  PASSWORD,
  poolsOf,
  findRepeatedStatements,
  readTenantRoles,
  tenantSpec,
  topologyOf,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { workflowIdOf } from '../../scripts/task-flow/test-environment.js';
import {
  LONG_TIMEOUT,
  runDroverInNamespace,
  SHORT_WAITS,
  useOperatorTestEnvironment,
} from './support/environment.js';

const environment = useOperatorTestEnvironment(
  oceanbase,
  await oceanbaseOperator({
    ...SHORT_WAITS,
    OCEANBASE_SWITCH_SECONDS: '3',
    OCEANBASE_STATEMENT_SECONDS: '10',
  }),
);
const ZONE = 'db-1-zone1';

/** Two clusters that the tenant tests share. */
let shared: OperatorTestNamespace;
beforeAll(async () => {
  shared = await OperatorTestNamespace.open(environment);
  for (const name of ['east', 'west']) await createCluster(shared, name);
});

async function createRunningCluster(
  options?: Parameters<typeof createCluster>[2],
): Promise<OperatorTestNamespace> {
  const testNamespace = await OperatorTestNamespace.open(environment);
  await createCluster(testNamespace, 'db', options);
  await testNamespace.ready(OBCluster, 'db');
  return testNamespace;
}
async function change(testNamespace: OperatorTestNamespace, spec: object): Promise<void> {
  await testNamespace.patch(OBCluster, 'db', { spec });
  await testNamespace.ready(OBCluster, 'db');
}
const servers = async (testNamespace: OperatorTestNamespace) =>
  (await testNamespace.list(OBServer)).map(({ metadata }) => metadata.name);
const effects = async ({ namespace }: OperatorTestNamespace, pattern: RegExp) =>
  (await environment.simulator.log(namespace))
    .filter(
      ({ statement, args, refused }) =>
        refused === undefined && pattern.test(`${statement} ${String(args.name)}`),
    )
    .map(({ statement }) => statement);
const operate = (name: string, spec: object) => shared.create(OBTenantOperation, name, { spec });
async function reasonOf(name: string): Promise<string | undefined> {
  await waitForOperation(shared, name);
  const { status } = await shared.until(
    OBTenantOperation,
    name,
    (object) => object.status?.conditions?.some(({ type }) => type === 'Succeeded') === true,
  );
  return status?.conditions?.find(({ type }) => type === 'Succeeded')?.reason;
}

describe.concurrent('concurrent tests', LONG_TIMEOUT, () => {
  test('[F7.1] [F7.4] [F7.6] [F11.3] a cluster is bootstrapped, gains and loses a zone and a server, and is deleted (ob-operator 410, 481, 671)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ replicas: [1, 1] });
    const [first = ''] = await servers(testNamespace);
    expect((await testNamespace.ready(OBServer, first)).status).toMatchObject({
      obStatus: 'ACTIVE',
      podIp: expect.stringMatching(/^\d+\./),
    });
    await change(testNamespace, { topology: topologyOf(2, 1, 1) });
    await testNamespace.annotate(OBServer, first, 'deletion-priority', '9');
    await change(testNamespace, {
      topology: topologyOf(1, 1),
      parameters: [{ name: 'enable_sql_audit', value: '0' }],
    });
    await testNamespace.ready(OBParameter, 'db-1-enable-sql-audit');
    await Promise.all([
      testNamespace.gone(OBServer, first),
      testNamespace.gone(OBZone, 'db-1-zone3'),
      testNamespace.ready(OBZone, ZONE),
    ]);
    expect(testNamespace.trace(OBCluster, 'db').join()).toBe(
      'new,bootstrapped,running,add obzone,running,modify obzone replica,running,delete obzone,running,modify obzone replica,running,modify parameter,running',
    );
    expect(testNamespace.trace(OBZone, ZONE).join()).toBe(
      'new,bootstrap ready,running,add observer,running,delete observer,running',
    );
    expect(testNamespace.trace(OBZone, 'db-1-zone3').join()).toBe(
      'new,running,deleting,finalizer finished,gone',
    );
    expect(testNamespace.trace(OBServer, first).join()).toBe(
      'new,bootstrap ready,running,deleting,finalizer finished,gone',
    );
    expect(testNamespace.trace(OBParameter, 'db-1-enable-sql-audit').join()).toBe('new,not match,matched');
    const [last = ''] = await servers(testNamespace);
    await testNamespace.remove(OBCluster, 'db');
    await testNamespace.gone(OBServer, last);
    expect((await effects(testNamespace, /^bootstrap| (zone|server) /)).join()).toBe(
      'bootstrap,add zone,start zone,add server,add server,stop zone,delete server,delete zone,delete server',
    );
  });

  test('[F7.5] a server that loses its Pod and its address is replaced before it is deleted (ob-operator 5, 8, 84)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ replicas: [1, 1] });
    const [lost = ''] = await servers(testNamespace);
    await testNamespace.remove(Pod, lost);
    await testNamespace.gone(OBServer, lost);
    expect(testNamespace.trace(OBServer, lost).slice(3).join()).toBe(
      'observer unrecoverable,deleting,finalizer finished,gone',
    );
    expect(await effects(testNamespace, / server /)).toEqual(['add server', 'delete server']);
    expect(await servers(testNamespace)).toHaveLength(2);
  });

  test("[F7.12] the empty replacement of a cluster's only server is not taken for the database", async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster();
    const [lost = ''] = await servers(testNamespace);
    await testNamespace.remove(Pod, lost);
    expect(await testNamespace.waitForReason(OBZone, ZONE, 'PeerUnreachable')).toContain(
      '"db" is not responding',
    );
    expect(await servers(testNamespace)).toContain(lost);
    expect(await effects(testNamespace, /^bootstrap| server /)).toEqual(['bootstrap']);
  });

  test('[F7.12] a standalone cluster is bootstrapped on loopback, and a wrong password names its fix', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ mode: 'standalone' });
    const [database] = await environment.simulator.clusters(testNamespace.namespace);
    expect(database?.servers).toEqual({ '127.0.0.1': 'zone1' });
    await testNamespace.patch(Secret, 'db-1-operator-user', { stringData: { password: 'another' } });
    expect(await testNamespace.waitForReason(OBZone, ZONE, 'AccessDenied')).toMatch(
      /error 1045.*Secret "db-1-operator-user".*reset obcluster\/db --to bootstrapped/,
    );
    await testNamespace.rescue('reset', OBCluster, 'db', { targetStatus: 'bootstrapped' });
    await testNamespace.ready(OBZone, ZONE);
  });

  test('[F7.5] a server behind a Service is recovered, even if its new Pod is deleted before it is ready (ob-operator 482)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ mode: 'service' });
    const [name = ''] = await servers(testNamespace);
    const slow = await injectDatabaseFault(testNamespace, { mode: 'never-ready' });
    await testNamespace.remove(Pod, name);
    await testNamespace.until(
      OBServer,
      name,
      ({ status }) => status?.operationContext?.task === 'wait observer ready',
    );
    await testNamespace.remove(Pod, name);
    expect(await testNamespace.event('TaskFailed', OBServer)).toContain('PodLost');
    await slow.clear();
    await testNamespace.ready(OBServer, name);
    expect(testNamespace.trace(OBServer, name).slice(2)).toEqual(['running', 'recover observer', 'running']);
    expect(await effects(testNamespace, / server /)).toEqual([]);
  });

  test('[F7.4] changing the storage class replaces the servers one at a time (ob-operator 540, 541)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ replicas: [2] });
    await change(testNamespace, { observer: { storage: { dataStorage: { storageClass: 'fast' } } } });
    expect((await effects(testNamespace, / server /)).slice(1)).toEqual([
      'add server',
      'delete server',
      'add server',
      'delete server',
    ]);
    expect(await findRepeatedStatements(testNamespace)).toEqual([]);
  });

  test('[F7.2] [F7.8] without admission, an invalid spec is reported in status and has no effect', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment, {
      labels: { [LABELS.admission]: 'disabled' },
    });
    await testNamespace.create(OBCluster, 'db', {
      spec: { ...clusterSpec('db'), topology: [...topologyOf(1), ...topologyOf(1)] },
    });
    await testNamespace.create(OBTenant, 't', { spec: tenantSpec('t', 'db', { source: { restore: {} } }) });
    await testNamespace.create(OBTenant, 'orphan', { spec: tenantSpec('t', 'none') });
    expect(await testNamespace.waitForReason(OBCluster, 'db', 'Invalid')).toContain(
      'spec.topology[1].zone: is "zone1"',
    );
    expect(await testNamespace.waitForReason(OBTenant, 't', 'Invalid')).toContain(
      'spec.source.restore.archiveSource: is missing',
    );
    expect(await testNamespace.waitForReason(OBTenant, 'orphan', 'ClusterNotFound')).toContain(
      'spec.obcluster is "none"',
    );
    await testNamespace.remove(OBTenant, 'orphan');
    await testNamespace.gone(OBTenant, 'orphan');
    expect(await testNamespace.list(OBZone)).toEqual([]);
  });

  test('[F7.8] reports a change that has no flow, and a parameter that is unknown to the database', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster();
    await testNamespace.patch(OBCluster, 'db', { spec: { parameters: [{ name: 'nonsense', value: '1' }] } });
    expect(await testNamespace.waitForReason(OBCluster, 'db', 'UnknownParameter')).toContain(
      'OBParameter "db-1-nonsense"',
    );
    await testNamespace.patch(OBCluster, 'db', { spec: { observer: { image: 'other' } } });
    expect(await testNamespace.waitForReason(OBCluster, 'db', 'UnsupportedChange')).toContain(
      'spec.observer.image',
    );
  });

  test('[F7.4] [F8.8] [F7.9] a tenant is created, resized, given a password and deleted, unaffected by a duplicate OBTenant', async ({
    expect,
  }) => {
    await injectDatabaseFault(shared, { mode: 'lost', statement: 'create tenant', name: 'shop' });
    await shared.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'east') });
    await shared.ready(OBTenant, 'shop');
    await shared.create(OBTenant, 'twin', { spec: tenantSpec('shop', 'east') });
    expect(await shared.waitForReason(OBTenant, 'twin', 'Failed')).toContain('TenantExists');
    await operate('of-twin', { type: 'FAILOVER', failover: { standbyTenant: 'twin' } });
    expect(await reasonOf('of-twin')).toBe('TenantExists');
    await shared.rescue('reset', OBTenant, 'twin', { targetStatus: 'running' });
    await shared.waitForReason(OBTenant, 'twin', 'TenantExists');
    await shared.remove(OBTenant, 'twin');
    await shared.gone(OBTenant, 'twin');
    await shared.patch(OBTenant, 'shop', { spec: { pools: poolsOf(99), connectWhiteList: '10.%' } });
    expect(await shared.waitForReason(OBTenant, 'shop', 'BackingOff')).toContain('UnitTooLarge');
    const resource = { maxCPU: 2, memorySize: '2Gi', maxIops: 2048 };
    await shared.patch(OBTenant, 'shop', { spec: { pools: [{ zone: 'zone1', resource }] } });
    await shared.ready(OBTenant, 'shop');
    await shared.create(Secret, 'empty', { stringData: { password: '' } });
    await operate('no-password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'empty' },
    });
    expect(await reasonOf('no-password')).toBe('InvalidSecret');
    await shared.create(Secret, 'renewed', { stringData: { password: `${PASSWORD}2` } });
    await operate('password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'renewed' },
    });
    expect(await waitForOperation(shared, 'password')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
    const tenant = await shared.ready(OBTenant, 'shop');
    expect(tenant.status?.credentials?.root).toBe('renewed');
    expect(
      JSON.stringify([
        tenant,
        await environment.temporal.workflow.getHandle(workflowIdOf(tenant)).query('state'),
      ]),
    ).not.toContain('shown-nowhere');
    await deleteWithData(shared, OBTenant, 'shop');
    expect(shared.trace(OBTenant, 'shop').join()).toBe(
      'creating,running,maintaining whitelist,running,maintaining unit config,running,deleting,finalizer finished,gone',
    );
    expect((await effects(shared, /(unit|pool|tenant) .*shop/)).join()).toBe(
      'create unit,create pool,create tenant,alter tenant,alter pool,drop tenant',
    );
  });

  test('[F2.8] a failed tenant takes up a corrected spec', async ({ expect }) => {
    await shared.create(OBTenant, 'big', { spec: tenantSpec('big', 'east', { pools: poolsOf(99) }) });
    expect(await shared.waitForReason(OBTenant, 'big', 'Failed')).toContain('spec.pools[0]');
    await shared.patch(OBTenant, 'big', { spec: { pools: poolsOf(1) } });
    expect(await runDroverInNamespace(shared, 'flow', 'watch', 'obtenant/big')).toMatchObject({ code: 0 });
    await shared.ready(OBTenant, 'big');
    expect(shared.trace(OBTenant, 'big')).toEqual(['creating', 'failed', 'creating', 'running']);
  });

  test("[F7.14] a standby logs in with the primary's Secret, also after a switchover", async ({ expect }) => {
    const tenants = { primaryTenant: 'mailp', standbyTenant: 'mails' };
    await shared.create(Secret, 'unrelated', { stringData: { password: `${PASSWORD}3` } });
    await shared.create(OBTenant, 'mailp', { spec: tenantSpec('mailp', 'east') });
    await shared.create(OBTenant, 'mails', {
      spec: tenantSpec('mails', 'west', {
        tenantRole: 'STANDBY',
        source: { tenant: 'mailp' },
        credentials: { root: 'unrelated', standbyRo: 'unrelated' },
      }),
    });
    expect((await shared.ready(OBTenant, 'mails')).status?.credentials?.root).toBe('root');
    await operate('mail', { type: 'SWITCHOVER', switchover: tenants });
    expect((await waitForOperation(shared, 'mail')).at(-1)).toBe('SUCCESSFUL');
    expect(await readTenantRoles(shared, tenants)).toEqual(['STANDBY', 'PRIMARY']);
  });

  test('[F8.4] a demotion whose effect is late is sent again, and takes effect once', async ({ expect }) => {
    const pair = await createTenantPair(shared, 'slow');
    const statement = 'switchover to standby';
    const late = await injectDatabaseFault(shared, { mode: 'late', statement, name: 'slowp', times: 1 });
    await operate('slow', { type: 'SWITCHOVER', switchover: pair });
    await waitForOperation(shared, 'slow');
    await late.clear();
    const received = (await environment.simulator.log(shared.namespace)).filter(
      (one) => one.statement === statement && one.args.name === 'slowp',
    );
    expect(received.map(({ refused }) => refused)).toEqual([undefined, 'WrongRole']);
    expect(await readTenantRoles(shared, pair)).toEqual(['STANDBY', 'PRIMARY']);
  });

  test('[F1.9] admission warns about a tenant whose cluster does not exist', async ({ expect }) => {
    const tryIn = async (cluster: string) => {
      const file = join(environment.dataDir, `tenant-of-${cluster}.json`);
      const { apiVersion, kind } = OBTenant;
      const spec = tenantSpec('lost', cluster);
      await writeFile(file, JSON.stringify({ apiVersion, kind, metadata: { name: 'lost' }, spec }));
      return runDroverInNamespace(shared, 'kubectl', 'create', '-f', file, '--dry-run=server');
    };
    // The admission webhook fails open, so a busy machine may respond too late.
    await eventually('the warning', async () =>
      /Warning: .*spec\.obcluster.*"north".*no such OBCluster/.test((await tryIn('north')).text),
    );
    expect(await tryIn('east')).toEqual({ code: 0, text: expect.not.stringContaining('no such OBCluster') });
  });

  test('[F1.10] a tenant variable gets an Event, although its CRD came after the operator', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment);
    const [kind, plural] = ['OBTenantVariable', 'obtenantvariables'];
    const schema = { openAPIV3Schema: { type: 'object' } };
    await applyCrds(environment.kube, [
      {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: `${plural}.${OBTenant.group}` },
        spec: {
          group: OBTenant.group,
          scope: 'Namespaced',
          names: { kind, plural },
          versions: [{ name: OBTenant.version, served: true, storage: true, schema }],
        },
      },
    ]);
    await eventually('the CRD', () =>
      testNamespace.create(resourceType(OBTenant.apiVersion, kind, plural), 'nightly', {}).then(
        () => true,
        () => false,
      ),
    );
    expect(await testNamespace.event('KindNotServed')).toBe(
      'the oceanbase operator does not serve the kind OBTenantVariable, so nothing acts on this object; run SET GLOBAL in the tenant instead',
    );
  });

  test('[F7.4] [F7.15] a failed creation drops its pools and keeps its error; pools are added and removed with zones', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ replicas: [1, 1, 1] });
    await testNamespace.create(OBTenant, 't', { spec: tenantSpec('t', 'db', { charset: 'runes' }) });
    expect(await testNamespace.waitForReason(OBTenant, 't', 'Failed')).toContain('UnknownCharset');
    expect(await effects(testNamespace, /pool/)).toEqual(['create pool', 'drop pool']);
    await testNamespace.patch(OBTenant, 't', { spec: { charset: 'gbk' } });
    await testNamespace.ready(OBTenant, 't');
    await testNamespace.patch(OBTenant, 't', { spec: { pools: poolsOf(1, ['zone2', 'zone3']) } });
    expect((await testNamespace.ready(OBTenant, 't')).status?.tenantRecordInfo).toMatchObject({
      locality: 'FULL{1}@zone2,FULL{1}@zone3',
      poolList: 'pool_t_zone2,pool_t_zone3',
    });
    await testNamespace.patch(OBCluster, 'db', { spec: { topology: topologyOf(1, 1) } });
    expect(await testNamespace.waitForReason(OBCluster, 'db', 'ZoneInUse')).toContain('pool_t_zone3');
    await testNamespace.rescue('reset', OBCluster, 'db', { targetStatus: 'delete obzone' });
    await eventually(
      'the end of the flow',
      () => testNamespace.trace(OBCluster, 'db').slice(-2).join() === 'delete obzone,running',
    );
    expect(testNamespace.trace(OBZone, 'db-1-zone3')).not.toContain('deleting');
  });

  test('[F6.2] [F7.6] a protected cluster that was deleted still has its tenants dropped', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment, {
      labels: { [LABELS.admission]: 'disabled' },
    });
    await createCluster(testNamespace, 'db');
    await testNamespace.create(OBTenant, 't', { spec: tenantSpec('t', 'db', { forceDelete: true }) });
    await testNamespace.ready(OBTenant, 't');
    await testNamespace.annotate(OBCluster, 'db', 'ignore-deletion', 'true');
    await testNamespace.until(OBCluster, 'db', ({ metadata }) => metadata.finalizers?.length === 1);
    await testNamespace.remove(OBCluster, 'db');
    await deleteWithData(testNamespace, OBTenant, 't');
    expect(await effects(testNamespace, /^drop/)).toEqual(['drop tenant', 'drop pool', 'drop unit']);
  });

  test('[F3.6] a bootstrap waits for the key in its Secret, and survives database errors (ob-operator 499)', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment);
    const errors = await injectDatabaseFault(testNamespace, {
      mode: 'error',
      statement: 'bootstrap',
      times: 2,
    });
    await testNamespace.create(Secret, 'root', { stringData: { other: 'x' } });
    await createCluster(testNamespace, 'db');
    expect(await testNamespace.waitForReason(OBCluster, 'db', 'SecretNotFound')).toContain(
      'spec.userSecrets.root is "root"',
    );
    expect(await testNamespace.list(OBZone)).toEqual([]);
    await testNamespace.patch(Secret, 'root', { stringData: { password: PASSWORD } });
    await errors.hit();
    await testNamespace.ready(OBCluster, 'db');
    expect(testNamespace.trace(OBCluster, 'db').join()).toBe('new,bootstrapped,running');
  });

  test('[F8.2] an operation does not lock a terminating tenant', async ({ expect }) => {
    await shared.create(OBTenant, 'going', { spec: tenantSpec('going', 'east') });
    await shared.ready(OBTenant, 'going');
    await shared.annotate(OBTenant, 'going', 'pause-reconciling', 'true');
    await shared.annotate(OBTenant, 'going', 'ignore-deletion', 'false');
    await shared.remove(OBTenant, 'going');
    await operate('going', { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'going', secretRef: 'root' } });
    expect(await shared.waitForReason(OBTenantOperation, 'going', 'OBTenantBusy')).toContain(
      'is being deleted',
    );
    await shared.annotate(OBTenant, 'going', 'pause-reconciling', null);
  });

  test('[F8.1] [F8.5] [F1.4] invalid operations fail before any effect, and a lagging standby is not promoted', async ({
    expect,
  }) => {
    const pair = await createTenantPair(shared, 'lag');
    await operate('absent', { type: 'FAILOVER', failover: { standbyTenant: 'none' } });
    await operate('upgrade', { type: 'UPGRADE' });
    await operate('reversed', {
      type: 'SWITCHOVER',
      switchover: { primaryTenant: 'lags', standbyTenant: 'lagp' },
    });
    await shared.create(OBTenantOperation, 'from-git', {
      metadata: { labels: { 'argocd.argoproj.io/instance': 'app' } },
      spec: { type: 'SWITCHOVER', switchover: pair },
    });
    expect(await Promise.all(['absent', 'upgrade', 'reversed', 'from-git'].map(reasonOf))).toEqual([
      'TenantNotFound',
      'UnsupportedType',
      'WrongRole',
      'RequestTooOld',
    ]);
    await injectDatabaseFault(shared, { mode: 'lag', name: 'lags' });
    await operate('lag', { type: 'SWITCHOVER', switchover: pair });
    expect(await waitForOperation(shared, 'lag')).toEqual(['STARTING', 'RUNNING', 'REVERTING', 'FAILED']);
    expect(await readTenantRoles(shared, pair)).toEqual(['PRIMARY', 'STANDBY']);
    expect(await effects(shared, /^switchover.* lags/)).toEqual([]);
  });
});

describe('sequential tests', LONG_TIMEOUT, () => {
  test('[F8.2] [F8.3] [F10.1] a switchover locks its tenants, and survives an operator crash between the promotion and its response', async ({
    expect,
  }) => {
    const pair = await createTenantPair(shared, 'kill');
    const held = await injectDatabaseFault(shared, {
      mode: 'hold-after',
      statement: 'switchover to primary',
      name: 'kills',
    });
    const last = await injectDatabaseFault(shared, {
      mode: 'dead',
      statement: 'set log source',
      name: 'killp',
    });
    await operate('kill', { type: 'SWITCHOVER', switchover: pair });
    await held.hit();
    await environment.kill('operatorWorker', 'operatorBridge');
    await held.clear();
    await environment.restartDead();
    await operate('rival', { type: 'FAILOVER', force: true, failover: { standbyTenant: 'killp' } });
    expect(await reasonOf('rival')).toBe('OBTenantBusy');
    expect(await shared.rescue('cancel', OBTenantOperation, 'kill')).toBe('Successful');
    await last.clear();
    expect(await waitForOperation(shared, 'kill')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
    expect(await effects(shared, /^(switchover|set log).* kill/)).toEqual([
      'switchover to standby',
      'switchover to primary',
      'set log source',
    ]);
    await shared.until(OBTenant, 'kills', ({ status }) => status?.tenantRole === 'PRIMARY');
    expect(await environment.simulator.violations()).toEqual([]);
  });

  test('[F8.7] [F2.5] [F3.6] a failover is rejected while the primary responds, and succeeds once it is unreachable', async ({
    expect,
  }) => {
    const { primaryTenant, standbyTenant } = await createTenantPair(shared, 'fail');
    await shared.create(OBTenant, 'failt', {
      spec: tenantSpec('failt', 'west', { tenantRole: 'STANDBY', source: { tenant: primaryTenant } }),
    });
    await shared.ready(OBTenant, 'failt');
    await operate('early', { type: 'FAILOVER', failover: { standbyTenant } });
    expect(await reasonOf('early')).toBe('PrimaryAlive');
    const dead = await injectDatabaseFault(shared, { mode: 'dead', cluster: 'east' });
    await operate('late', { type: 'FAILOVER', failover: { standbyTenant } });
    expect(await reasonOf('late')).toBe('Successful');
    expect(await shared.waitForReason(OBTenant, primaryTenant, 'PeerUnreachable')).toContain('"east"');
    await shared.waitForReason(OBCluster, 'east', 'PeerUnreachable');
    await operate('second', { type: 'FAILOVER', failover: { standbyTenant: 'failt' } });
    expect(await shared.waitForReason(OBTenantOperation, 'second', 'PrimaryAlive')).toContain('tenant fails');
    await dead.clear();
    expect(await readTenantRoles(shared, [standbyTenant])).toEqual(['PRIMARY']);
  });

  test('[F7.5] [F10.1] a recovery survives an operator crash and a retry in the middle (ob-operator 141, 152, 875, 877)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCluster({ mode: 'service' });
    const [name = ''] = await servers(testNamespace);
    const slow = await injectDatabaseFault(testNamespace, { mode: 'never-ready' });
    await testNamespace.remove(Pod, name);
    await testNamespace.until(
      OBServer,
      name,
      ({ status }) => status?.operationContext?.task === 'wait observer ready',
    );
    const pod = await testNamespace.get(Pod, name);
    await environment.kill('operatorWorker', 'operatorBridge');
    await environment.restartDead();
    expect(await testNamespace.rescue('retry', OBServer, name)).toBe('Successful');
    await slow.clear();
    await testNamespace.ready(OBServer, name);
    expect(testNamespace.trace(OBServer, name).slice(2)).toEqual(['running', 'recover observer', 'running']);
    expect(await testNamespace.get(Pod, name)).toMatchObject({ metadata: { uid: pod?.metadata.uid } });
  });

  test('[F7.3] does nothing while ob-operator holds its Lease, and ignores a Lease in another namespace', async ({
    expect,
  }) => {
    const Lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', plural: 'leases' };
    const handle = environment.temporal.workflow.getHandle(
      workflowIdOf(await shared.ready(OBCluster, 'west')),
    );
    const zones = (await shared.list(OBZone)).map(refOf);
    const system = await OperatorTestNamespace.open(environment, { name: 'oceanbase-system' });
    for (const testNamespace of [shared, system])
      await testNamespace.create(Lease, 'operator.oceanbase.com', {
        spec: {
          holderIdentity: 'other',
          leaseDurationSeconds: 3600,
          renewTime: new Date().toISOString().replace('Z', '000Z'),
        },
      });
    await eventually('the Lease to be seen', async () => {
      await handle.signal('look');
      return JSON.stringify(await handle.query('state')).includes('OriginalControllerRunning');
    });
    await shared.patch(OBCluster, 'west', { spec: { topology: topologyOf(1, 1) } });
    await handle.signal('desired');
    const { historyLength } = await handle.describe();
    await eventually(
      'further reconciles',
      async () => Math.abs((await handle.describe()).historyLength - historyLength) > 20,
    );
    expect((await shared.list(OBZone)).map(refOf)).toEqual(zones);
    await system.remove(Lease, 'operator.oceanbase.com');
    expect((await shared.ready(OBCluster, 'west')).status?.obzones).toHaveLength(2);
  });
});
