import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import { HUB_ANNOTATIONS, MIGRATION } from '../../api/migration/names.js';
import { buildRunRecordCondition } from '../../api/migration/run-record.js';
import { mergeClusterResults } from '../../api/migration/results.js';
import type { MigrationControllerDeps } from './deps.js';
import { createMigrationReview } from './review.js';

const results = {
  metadata: { ownerReferences: [{ ...MIGRATION, uid: 'u' }] },
  data: mergeClusterResults(undefined, { a: { result: 'RollbackPending' } }),
};
const review = createMigrationReview({
  config: { 'migration-namespaces': ['global'] },
  kube: { get: () => Promise.resolve(results) },
} as unknown as MigrationControllerDeps);
const request = { uid: '', kind: MIGRATION.kind, operation: '', user: 'ada', namespace: 'global' };
const migration = (phase: string, to = 'b', annotations = {}) => ({
  metadata: { name: 'm', uid: 'u', annotations },
  spec: { from: 'a', to, includedManagedClusters: ['a'] },
  status: { phase },
});

it.each([
  ['Pending', true],
  ['Validating', false],
])('in phase %s, allows a spec change: %s [M1.3]', async (phase, allowed) => {
  expect(
    await review.validate({ ...request, oldObject: migration(phase), object: migration(phase, 'c') }),
  ).toMatchObject({ allowed });
});

it('records the creator and rejects changes to that annotation [M1.2] [M1.8]', () => {
  const object = migration('Pending', 'b', { [ANNOTATIONS.requestedBy]: 'another user' });
  expect(review.stamp?.({ ...request, object })).toMatchObject({ patch: [{ value: 'ada' }] });
  expect(review.stamp?.({ ...request, object, oldObject: migration('Pending') })).toMatchObject({
    allowed: false,
  });
});

it.each([
  { transport: 'kafka', users: ['a-kafka-user'], annotations: {}, allowed: false },
  {
    transport: 'kafka',
    users: ['a-kafka-user'],
    annotations: { [ANNOTATIONS.forceDelete]: 'true' },
    allowed: true,
  },
  { transport: 'kafka', users: [], annotations: {}, allowed: true },
  { transport: 'native', users: ['a-kafka-user'], annotations: {}, allowed: true },
])(
  'reviews the deletion of a live migration: %j [M9.12]',
  async ({ transport, users, annotations, allowed }) => {
    const kube = {
      get: () => Promise.resolve({ metadata: { annotations: { [HUB_ANNOTATIONS.transport]: transport } } }),
      list: () => Promise.resolve({ items: users.map((name) => ({ metadata: { name } })) }),
    };
    const deps = {
      config: { 'migration-namespaces': ['global'] },
      kube,
    } as unknown as MigrationControllerDeps;
    const record = buildRunRecordCondition({ uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' });
    const oldObject = {
      ...migration('', 'b', annotations),
      status: { phase: 'Registering', conditions: [record] },
    };
    expect(await createMigrationReview(deps).validate({ ...request, oldObject })).toMatchObject({ allowed });
  },
);

const ended = (rolledBack: string, annotations = {}) => ({
  ...migration('', 'b', annotations),
  status: {
    phase: 'Failed',
    conditions: [
      buildRunRecordCondition({ uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' }),
      { type: 'ResourceRolledBack', status: rolledBack },
    ],
  },
});

it('rejects the deletion of a migration with pending clusters, unless it is forced [M6.3]', async () => {
  const refused = await review.validate({ ...request, oldObject: ended('False') });
  expect(refused.allowed).toBe(false);
  expect(JSON.stringify(refused)).toMatch(/unfinished work for a,.*migration rollback m.*force-delete=true/);
  expect(
    await review.validate({ ...request, oldObject: ended('False', { [ANNOTATIONS.forceDelete]: 'true' }) }),
  ).toEqual({
    allowed: true,
    warnings: [expect.stringContaining('unfinished work for a')],
  });
  expect(await review.validate({ ...request, oldObject: ended('True') })).toEqual({
    allowed: true,
    warnings: [],
  });
});

it('lets a terminating namespace delete a migration with pending clusters [M6.3]', async () => {
  const kube = { get: () => Promise.resolve({ metadata: { deletionTimestamp: 'now' } }) };
  const deps = { config: { 'migration-namespaces': ['global'] }, kube } as unknown as MigrationControllerDeps;
  expect(await createMigrationReview(deps).validate({ ...request, oldObject: ended('False') })).toMatchObject(
    {
      allowed: true,
    },
  );
});
