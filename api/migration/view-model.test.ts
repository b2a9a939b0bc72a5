import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../core/group.js';
import { at } from '../plan/testing/sample-runs.js';
import { conditionSince, SAMPLE_MIGRATION_RESULTS, sampleMigration } from '../testing/sample-objects.js';
import { cellsOf, operationIds, permissionsOf, phasesOf, writtenBy } from '../testing/view-checks.js';
import { MIGRATION_ANNOTATIONS } from './names.js';
import type { Migration } from './schema.js';
import { buildMigrationView } from './view-model.js';

const annotated = (migration: Migration, annotations: Record<string, string>): Migration => ({
  ...migration,
  metadata: { ...migration.metadata, annotations },
});

describe('the view of a migration', () => {
  const failed = buildMigrationView(sampleMigration(), { results: SAMPLE_MIGRATION_RESULTS });
  const running: Migration = {
    ...sampleMigration(),
    status: {
      phase: 'Initializing',
      conditions: [
        ...(sampleMigration().status?.conditions ?? []).slice(0, 3),
        conditionSince(9, 'ResourceInitialized', 'False', 'Waiting', 'waiting for hub-b'),
      ],
    },
  };

  it('starts each stage when the previous one ends, and explains each failure [O10.7]', () => {
    expect(failed.steps.slice(-3)).toMatchObject([
      { id: 'Registering', tone: 'failure', start: at(41), end: at(161) },
      { id: 'Rollbacking', tone: 'failure', start: at(161), end: at(281) },
      { id: 'Cleaning', tone: 'success', dependsOn: ['Rollbacking'] },
    ]);
    expect(failed.problems.map(({ step }) => step)).toEqual(['Registering', 'Rollbacking']);
    expect(failed.problems[1]?.message).toContain('drover migration rollback retire-hub-a');
  });

  it('can be cancelled once while it runs, and a stage that waits is no problem [O10.7]', () => {
    const view = buildMigrationView(running);
    expect(view).toMatchObject({ tone: 'running', message: 'waiting for hub-b', problems: [], waits: [] });
    expect(phasesOf(view)).toMatchObject({
      Validating: 'Succeeded',
      Initializing: 'Running',
      Cleaning: 'Pending',
    });
    expect(writtenBy(view, 'cancel')).toEqual({ [ANNOTATIONS.cancel]: 'true' });
    expect(operationIds(buildMigrationView(annotated(running, { [ANNOTATIONS.cancel]: 'true' })))).toEqual(
      [],
    );
  });

  it('offers only the requests that the bridge would act on [O10.7] [M6.4]', () => {
    expect(operationIds(failed)).toEqual(['rollback']);
    expect(failed.waits[0]?.message).toContain('store-17');
    expect(writtenBy(failed, 'rollback')).toEqual({ [MIGRATION_ANNOTATIONS.request]: 'rollback' });
    expect(permissionsOf(failed, 'rollback')).toEqual(['patch managedclustermigrations/retire-hub-a']);
    const results = { clusters: '{"store-15":{"result":"CleanupPending"}}' };
    expect(operationIds(buildMigrationView(sampleMigration(), { results }))).toEqual(['rollback', 'clean']);
    const requested = annotated(sampleMigration(), { [MIGRATION_ANNOTATIONS.request]: 'rollback' });
    expect(operationIds(buildMigrationView(requested))).toEqual([]);
  });

  it('lists the clusters that need attention first, and says if results are missing [O10.7]', () => {
    expect(cellsOf(failed, 'clusters')?.map(([name]) => name)).toEqual(['store-17', 'store-15', 'store-16']);
    const noteOf = (results?: Record<string, string>) =>
      buildMigrationView(running, { results }).tables?.[0]?.note;
    expect([noteOf(SAMPLE_MIGRATION_RESULTS), noteOf({ clusters: '{' }), noteOf()]).toEqual([
      undefined,
      expect.stringContaining('damaged'),
      expect.stringContaining('could not be read'),
    ]);
  });
});
