import { expect, test } from 'vitest';
import { flowRules } from '../../crd-bridge/task-flow/review.js';
import { WEBHOOK_PATHS } from '../../crd-bridge/webhook/configuration.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { destinationOf, policySpec, restoredTenantSpec } from './oceanbase-backups.js';
import { clusterSpec, poolsOf, tenantSpec, topologyOf } from './oceanbase.js';

const cluster = clusterSpec('db', [1, 1]);
const metadata = { name: 'it', namespace: 'here' };

const readNothing = () => ({ get: () => Promise.resolve(undefined), list: () => Promise.resolve([]) });

function review(path: string, kind: string, change: object) {
  const spec =
    { OBCluster: cluster, OBTenantBackupPolicy: policySpec('shop') }[kind] ?? tenantSpec('shop', 'db');
  const request = {
    uid: '',
    kind,
    operation: 'UPDATE',
    user: 'ann',
    namespace: 'here',
    oldObject: {
      metadata,
      spec,
      status: {
        status: 'running',
        obzones: [{}, {}],
        tenantName: 'shop',
        tenantRecordInfo: { charset: 'utf8mb4', locality: 'FULL{1}@zone1' },
      },
    },
    object: { metadata, spec: { ...spec, ...change } },
  };
  return flowRules(oceanbase, () => Promise.resolve(true), readNothing)(path, request);
}

const backUpTo = (destination: object) => policySpec('shop', { destination });
const restoreUntil = (until: object) => restoredTenantSpec('shop', 'old', { restore: { until } });

test.each([
  ['OBCluster', 'spec.topology[0].replica: is 0', { topology: topologyOf(0) }],
  ['OBCluster', 'spec.topology[0].zone: results in the name', { clusterName: 'x'.repeat(40) }],
  ['OBCluster', 'spec.clusterId: is 2; it cannot be changed from 1', { clusterId: 2 }],
  [
    'OBCluster',
    'resource.memory: is 1Gi; at least 8Gi',
    { observer: { ...cluster.observer, resource: { memory: '1Gi' } } },
  ],
  ['OBCluster', 'memory_limit is "9G"', { parameters: [{ name: 'memory_limit', value: '9G' }] }],
  ['OBTenant', 'spec.tenantName: is "9 lives"', { tenantName: '9 lives' }],
  ['OBTenant', 'spec.obcluster: is "there/db"', { obcluster: 'there/db' }],
  ['OBTenant', 'cannot be its own standby', { tenantRole: 'STANDBY', source: { tenant: 'it' } }],
  [
    'OBTenant',
    'only tenants in the same namespace',
    { tenantRole: 'STANDBY', source: { tenant: 'there/other' } },
  ],
  ['OBTenant', 'spec.source.tenant: is missing', { tenantRole: 'STANDBY' }],
  ['OBCluster', 'spec.topology: has one zone', { topology: topologyOf(1) }],
  ['OBTenant', 'spec.pools: has one full replica', { pools: poolsOf(1, ['zone2']) }],
  ['OBTenant', 'spec.charset: is "gbk"; OceanBase cannot change it', { charset: 'gbk' }],
  [
    'OBTenant',
    'maxIops: is 500; set at least 1024',
    { pools: [{ zone: 'z', resource: { maxCPU: 1, memorySize: '2Gi', maxIops: 500 } }] },
  ],
  [
    'OBTenant',
    'until: is {"timestamp":"2026-02-30 08:00:00"}',
    restoreUntil({ timestamp: '2026-02-30 08:00:00' }),
  ],
  ['OBTenant', 'set exactly one of', restoreUntil({ unlimited: true, scn: '5' })],
  ['OBTenant', 'an scn in digits', restoreUntil({ scn: '5; DROP' })],
  ['OBTenantBackupPolicy', 'spec.tenantCRName: is "other"; it cannot be changed', { tenantCRName: 'other' }],
  ['OBTenantBackupPolicy', 'spec.tenantName: is "sys"', { tenantName: 'sys' }],
  ['OBTenantBackupPolicy', 'recoveryWindow: is "1w"', { dataClean: { recoveryWindow: '1w' } }],
  [
    'OBTenantBackupPolicy',
    'fullCrontab: is "* * * * * *"',
    policySpec('shop', { fullCrontab: '* * * * * *' }),
  ],
  ['OBTenantBackupPolicy', 'which never occurs', policySpec('shop', { fullCrontab: '0 0 30 2 *' })],
  ['OBTenantBackupPolicy', 'each needs its own directory', backUpTo(destinationOf('shop', 'log'))],
  ['OBTenantBackupPolicy', 'path: is "../etc"', backUpTo({ path: '../etc' })],
  ['OBTenantBackupPolicy', 'type: is "FTP"; allowed: NFS, OSS', backUpTo({ type: 'FTP', path: 'a' })],
  [
    'OBTenantBackupPolicy',
    'path: contains credentials',
    backUpTo({ type: 'S3', path: 's3://a/b?access_key=k' }),
  ],
])('[F7.2] admission rejects an %s: %s', async (kind, message, change) => {
  expect(await review('/validate', kind, change)).toMatchObject({
    allowed: false,
    message: expect.stringContaining(message),
  });
});

