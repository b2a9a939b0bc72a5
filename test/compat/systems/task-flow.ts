import { expect } from 'vitest';
import { policySpec, restoredTenantSpec } from '../../../scripts/task-flow/oceanbase-backups.js';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const size = { size: '50Gi' };
const CLUSTER = {
  apiVersion: 'oceanbase.oceanbase.com/v1alpha1',
  kind: 'OBCluster',
  metadata: { name: 'east' },
  spec: {
    clusterName: 'east',
    clusterId: 1,
    userSecrets: { root: 'root' },
    topology: [{ zone: 'zone1', replica: 1 }],
    observer: {
      image: 'oceanbase/oceanbase-cloud-native:4.3.5.0',
      resource: { cpu: 4, memory: '16Gi' },
      storage: { dataStorage: size, redoLogStorage: size, logStorage: size },
    },
  },
};
const PASSWORD = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'root' },
  stringData: { password: 'sample' },
};
const objectOf = (kind: string, name: string, spec: object) => ({
  apiVersion: CLUSTER.apiVersion,
  kind,
  metadata: { name },
  spec,
});
const tenantOf = (name: string, more: object = {}) =>
  objectOf('OBTenant', name, {
    obcluster: 'west',
    tenantName: name,
    unitNum: 1,
    credentials: { root: 'root', standbyRo: 'root' },
    pools: [{ zone: 'zone1', resource: { maxCPU: 1, memorySize: '2Gi' } }],
    ...more,
  });
const switchoverOf = (primaryTenant: string, standbyTenant: string) =>
  objectOf('OBTenantOperation', `to-${standbyTenant}`, {
    type: 'SWITCHOVER',
    switchover: { primaryTenant, standbyTenant },
  });

async function backUpTenant(cli: Cli): Promise<void> {
  await cli.apply(
    { ...PASSWORD, metadata: { name: 'storage' }, stringData: { accessId: 'id', accessKey: 'key' } },
    tenantOf('saved'),
  );
  await cli.waitFor('.status.status', 'running', 'obtenant/saved');
  await cli.apply(
    objectOf('OBTenantBackupPolicy', 'saved', { ...policySpec('saved'), obClusterName: 'west' }),
  );
  await cli.waitFor('.status.latestFullBackupJob.status', 'COMPLETED', 'obtenantbackuppolicy/saved');
}

async function restoreTenant(cli: Cli): Promise<void> {
  await cli.apply(
    tenantOf('restored', { obcluster: 'east', source: restoredTenantSpec('restored', 'saved').source }),
  );
  await cli.waitFor('.status.status', 'running', 'obtenant/restored');
}

/** These have no rules for edits. */
const IGNORING_VERSIONS = ['0.2.0', '0.3.0'];

async function makeIgnoredEdits(cli: Cli): Promise<void> {
  await cli.apply(tenantOf('open', { credentials: {} }));
  await cli.waitFor('.status.status', 'running', 'obtenant/open');
  await cli.apply(tenantOf('open'));
  await cli.waitFor('.status.observedGeneration', '2', 'obtenant/open');
  await cli.run(
    'kubectl',
    'annotate',
    'obcluster/west',
    'oceanbase.oceanbase.com/independent-pvc-lifecycle=true',
  );
}

async function expectIgnoredEditsReported(cli: Cli): Promise<void> {
  await cli.waitFor('.status.conditions[0].reason', 'PasswordNotSet', 'obtenant/open');
  for (const object of ['obtenant/open', 'obcluster/west'])
    await cli.waitFor('.status.conditions[2].type', 'EditIgnored', object);
  const changePwd = { tenant: 'open', secretRef: 'root' };
  await cli.apply(objectOf('OBTenantOperation', 'password', { type: 'CHANGE_PASSWORD', changePwd }));
  await cli.waitFor('.status.status', 'SUCCESSFUL', 'obtenantoperation/password');
  // The Secret of standbyro was ignored too, which also clears Ready.
  await cli.run('flow', 'reset', 'obtenant/open', '--to', 'maintaining standby user');
  await cli.waitFor('.status.conditions[0].status', 'True', 'obtenant/open');
}

/** The bootstrap of one OceanBase cluster and a switchover in another wait for an unresponsive database. */
export const taskFlow: SystemScenario = {
  name: 'task flow',
  upFlags: ['--with', 'oceanbase'],
  waitingWorkflows: ['flowEntity'],

  async start(cli, version) {
    await cli.run('sim', 'oceanbase', 'dead', '--statement', 'set log source');
    await cli.apply(
      PASSWORD,
      objectOf('OBCluster', 'west', { ...CLUSTER.spec, clusterName: 'west', clusterId: 2 }),
      tenantOf('a'),
      tenantOf('b', { tenantRole: 'STANDBY', source: { tenant: 'a' } }),
    );
    await cli.waitFor('.status.status', 'running', 'obtenant/b');
    if (version !== '0.1.0') await backUpTenant(cli);
    if (IGNORING_VERSIONS.includes(version)) await makeIgnoredEdits(cli);
    await cli.run('sim', 'oceanbase', 'dead', '--cluster', 'east');
    await cli.apply(CLUSTER, switchoverOf('a', 'b'));
    await cli.waitFor(
      '.status.operationContext.task',
      'set tenant log restore source',
      'obtenantoperation/to-b',
    );
    await cli.waitFor('.status.operationContext.task', 'bootstrap', 'obcluster/east');
  },

  async finish(cli, version) {
    await cli.run('sim', 'oceanbase', 'clear');
    await cli.waitFor('.status.status', 'running', 'obcluster/east');
    await cli.waitFor('.status.status', 'SUCCESSFUL', 'obtenantoperation/to-b');
    for (const name of ['a', 'b'])
      await cli.waitFor('.status.conditions[0].status', 'True', `obtenant/${name}`);
    await cli.apply(switchoverOf('b', 'a'));
    await cli.waitFor('.status.status', 'SUCCESSFUL', 'obtenantoperation/to-a');
    const statements = await cli.run('sim', 'oceanbase', 'log');
    expect(statements.match(/\b(bootstrap|alter \w+)\b/g)).toEqual(['bootstrap', 'bootstrap']);
    if (version !== '0.1.0') await restoreTenant(cli);
    if (IGNORING_VERSIONS.includes(version)) await expectIgnoredEditsReported(cli);
  },
};
