import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import { MIGRATION } from '../../api/migration/names.js';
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

it('warns about pending clusters when an ended migration is deleted [M6.3]', async () => {
  expect(await review.validate({ ...request, oldObject: migration('Failed') })).toEqual({
    allowed: true,
    warnings: [expect.stringContaining('work is still pending for a')],
  });
});
