/** Tampering on the global hub and in Temporal. Tampering on the managed hubs is tested in test/fuzz/migration. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { droverIn } from '../support/drover.js';
import { openStand, reasonsOf, type Handle, type Stand } from './support/stand.js';

let stand: Stand;

const MALFORMED = [null, 7, 'text', [], { batch: 'register/1', done: {}, reason: 7 }];

const eraseConditions = ({ key }: Handle) =>
  stand.global.patch(key, { status: { conditions: [] } }, { kind: 'merge', subresource: 'status' });

async function registering() {
  const [cluster] = await stand.clusters(1, { reconnect: 'never' });
  const migration = await stand.migrate([cluster]);
  await stand.flipped(cluster);
  await migration.says('ClusterRegistered', '0 of 1');
  return { cluster, migration, run: stand.temporal.workflow.getHandle(await migration.workflowId()) };
}

describe('a migration', { tags: ['nightly'] }, () => {
  beforeAll(async () => {
    stand = await openStand(await mkdtemp(join(tmpdir(), 'tampering-')));
  }, 600_000);
  afterAll(() => stand.close());

  it('completes even if its conditions are erased [M1.2] [M2.6]', async () => {
    const { cluster, migration } = await registering();
    await eraseConditions(migration);
    await stand.setKnobs([cluster], { reconnect: '0s' });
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
    const { out } = await droverIn(stand.dataDir, 'migration', 'explain', migration.name);
    expect(out).toContain(`Safely back on the source: ${cluster}`);
  });

  it('with a damaged ConfigMap shows an error instead of an empty table [M1.7] [M7.2]', async () => {
    const migration = await stand.migrate(['missing']);
    await migration.ended();
    await stand.global.patch(
      { ...migration.key, ...HUB_KINDS.configMap },
      { data: { clusters: '{' } },
      { kind: 'merge' },
    );
    const { code, err } = await droverIn(stand.dataDir, 'migration', 'clusters', migration.name);
    expect(code).not.toBe(0);
    expect(err).toContain('is damaged');
  });
});
