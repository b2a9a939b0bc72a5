import { expect, it } from 'vitest';
import { buildRunRecordCondition } from '../../../../api/migration/run-record.js';
import { matchMigrationRules } from './migration-rules.js';

const record = buildRunRecordCondition({ uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' });
const completed = (status: string) => ({
  phase: 'Completed',
  conditions: [record, { type: 'ResourceCleaned', status }],
});

it.each([
  [undefined, {}, ['migration-losses']],
  [{ phase: 'Registering', conditions: [record] }, {}, []],
  [completed('False'), {}, ['unfinished-migrations']],
  [completed('True'), { 'argocd.argoproj.io/instance': 'fleet' }, ['repeated-migrations']],
  [completed('True'), {}, []],
])('migration %# is affected by the expected rules', (status, labels, ids) => {
  const migration = { metadata: { namespace: 'global', name: 'move', uid: 'u', labels }, status };
  expect(matchMigrationRules([migration as never]).map(({ id }) => id)).toEqual(ids);
});
