/**
 * Objects as ob-operator leaves them when it is restarted in the middle of its work. The test reads only fields that
 * ob-operator's CRDs store, so it also runs against those CRDs: set DROVER_TEST_OCEANBASE_CRDS to a directory that
 * contains them.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import type { Kind } from 'drover/operator';
import { expect, onTestFinished, test } from 'vitest';
import { readObjects } from '../../local/apply.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { OBCluster, OBServer, OBZone } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import {
  createCluster,
  waitForOperation,
  injectDatabaseFault,
  findRepeatedStatements,
  readTenantRoles,
  tenantSpec,
  topologyOf,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { startOperatorTestEnvironment, workflowIdOf } from '../../scripts/task-flow/test-environment.js';
import { LONG_TIMEOUT, SHORT_WAITS } from './support/environment.js';

const waitUntilRunning = (testNamespace: OperatorTestNamespace, kind: Kind, name: string) =>
  testNamespace.until(kind, name, ({ status }) => status?.status === 'running');
const setStatus = (testNamespace: OperatorTestNamespace, kind: Kind, name: string, status: string) =>
  testNamespace.patch(kind, name, { status: { status, operationContext: null } });
const serversIn = async ({ environment, namespace }: OperatorTestNamespace) =>
  Object.values((await environment.simulator.clusters(namespace))[0]?.servers ?? {});

async function resize(testNamespace: OperatorTestNamespace, ...replicas: number[]): Promise<void> {
  await waitUntilRunning(testNamespace, OBCluster, 'db');
  await testNamespace.patch(OBCluster, 'db', { spec: { topology: topologyOf(...replicas) } });
}

interface TakeoverCase {
  replicas?: number[];
  /** The statement at which the operator stops. */
  stop: { mode: 'dead' | 'hold-after'; statement: string };
  begin?: (testNamespace: OperatorTestNamespace) => Promise<void>;
  /** Reproduces what ob-operator does to the objects after its restart. */
  afterRestart?: (testNamespace: OperatorTestNamespace) => Promise<void>;
  check: (testNamespace: OperatorTestNamespace) => Promise<void>;
}

const hasServers = (zones: string[]) => async (testNamespace: OperatorTestNamespace) => {
  await waitUntilRunning(testNamespace, OBCluster, 'db');
  expect(await serversIn(testNamespace)).toEqual(zones);
  expect(await testNamespace.list(OBServer)).toHaveLength(zones.length);
};