test.each(['update', 'delete'])(
  '[F6.8] permission to %s alone is not enough to abandon an object',
  async (permission) => {
    const object = { metadata, spec: { type: 'delete', targetKind: 'OBCluster', targetResName: 'db' } };
    const rules = flowRules(oceanbase, (_who, { verb }) => Promise.resolve(verb === permission), readNothing);
    expect(
      await rules('/validate', {
        uid: '',
        kind: 'OBResourceRescue',
        operation: 'CREATE',
        user: 'eve',
        namespace: 'here',
        object,
      }),
    ).toMatchObject({ allowed: false, message: expect.stringContaining('requires permission to') });
  },
);

test('[F7.2] admission defaults parameters and Secret names, and keeps unknown fields', () => {
  const value = {
    later: true,
    userSecrets: { monitor: 'db-1-monitor-user' },
    parameters: expect.arrayContaining([{ name: 'memory_limit', value: '7372M' }]),
  };
  expect(review('/stamp', 'OBCluster', { later: true })).toMatchObject({ patch: [{ value }] });
});

test('[F6.2] [F8.2] a replace keeps the lock of a run and the protection, which only false ends', async () => {
  const spec = tenantSpec('shop', 'db');
  const annotations = {
    'oceanbase.oceanbase.com/taken-by': 'OBTenantOperation/switch/1',
    'oceanbase.oceanbase.com/ignore-deletion': 'true',
  };
  const replace = (given?: Record<string, string>) =>
    flowRules(
      oceanbase,
      () => Promise.resolve(true),
      readNothing,
    )(WEBHOOK_PATHS.stamp, {
      uid: '',
      kind: 'OBTenant',
      operation: 'UPDATE',
      user: 'ann',
      namespace: 'here',
      oldObject: { metadata: { ...metadata, annotations }, spec },
      object: { metadata: { ...metadata, annotations: given }, spec },
    });
  const lock = { value: 'OBTenantOperation/switch/1' };
  expect(await replace()).toMatchObject({
    patch: [{ value: {} }, lock, { path: expect.stringContaining('ignore-deletion'), value: 'true' }],
    warnings: [expect.stringContaining('stays protected')],
  });
  expect(await replace({ 'oceanbase.oceanbase.com/ignore-deletion': 'false' })).toMatchObject({
    patch: [lock],
    warnings: [],
  });
});

test('[F6.2] a namespace is not deleted with a protected object, or if that cannot be checked', async () => {
  const remove = (list: (type: { kind: string }) => Promise<unknown[]>) =>
    flowRules(
      oceanbase,
      () => Promise.resolve(true),
      () => ({ ...readNothing(), list: list as never }),
    )(WEBHOOK_PATHS.validate, {
      uid: '',
      kind: 'Namespace',
      operation: 'DELETE',
      user: 'ann',
      namespace: 'here',
      oldObject: { metadata: { name: 'here' } },
    });
  const withPolicy =
    (value: string) =>
    ({ kind }: { kind: string }) => {
      const annotations = { 'oceanbase.oceanbase.com/ignore-deletion': value };
      return Promise.resolve(
        kind === 'OBTenantBackupPolicy' ? [{ metadata: { ...metadata, annotations } }] : [],
      );
    };
  expect(await remove(withPolicy('true'))).toMatchObject({
    allowed: false,
    message: expect.stringContaining('drover flow protect obtenantbackuppolicy/it -n here --off'),
  });
  expect(await remove(withPolicy('false'))).toEqual({ allowed: true, warnings: [] });
  expect(await remove(() => Promise.reject(new Error('timeout')))).toMatchObject({
    allowed: false,
    message: expect.stringContaining('try again'),
  });
});
