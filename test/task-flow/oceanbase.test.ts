/**
 * Tests the OceanBase operator against the simulator. Effects are read from the simulator's log, and statuses from a
 * watch.
 */
import { Pod, refOf, Secret } from 'drover/operator';
import { beforeAll, describe, test } from 'vitest';
import { LABELS } from '../../api/core/group.js';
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
  createPair,
  ended,
  inject,
  PASSWORD,
  poolsOf,
  repeatsIn,
  rolesOf,
  tenantSpec,
  topologyOf,
} from '../../scripts/task-flow/oceanbase.js';
import { Space } from '../../scripts/task-flow/space.js';
import { workflowIdOf } from '../../scripts/task-flow/stand.js';
import { PATIENT, SHORT_WAITS, useStand } from './support/stand.js';

const stand = useStand(
  oceanbase,
  await oceanbaseOperator({
    ...SHORT_WAITS,
    OCEANBASE_SWITCH_SECONDS: '3',
    OCEANBASE_STATEMENT_SECONDS: '10',
  }),
);
const NIGHTLY = { tags: ['nightly'] };
const ZONE = 'db-1-zone1';

/** Two clusters that the tenant tests share. */
let shared: Space;
beforeAll(async () => {
  shared = await Space.open(stand);
  for (const name of ['east', 'west']) await createCluster(shared, name);
});

async function running(options?: Parameters<typeof createCluster>[2]): Promise<Space> {
  const space = await Space.open(stand);
  await createCluster(space, 'db', options);
  await space.ready(OBCluster, 'db');
  return space;
}
async function change(space: Space, spec: object): Promise<void> {
  await space.patch(OBCluster, 'db', { spec });
  await space.ready(OBCluster, 'db');
}
const servers = async (space: Space) => (await space.list(OBServer)).map(({ metadata }) => metadata.name);
const effects = async ({ namespace }: Space, about: RegExp) =>
  (await stand.simulator.log(namespace))
    .filter(
      ({ statement, args, refused }) =>
        refused === undefined && about.test(`${statement} ${String(args.name)}`),
    )
    .map(({ statement }) => statement);
const operate = (name: string, spec: object) => shared.create(OBTenantOperation, name, { spec });
async function reasonOf(name: string): Promise<string | undefined> {
  await ended(shared, name);
  const { status } = await shared.until(
    OBTenantOperation,
    name,
    (object) => object.status?.conditions?.some(({ type }) => type === 'Succeeded') === true,
  );
  return status?.conditions?.find(({ type }) => type === 'Succeeded')?.reason;
}