const CASES: Record<string, TakeoverCase> = {
  'bootstrap-called-failed': {
    stop: { mode: 'hold-after', statement: 'bootstrap' },
    afterRestart: (testNamespace) => setStatus(testNamespace, OBCluster, 'db', 'failed'),
    async check(testNamespace) {
      await testNamespace.rescue('reset', OBCluster, 'db', { targetStatus: 'new' });
      await hasServers(['zone1'])(testNamespace);
    },
  },
  'zone-called-running': {
    stop: { mode: 'dead', statement: 'add zone' },
    begin: (testNamespace) => resize(testNamespace, 1, 1),
    afterRestart: (testNamespace) => setStatus(testNamespace, OBZone, 'db-1-zone2', 'running'),
    check: hasServers(['zone1', 'zone2']),
  },
  'server-called-failed': {
    stop: { mode: 'dead', statement: 'add server' },
    begin: (testNamespace) => resize(testNamespace, 2),
    async afterRestart(testNamespace) {
      for (const { metadata, status } of await testNamespace.list(OBServer))
        if (status?.status === 'new') await setStatus(testNamespace, OBServer, metadata.name, 'Failed');
    },
    check: hasServers(['zone1', 'zone1']),
  },
  'server-called-running': {
    stop: { mode: 'dead', statement: 'add server' },
    begin: (testNamespace) => resize(testNamespace, 2),
    async afterRestart(testNamespace) {
      for (const { metadata } of await testNamespace.list(OBServer))
        await setStatus(testNamespace, OBServer, metadata.name, 'running');
    },
    async check(testNamespace) {
      await eventually('the second server', async () => (await serversIn(testNamespace)).length === 2);
      await hasServers(['zone1', 'zone1'])(testNamespace);
    },
  },
  'cluster-without-context': {
    stop: { mode: 'dead', statement: 'add zone' },
    begin: (testNamespace) => resize(testNamespace, 1, 1),
    afterRestart: (testNamespace) => setStatus(testNamespace, OBCluster, 'db', 'add obzone'),
    async check(testNamespace) {
      await waitUntilRunning(testNamespace, OBZone, 'db-1-zone2');
      await hasServers(['zone1', 'zone2'])(testNamespace);
    },
  },
  'tenant-called-failed': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (testNamespace) => testNamespace.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    afterRestart: (testNamespace) => setStatus(testNamespace, OBTenant, 'p', 'failed'),
    async check(testNamespace) {
      await testNamespace.rescue('reset', OBTenant, 'p', { targetStatus: 'creating' });
      await waitUntilRunning(testNamespace, OBTenant, 'p');
    },
  },
  'server-being-deleted': {
    replicas: [2],
    stop: { mode: 'dead', statement: 'delete server' },
    begin: (testNamespace) => resize(testNamespace, 1),
    check: hasServers(['zone1']),
  },
  'tenant-being-created': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (testNamespace) => testNamespace.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    check: async (testNamespace) =>
      expect((await waitUntilRunning(testNamespace, OBTenant, 'p')).status).toMatchObject({
        tenantRole: 'PRIMARY',
      }),
  },
  'switchover-called-reverting': {
    stop: { mode: 'dead', statement: 'set log source' },
    async begin(testNamespace) {
      await testNamespace.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') });
      await testNamespace.create(OBTenant, 's', {
        spec: tenantSpec('s', 'db', { tenantRole: 'STANDBY', source: { tenant: 'p' } }),
      });
      await waitUntilRunning(testNamespace, OBTenant, 's');
      await testNamespace.create(OBTenantOperation, 'o', {
        spec: { type: 'SWITCHOVER', switchover: { primaryTenant: 'p', standbyTenant: 's' } },
      });
    },
    afterRestart: (testNamespace) => setStatus(testNamespace, OBTenantOperation, 'o', 'REVERTING'),
    async check(testNamespace) {
      expect((await waitForOperation(testNamespace, 'o')).slice(-3)).toEqual([
        'REVERTING',
        'RUNNING',
        'SUCCESSFUL',
      ]);
      expect(await readTenantRoles(testNamespace, ['p', 's'])).toEqual(['STANDBY', 'PRIMARY']);
    },
  },
  'empty-password-called-running': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (testNamespace) => testNamespace.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    async afterRestart(testNamespace) {
      await testNamespace.create(OBTenantOperation, 'o', {
        spec: { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'p', secretRef: '' } },
      });
      await setStatus(testNamespace, OBTenantOperation, 'o', 'RUNNING');
    },
    check: async (testNamespace) =>
      expect(await testNamespace.waitForReason(OBTenantOperation, 'o', 'SecretNotFound')).toContain(
        'spec.changePwd.secretRef',
      ),
  },
};

test(
  '[F2.6] correctly finishes work that another operator left incomplete or gave the wrong status (ob-operator 155)',
  LONG_TIMEOUT,
  async () => {
    const operator = await oceanbaseOperator(SHORT_WAITS);
    const crdDir = process.env.DROVER_TEST_OCEANBASE_CRDS;
    if (crdDir !== undefined)
      operator.manifests = [
        ...(await readObjects(crdDir)),
        ...operator.manifests.filter(({ kind }) => kind !== 'CustomResourceDefinition'),
      ];
    const environment = await startOperatorTestEnvironment(oceanbase, {
      dataDir: await mkdtemp(join(tmpdir(), 'flow-')),
      operator,
    });
    onTestFinished(() => environment.close());
    const cases = await Promise.all(
      Object.entries(CASES).map(async ([name, testCase]) => {
        const testNamespace = await OperatorTestNamespace.open(environment, { name });
        const stop = await injectDatabaseFault(testNamespace, testCase.stop);
        await createCluster(testNamespace, 'db', testCase);
        await testCase.begin?.(testNamespace);
        await stop.hit();
        return { row: testCase, space: testNamespace };
      }),
    );
    await environment.kill('operatorWorker', 'operatorBridge');
    const temporal = new Client({
      connection: await Connection.connect({ address: environment.endpoints.temporal }),
    });
    for (const id of [...environment.caches.values()]
      .flatMap((cache) => cache.list().map(workflowIdOf))
      .filter(Boolean))
      await temporal.workflow.getHandle(id).terminate();
    await temporal.connection.close();
    for (const { row: testCase, space: testNamespace } of cases) await testCase.afterRestart?.(testNamespace);
    await environment.simulator.clear();
    await environment.restartDead();
    for (const { row: testCase, space: testNamespace } of cases) {
      await testCase.check(testNamespace);
      expect(await findRepeatedStatements(testNamespace)).toEqual([]);
    }
  },
);
