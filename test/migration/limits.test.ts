/**
 * Migrations that reach their time limits, which are shortened here. The bridge and the worker start with only the
 * permissions that an installation grants.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll } from '../support/poll.js';
import { droverIn } from '../support/drover-in.js';
import { startMigrationTestEnvironment, type MigrationTestEnvironment } from './support/environment.js';

const SHORT = { supportedConfigs: { stageTimeout: '8s' } };
let environment: MigrationTestEnvironment;

describe('with short limits', () => {
  beforeAll(async () => {
    environment = await startMigrationTestEnvironment(await mkdtemp(join(tmpdir(), 'limits-')), {
      durable: true,
      bridge: { DROVER_MIGRATION_DELETE_WAIT: '3s', DROVER_MIGRATION_LAST_ATTEMPT: '15s' },
    });
  }, 600_000);
  afterAll(() => environment.close());

  it('a deleted migration is removed in time, whether it is queued or cannot finish its rollback [M6.2]', async () => {
    const [cluster] = await environment.clusters(1, { reconnect: 'never', return: 'never' });
    const migration = await environment.migrate([cluster]);
    await environment.waitUntilFlipped(cluster);
    const waiting = await environment.migrate([cluster]);
    await waiting.waitForMessage('MigrationStarted', migration.name);
    for (const one of [waiting, migration]) {
      await environment.global.delete(one.key);
      await one.gone();
    }
    await migration.event('CompensationIncomplete');
    await environment.setDelays([cluster], { return: '0s' });
    await poll(migration.locks, (locks) => locks.length === 0);
    expect(await migration.audit({ [cluster]: { result: 'RolledBack' } })).toEqual([]);
  });

  it('a cluster that is secured too late is cleaned up on request [M6.4] [M1.8]', async () => {
    const [cluster] = await environment.clusters(1, { secure: 'never' });
    const migration = await environment.migrate([cluster], SHORT);
    await migration.ended();
    expect(await migration.results()).toMatchObject({ [cluster]: { result: 'CleanupPending' } });
    expect(await droverIn(environment.dataDir, 'migration', 'watch', migration.name)).toMatchObject({
      code: 1,
    });
    await environment.setDelays([cluster], { secure: '0s' });
    const { out } = await droverIn(
      environment.dataDir,
      'migration',
      'clean',
      migration.name,
      '--yes',
      '--watch',
    );
    expect(out).toMatch(/Migrated: +c-/);
    await migration.ended();
    expect(await migration.audit()).toEqual([]);
  });

  it('a migration completes after Temporal is unavailable for longer than the stage timeout [M4.6]', async () => {
    const [cluster] = await environment.clusters(1, { reconnect: 'never' });
    const migration = await environment.migrate([cluster], SHORT);
    await environment.waitUntilFlipped(cluster);
    await environment.kill('temporal');
    await environment.setDelays([cluster], { reconnect: '0s' });
    await sleep(25_000);
    await environment.restartDead();
    expect((await migration.ended()).status?.phase).toBe('Completed');
    expect(await migration.audit()).toEqual([]);
  });

  it('leaves an already installed CRD unchanged [M1.1]', async () => {
    const key = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      name: 'managedclustermigrations.global-hub.open-cluster-management.io',
    };
    const theirs = { spec: { names: { shortNames: ['mcm', 'theirs'] } } };
    await environment.global.patch(key, theirs, { kind: 'merge' });
    await environment.restartDead();
    expect(await environment.global.get(key)).toMatchObject(theirs);
  });
});
