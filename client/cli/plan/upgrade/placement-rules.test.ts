import { expect, it } from 'vitest';
import { matchPlacementRules } from './placement-rules.js';

const risk = (reason: string) => ({ status: { conditions: [{ type: 'CopyAtRisk', reason }] } });
const protecting = (...protectedpvcs: string[]) => ({
  status: { resourceConditions: { resourceMeta: { protectedpvcs } } },
});
const failedOverBy = (operation: string) => ({
  metadata: {
    namespace: 'shop',
    name: 'app',
    managedFields: [{ operation, fieldsV1: { 'f:spec': { 'f:action': {} } } }],
  },
  spec: { action: 'Failover', failoverCluster: 'west' },
});

it.each([
  ['protects its claims', protecting('data', 'uploads'), []],
  ['misses a claim', protecting('data'), ['unprotected-claims']],
  ['protects none', risk('NoClaims'), ['unprotected-claims']],
  ['has an old copy', risk('Old'), ['old-copies']],
  ['has its action in Git', failedOverBy('Apply'), ['repeated-moves']],
  ['was moved by a patch', failedOverBy('Update'), []],
])('names a placement that %s', (_, fields, ids) => {
  const control = { metadata: { namespace: 'shop', name: 'app' }, spec: {}, ...fields } as never;
  expect(
    matchPlacementRules([{ control, deployed: ['shop/data', 'shop/uploads'] }]).map(({ id }) => id),
  ).toEqual(ids);
});
