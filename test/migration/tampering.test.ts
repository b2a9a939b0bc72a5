/** Tampering on the global hub and in Temporal. Tampering on the managed hubs is tested in test/fuzz/migration. */
import { beforeAll, describe, expect, it } from 'vitest';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { droverIn } from '../support/drover-in.js';
import { reasonsOf, type MigrationHandle, type MigrationTestEnvironment } from './support/environment.js';
import { sharedMigrationEnvironment } from './support/shared-environment.js';

let environment: MigrationTestEnvironment;

const MALFORMED = [null, 7, 'text', [], { batch: 'register/1', done: {}, reason: 7 }];

const eraseConditions = ({ key }: MigrationHandle) =>
  environment.global.patch(key, { status: { conditions: [] } }, { kind: 'merge', subresource: 'status' });

async function registering() {
  const [cluster] = await environment.clusters(1, { reconnect: 'never' });
  const migration = await environment.migrate([cluster]);
  await environment.waitUntilFlipped(cluster);
  await migration.waitForMessage('ClusterRegistered', '0 of 1');
  return { cluster, migration, run: environment.temporal.workflow.getHandle(await migration.workflowId()) };
}

describe('a migration', () => {
  beforeAll(async () => {
    environment = await sharedMigrationEnvironment();
  }, 600_000);

  it('completes even if its conditions are erased [M1.2] [M2.6]', async () => {
    const { cluster, migration } = await registering();
    await eraseConditions(migration);
    await environment.setDelays([cluster], { reconnect: '0s' });
    expect(reasonsOf(await migration.ended())).toMatchObject({
      phase: 'Completed',
      ResourceValidated: 'ResourceValidated',
    });
    expect(await migration.audit()).toEqual([]);
  });

  it('accepts a request even if its conditions are erased [M1.2] [M6.4]', async () => {
    const { migration, run } = await registering();
    await run.terminate();
    await migration.ended();
    await eraseConditions(migration);
    await migration.request('rollback');
    await migration.ended();
    expect(await migration.audit()).toEqual([]);
  });

  it('ends despite malformed signals, and can still be explained [M7.2] [M11.6]', async () => {
    const { cluster, migration, run } = await registering();
    for (const signal of ['batchProgress', 'hubReport', 'cancel'])
      await Promise.all(MALFORMED.map((argument) => run.signal(signal, argument)));
    await migration.ended();
    expect(await migration.audit()).toEqual([]);
    const { out } = await droverIn(environment.dataDir, 'migration', 'explain', migration.name);
    expect(out).toContain(`Safely back on the source: ${cluster}`);
  });

  it('does not adopt a workflow that another client has started under its ID [M6.5] [M11.1]', async () => {
    const { cluster, migration, run } = await registering();
    const queued = await environment.migrate([cluster]);
    await queued.waitForMessage('MigrationStarted', migration.name);
    const idOf = async (one: MigrationHandle) =>
      `${one.name}/${(await one.read()).metadata.uid?.slice(0, 8)}`;
    const foreign = await environment.temporal.workflow.start('foreign', {
      workflowId: run.workflowId.replace(await idOf(migration), await idOf(queued)),
      taskQueue: 'unserved',
    });
    await environment.setDelays([cluster], { reconnect: '0s' });
    await migration.ended();
    const { status } = await queued.ended();
    expect(status?.phase).toBe('Failed');
    expect(JSON.stringify(status?.conditions)).toContain(
      `RunLost: another client has started a workflow with ID ${foreign.workflowId}`,
    );
    expect(await queued.locks()).toEqual([]);
    expect(await migration.audit()).toEqual([]);
    await foreign.terminate();
  });

  it('with a damaged ConfigMap shows an error instead of an empty table [M1.7] [M7.2]', async () => {
    const migration = await environment.migrate(['missing']);
    await migration.ended();
    await environment.global.patch(
      { ...migration.key, ...HUB_KINDS.configMap },
      { data: { clusters: '{' } },
      { kind: 'merge' },
    );
    const { code, err } = await droverIn(environment.dataDir, 'migration', 'clusters', migration.name);
    expect(code).not.toBe(0);
    expect(err).toContain('is damaged');
  });
});