describe.concurrent('concurrent tests', PATIENT, () => {
  test('[F7.1] [F7.4] [F7.6] [F11.3] a cluster is bootstrapped, gains and loses a zone and a server, and is deleted (ob-operator 410, 481, 671)', async ({
    expect,
  }) => {
    const space = await running();
    const [first = ''] = await servers(space);
    expect((await space.ready(OBServer, first)).status).toMatchObject({
      obStatus: 'ACTIVE',
      podIp: expect.stringMatching(/^\d+\./),
    });
    await change(space, { topology: topologyOf(2, 1) });
    await space.mark(OBServer, first, 'deletion-priority', '9');
    await change(space, { topology: topologyOf(1), parameters: [{ name: 'syslog_level', value: 'INFO' }] });
    await space.ready(OBParameter, 'db-1-syslog-level');
    await Promise.all([
      space.gone(OBServer, first),
      space.gone(OBZone, 'db-1-zone2'),
      space.ready(OBZone, ZONE),
    ]);
    expect(space.trace(OBCluster, 'db').join()).toBe(
      'new,bootstrapped,running,add obzone,running,modify obzone replica,running,delete obzone,running,modify obzone replica,running,modify parameter,running',
    );
    expect(space.trace(OBZone, ZONE).join()).toBe(
      'new,bootstrap ready,running,add observer,running,delete observer,running',
    );
    expect(space.trace(OBZone, 'db-1-zone2').join()).toBe('new,running,deleting,finalizer finished,gone');
    expect(space.trace(OBServer, first).join()).toBe(
      'new,bootstrap ready,running,deleting,finalizer finished,gone',
    );
    expect(space.trace(OBParameter, 'db-1-syslog-level').join()).toBe('new,not match,matched');
    const [last = ''] = await servers(space);
    await space.remove(OBCluster, 'db');
    await space.gone(OBServer, last);
    expect((await effects(space, /^bootstrap| (zone|server) /)).join()).toBe(
      'bootstrap,add zone,start zone,add server,add server,stop zone,delete server,delete zone,delete server',
    );
  });

  test('[F7.5] a server that loses its Pod and its address is replaced before it is deleted (ob-operator 5, 8, 84)', async ({
    expect,
  }) => {
    const space = await running();
    const [lost = ''] = await servers(space);
    await space.remove(Pod, lost);
    await space.gone(OBServer, lost);
    expect(space.trace(OBServer, lost).slice(3).join()).toBe(
      'observer unrecoverable,deleting,finalizer finished,gone',
    );
    expect(await effects(space, / server /)).toEqual(['add server', 'delete server']);
    expect(await servers(space)).toHaveLength(1);
  });

  test(
    '[F7.5] a server behind a Service is recovered, even if its new Pod is deleted before it is ready (ob-operator 482)',
    NIGHTLY,
    async ({ expect }) => {
      const space = await running({ mode: 'service' });
      const [name = ''] = await servers(space);
      const slow = await inject(space, { mode: 'never-ready' });
      await space.remove(Pod, name);
      await space.until(
        OBServer,
        name,
        ({ status }) => status?.operationContext?.task === 'wait observer ready',
      );
      await space.remove(Pod, name);
      expect(await space.event('TaskFailed')).toContain('PodLost');
      await slow.clear();
      await space.ready(OBServer, name);
      expect(space.trace(OBServer, name).slice(2)).toEqual(['running', 'recover observer', 'running']);
      expect(await effects(space, / server /)).toEqual([]);
    },
  );

  test(
    '[F7.4] changing the storage class replaces the servers one at a time (ob-operator 540, 541)',
    NIGHTLY,
    async ({ expect }) => {
      const space = await running({ replicas: [2] });
      await change(space, { observer: { storage: { dataStorage: { storageClass: 'fast' } } } });
      expect((await effects(space, / server /)).slice(1)).toEqual([
        'add server',
        'delete server',
        'add server',
        'delete server',
      ]);
      expect(await repeatsIn(space)).toEqual([]);
    },
  );

  test('[F7.2] [F7.8] without admission, an invalid spec is reported in status and has no effect', async ({
    expect,
  }) => {
    const space = await Space.open(stand, { labels: { [LABELS.admission]: 'disabled' } });
    await space.create(OBCluster, 'db', {
      spec: { ...clusterSpec('db'), topology: [...topologyOf(1), ...topologyOf(1)] },
    });
    await space.create(OBTenant, 't', { spec: tenantSpec('t', 'db', { source: { restore: {} } }) });
    await space.create(OBTenant, 'orphan', { spec: tenantSpec('t', 'none') });
    expect(await space.says(OBCluster, 'db', 'Invalid')).toContain('spec.topology[1].zone: is "zone1"');
    expect(await space.says(OBTenant, 't', 'UnsupportedField')).toContain('spec.source.restore');
    expect(await space.says(OBTenant, 'orphan', 'ClusterNotFound')).toContain('spec.obcluster is "none"');
    await space.remove(OBTenant, 'orphan');
    await space.gone(OBTenant, 'orphan');
    expect(await space.list(OBZone)).toEqual([]);
  });

  test(
    '[F7.8] reports a change that has no flow, and a parameter that is unknown to the database',
    NIGHTLY,
    async ({ expect }) => {
      const space = await running();
      await change(space, { parameters: [{ name: 'nonsense', value: '1' }] });
      expect(await space.says(OBParameter, 'db-1-nonsense', 'UnknownParameter')).toContain('"nonsense"');
      await space.patch(OBCluster, 'db', { spec: { observer: { image: 'other' } } });
      expect(await space.says(OBCluster, 'db', 'UnsupportedChange')).toContain('spec.observer.image');
    },
  );

  test('[F7.4] [F8.8] [F7.9] a tenant is created, resized, given a password and deleted, unaffected by a duplicate OBTenant', async ({
    expect,
  }) => {
    await inject(shared, { mode: 'lost', statement: 'create tenant', name: 'shop' });
    await shared.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'east') });
    await shared.ready(OBTenant, 'shop');
    await shared.create(OBTenant, 'twin', { spec: tenantSpec('shop', 'east') });
    expect(await shared.says(OBTenant, 'twin', 'Failed')).toContain('TenantExists');
    await operate('of-twin', { type: 'FAILOVER', failover: { standbyTenant: 'twin' } });
    expect(await reasonOf('of-twin')).toBe('TenantExists');
    await shared.rescue('reset', OBTenant, 'twin', { targetStatus: 'running' });
    await shared.says(OBTenant, 'twin', 'TenantExists');
    await shared.remove(OBTenant, 'twin');
    await shared.gone(OBTenant, 'twin');
    await shared.patch(OBTenant, 'shop', { spec: { pools: poolsOf(99), connectWhiteList: '10.%' } });
    expect(await shared.says(OBTenant, 'shop', 'BackingOff')).toContain('UnitTooLarge');
    await shared.patch(OBTenant, 'shop', { spec: { pools: poolsOf(2) } });
    await shared.ready(OBTenant, 'shop');
    await shared.create(Secret, 'renewed', { stringData: { password: `${PASSWORD}2` } });
    await operate('password', {
      type: 'CHANGE_PASSWORD',
      changePwd: { tenant: 'shop', secretRef: 'renewed' },
    });
    expect(await ended(shared, 'password')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
    const tenant = await shared.ready(OBTenant, 'shop');
    expect(tenant.status?.credentials?.root).toBe('renewed');
    expect(
      JSON.stringify([tenant, await stand.temporal.workflow.getHandle(workflowIdOf(tenant)).query('state')]),
    ).not.toContain(PASSWORD);
    await shared.remove(OBTenant, 'shop');
    await shared.gone(OBTenant, 'shop');
    expect(shared.trace(OBTenant, 'shop').join()).toBe(
      'creating,running,maintaining whitelist,running,maintaining unit config,running,deleting,finalizer finished,gone',
    );
    expect((await effects(shared, /shop/)).join()).toBe(
      'create pool,create tenant,alter tenant,alter pool,drop tenant,drop pool',
    );
  });

  test(
    '[F7.4] a failed creation drops its pools and keeps its error; pools are added and removed with zones',
    NIGHTLY,
    async ({ expect }) => {
      const space = await running({ replicas: [1, 1] });
      await space.create(OBTenant, 't', { spec: tenantSpec('t', 'db', { charset: 'runes' }) });
      expect(await space.says(OBTenant, 't', 'Failed')).toContain('UnknownCharset');
      expect(await effects(space, /pool/)).toEqual(['create pool', 'drop pool']);
      await space.patch(OBTenant, 't', { spec: { charset: 'gbk' } });
      await space.rescue('reset', OBTenant, 't', { targetStatus: 'creating' });
      await space.ready(OBTenant, 't');
      await space.patch(OBTenant, 't', { spec: { pools: poolsOf(1, ['zone2']) } });
      expect((await space.ready(OBTenant, 't')).status?.tenantRecordInfo).toMatchObject({
        locality: 'FULL{1}@zone2',
        poolList: 'pool_t_zone2',
      });
      await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(1) } });
      expect(await space.says(OBCluster, 'db', 'ZoneInUse')).toContain('pool_t_zone2');
      await space.rescue('reset', OBCluster, 'db', { targetStatus: 'delete obzone' });
      await eventually(
        'the end of the flow',
        () => space.trace(OBCluster, 'db').slice(-2).join() === 'delete obzone,running',
      );
      expect(space.trace(OBZone, 'db-1-zone2')).not.toContain('deleting');
    },
  );

  test(
    '[F6.2] [F7.6] a protected cluster that was deleted still has its tenants dropped',
    NIGHTLY,
    async ({ expect }) => {
      const space = await Space.open(stand, { labels: { [LABELS.admission]: 'disabled' } });
      await createCluster(space, 'db');
      await space.create(OBTenant, 't', { spec: tenantSpec('t', 'db') });
      await space.ready(OBTenant, 't');
      await space.mark(OBCluster, 'db', 'ignore-deletion', 'true');
      await space.until(OBCluster, 'db', ({ metadata }) => metadata.finalizers?.length === 1);
      await space.remove(OBCluster, 'db');
      await space.remove(OBTenant, 't');
      await space.gone(OBTenant, 't');
      expect(await effects(space, /^drop/)).toEqual(['drop tenant', 'drop pool']);
    },
  );

  test(
    '[F3.6] a bootstrap waits for the key in its Secret, and survives database errors (ob-operator 499)',
    NIGHTLY,
    async ({ expect }) => {
      const space = await Space.open(stand);
      const errors = await inject(space, { mode: 'error', statement: 'bootstrap', times: 2 });
      await space.create(Secret, 'root', { stringData: { other: 'x' } });
      await createCluster(space, 'db');
      expect(await space.says(OBCluster, 'db', 'SecretNotFound')).toContain(
        'spec.userSecrets.root is "root"',
      );
      expect(await space.list(OBZone)).toEqual([]);
      await space.patch(Secret, 'root', { stringData: { password: PASSWORD } });
      await errors.hit();
      await space.ready(OBCluster, 'db');
      expect(space.trace(OBCluster, 'db').join()).toBe('new,bootstrapped,running');
    },
  );

  test('[F8.2] an operation does not lock a terminating tenant', NIGHTLY, async ({ expect }) => {
    await shared.create(OBTenant, 'going', { spec: tenantSpec('going', 'east') });
    await shared.ready(OBTenant, 'going');
    await shared.mark(OBTenant, 'going', 'pause-reconciling', 'true');
    await shared.remove(OBTenant, 'going');
    await operate('going', { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'going', secretRef: 'root' } });
    expect(await shared.says(OBTenantOperation, 'going', 'OBTenantBusy')).toContain('is being deleted');
    await shared.mark(OBTenant, 'going', 'pause-reconciling', null);
  });

  test('[F8.1] [F8.5] [F1.4] invalid operations fail before any effect, and a lagging standby is not promoted', async ({
    expect,
  }) => {
    const pair = await createPair(shared, 'lag');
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
    await inject(shared, { mode: 'lag', name: 'lags' });
    await operate('lag', { type: 'SWITCHOVER', switchover: pair });
    expect(await ended(shared, 'lag')).toEqual(['STARTING', 'RUNNING', 'REVERTING', 'FAILED']);
    expect(await rolesOf(shared, pair)).toEqual(['PRIMARY', 'STANDBY']);
    expect(await effects(shared, /^switchover.* lags/)).toEqual([]);
  });
});

