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
  ended,
  inject,
  repeatsIn,
  rolesOf,
  tenantSpec,
  topologyOf,
} from '../../scripts/task-flow/oceanbase.js';
import { Space } from '../../scripts/task-flow/space.js';
import { openStand, workflowIdOf } from '../../scripts/task-flow/stand.js';
import { PATIENT, SHORT_WAITS } from './support/stand.js';

const runs = (space: Space, kind: Kind, name: string) =>
  space.until(kind, name, ({ status }) => status?.status === 'running');
const leave = (space: Space, kind: Kind, name: string, status: string) =>
  space.patch(kind, name, { status: { status, operationContext: null } });
const serversIn = async ({ stand, namespace }: Space) =>
  Object.values((await stand.simulator.clusters(namespace))[0]?.servers ?? {});

async function resize(space: Space, ...replicas: number[]): Promise<void> {
  await runs(space, OBCluster, 'db');
  await space.patch(OBCluster, 'db', { spec: { topology: topologyOf(...replicas) } });
}

interface Row {
  replicas?: number[];
  /** The statement at which the operator stops. */
  stop: { mode: 'dead' | 'hold-after'; statement: string };
  begin?: (space: Space) => Promise<void>;
  /** Reproduces what ob-operator does to the objects after its restart. */
  spoil?: (space: Space) => Promise<void>;
  check: (space: Space) => Promise<void>;
}

const hasServers = (zones: string[]) => async (space: Space) => {
  await runs(space, OBCluster, 'db');
  expect(await serversIn(space)).toEqual(zones);
  expect(await space.list(OBServer)).toHaveLength(zones.length);
};

const ROWS: Record<string, Row> = {
  'bootstrap-called-failed': {
    stop: { mode: 'hold-after', statement: 'bootstrap' },
    spoil: (space) => leave(space, OBCluster, 'db', 'failed'),
    async check(space) {
      await space.rescue('reset', OBCluster, 'db', { targetStatus: 'new' });
      await hasServers(['zone1'])(space);
    },
  },
  'zone-called-running': {
    stop: { mode: 'dead', statement: 'add zone' },
    begin: (space) => resize(space, 1, 1),
    spoil: (space) => leave(space, OBZone, 'db-1-zone2', 'running'),
    check: hasServers(['zone1', 'zone2']),
  },
  'server-called-failed': {
    stop: { mode: 'dead', statement: 'add server' },
    begin: (space) => resize(space, 2),
    async spoil(space) {
      for (const { metadata, status } of await space.list(OBServer))
        if (status?.status === 'new') await leave(space, OBServer, metadata.name, 'Failed');
    },
    check: hasServers(['zone1', 'zone1']),
  },
  'server-called-running': {
    stop: { mode: 'dead', statement: 'add server' },
    begin: (space) => resize(space, 2),
    async spoil(space) {
      for (const { metadata } of await space.list(OBServer))
        await leave(space, OBServer, metadata.name, 'running');
    },
    async check(space) {
      await eventually('the second server', async () => (await serversIn(space)).length === 2);
      await hasServers(['zone1', 'zone1'])(space);
    },
  },
  'cluster-without-context': {
    stop: { mode: 'dead', statement: 'add zone' },
    begin: (space) => resize(space, 1, 1),
    spoil: (space) => leave(space, OBCluster, 'db', 'add obzone'),
    async check(space) {
      await runs(space, OBZone, 'db-1-zone2');
      await hasServers(['zone1', 'zone2'])(space);
    },
  },
  'tenant-called-failed': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (space) => space.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    spoil: (space) => leave(space, OBTenant, 'p', 'failed'),
    async check(space) {
      await space.rescue('reset', OBTenant, 'p', { targetStatus: 'creating' });
      await runs(space, OBTenant, 'p');
    },
  },
  'server-being-deleted': {
    replicas: [2],
    stop: { mode: 'dead', statement: 'delete server' },
    begin: (space) => resize(space, 1),
    check: hasServers(['zone1']),
  },
  'tenant-being-created': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (space) => space.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    check: async (space) =>
      expect((await runs(space, OBTenant, 'p')).status).toMatchObject({ tenantRole: 'PRIMARY' }),
  },
  'switchover-called-reverting': {
    stop: { mode: 'dead', statement: 'set log source' },
    async begin(space) {
      await space.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') });
      await space.create(OBTenant, 's', {
        spec: tenantSpec('s', 'db', { tenantRole: 'STANDBY', source: { tenant: 'p' } }),
      });
      await runs(space, OBTenant, 's');
      await space.create(OBTenantOperation, 'o', {
        spec: { type: 'SWITCHOVER', switchover: { primaryTenant: 'p', standbyTenant: 's' } },
      });
    },
    spoil: (space) => leave(space, OBTenantOperation, 'o', 'REVERTING'),
    async check(space) {
      expect((await ended(space, 'o')).slice(-3)).toEqual(['REVERTING', 'RUNNING', 'SUCCESSFUL']);
      expect(await rolesOf(space, ['p', 's'])).toEqual(['STANDBY', 'PRIMARY']);
    },
  },
  'empty-password-called-running': {
    stop: { mode: 'hold-after', statement: 'create tenant' },
    begin: (space) => space.create(OBTenant, 'p', { spec: tenantSpec('p', 'db') }),
    async spoil(space) {
      await space.create(OBTenantOperation, 'o', {
        spec: { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'p', secretRef: '' } },
      });
      await leave(space, OBTenantOperation, 'o', 'RUNNING');
    },
    check: async (space) =>
      expect(await space.says(OBTenantOperation, 'o', 'SecretNotFound')).toContain(
        'spec.changePwd.secretRef',
      ),
  },
};

test(
  '[F2.6] correctly finishes work that another operator left incomplete or gave the wrong status (ob-operator 155)',
  { ...PATIENT, tags: ['nightly'] },
  async () => {
    const operator = await oceanbaseOperator(SHORT_WAITS);
    const theirs = process.env.DROVER_TEST_OCEANBASE_CRDS;
    if (theirs !== undefined)
      operator.manifests = [
        ...(await readObjects(theirs)),
        ...operator.manifests.filter(({ kind }) => kind !== 'CustomResourceDefinition'),
      ];
    const stand = await openStand(oceanbase, { dataDir: await mkdtemp(join(tmpdir(), 'flow-')), operator });
    onTestFinished(() => stand.close());
    const rows = await Promise.all(
      Object.entries(ROWS).map(async ([name, row]) => {
        const space = await Space.open(stand, { name });
        const stop = await inject(space, row.stop);
        await createCluster(space, 'db', row);
        await row.begin?.(space);
        await stop.hit();
        return { row, space };
      }),
    );
    await stand.kill('operatorWorker', 'operatorBridge');
    const temporal = new Client({
      connection: await Connection.connect({ address: stand.endpoints.temporal }),
    });
    for (const id of [...stand.caches.values()]
      .flatMap((cache) => cache.list().map(workflowIdOf))
      .filter(Boolean))
      await temporal.workflow.getHandle(id).terminate();
    await temporal.connection.close();
    for (const { row, space } of rows) await row.spoil?.(space);
    await stand.simulator.clear();
    await stand.revive();
    for (const { row, space } of rows) {
      await row.check(space);
      expect(await repeatsIn(space)).toEqual([]);
    }
  },
);