describe('sequential tests', PATIENT, () => {
  test('[F8.2] [F8.3] [F10.1] a switchover locks its tenants, and survives an operator crash between the promotion and its response', async ({
    expect,
  }) => {
    const pair = await createPair(shared, 'kill');
    const held = await inject(shared, {
      mode: 'hold-after',
      statement: 'switchover to primary',
      name: 'kills',
    });
    const last = await inject(shared, { mode: 'dead', statement: 'set log source', name: 'killp' });
    await operate('kill', { type: 'SWITCHOVER', switchover: pair });
    await held.hit();
    await stand.kill('operatorWorker', 'operatorBridge');
    await held.clear();
    await stand.revive();
    await operate('rival', { type: 'FAILOVER', force: true, failover: { standbyTenant: 'killp' } });
    expect(await reasonOf('rival')).toBe('OBTenantBusy');
    expect(await shared.rescue('cancel', OBTenantOperation, 'kill')).toBe('Successful');
    await last.clear();
    expect(await ended(shared, 'kill')).toEqual(['STARTING', 'RUNNING', 'SUCCESSFUL']);
    expect(await effects(shared, /^(switchover|set log).* kill/)).toEqual([
      'switchover to standby',
      'switchover to primary',
      'set log source',
    ]);
    await shared.until(OBTenant, 'kills', ({ status }) => status?.tenantRole === 'PRIMARY');
    expect(await stand.simulator.violations()).toEqual([]);
  });

  test('[F8.7] [F2.5] [F3.6] a failover is rejected while the primary responds, and succeeds once it is unreachable', async ({
    expect,
  }) => {
    const { primaryTenant, standbyTenant } = await createPair(shared, 'fail');
    await operate('early', { type: 'FAILOVER', failover: { standbyTenant } });
    expect(await reasonOf('early')).toBe('PrimaryAlive');
    const dead = await inject(shared, { mode: 'dead', cluster: 'east' });
    await operate('late', { type: 'FAILOVER', failover: { standbyTenant } });
    expect(await reasonOf('late')).toBe('Successful');
    expect(await shared.says(OBTenant, primaryTenant, 'PeerUnreachable')).toContain('"east"');
    await dead.clear();
    expect(await rolesOf(shared, [standbyTenant])).toEqual(['PRIMARY']);
  });

  test(
    '[F7.5] [F10.1] a recovery survives an operator crash and a retry in the middle (ob-operator 141, 152, 875, 877)',
    NIGHTLY,
    async ({ expect }) => {
      const space = await running({ mode: 'service' });
      const [name = ''] = await servers(space);
      const slow = await inject(space, { mode: 'never-ready' });
      await space.remove(Pod, name);
      await space.until(
        OBServer,
        name,
        ({ status }) => status?.operationContext?.task === 'wait observer ready',
      );
      const pod = await space.get(Pod, name);
      await stand.kill('operatorWorker', 'operatorBridge');
      await stand.revive();
      expect(await space.rescue('retry', OBServer, name)).toBe('Successful');
      await slow.clear();
      await space.ready(OBServer, name);
      expect(space.trace(OBServer, name).slice(2)).toEqual(['running', 'recover observer', 'running']);
      expect(await space.get(Pod, name)).toMatchObject({ metadata: { uid: pod?.metadata.uid } });
    },
  );

  test(
    '[F7.3] does nothing while ob-operator holds its Lease, and ignores a Lease in another namespace',
    NIGHTLY,
    async ({ expect }) => {
      const Lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', plural: 'leases' };
      const handle = stand.temporal.workflow.getHandle(workflowIdOf(await shared.ready(OBCluster, 'west')));
      const zones = (await shared.list(OBZone)).map(refOf);
      const system = await Space.open(stand, { name: 'oceanbase-system' });
      for (const space of [shared, system])
        await space.create(Lease, 'operator.oceanbase.com', {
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
    },
  );
});
