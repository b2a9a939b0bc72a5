import { expect, it } from 'vitest';
import { matchFlowRules } from './task-flow-rules.js';

const primary = { tenantRole: 'PRIMARY', credentials: { root: 'root' } };

it.each([
  ['OBTenant', {}, primary, ['protected-primaries']],
  ['OBTenant', { 'ignore-deletion': 'false' }, primary, []],
  ['OBTenant', {}, { tenantRole: 'STANDBY' }, []],
  [
    'OBTenant',
    {},
    { edits: { ignored: ['spec.credentials.root is not in effect'] } },
    ['ignored-credentials'],
  ],
  ['OBTenant', {}, { edits: { ignored: ['spec.collate is not in effect'] } }, []],
  ['OBCluster', {}, {}, ['cluster-defaults']],
  ['OBTenant', {}, { tenantRole: 'PRIMARY' }, ['protected-primaries', 'empty-root-password']],
  ['OBTenant', {}, { ...primary, supersededBy: 'copy' }, ['protected-primaries', 'fenced-primaries']],
])('%s with %j and the status %j is affected by %j', (kind, given, status, ids) => {
  const annotations = Object.fromEntries(
    Object.entries(given).map(([name, value]) => [`oceanbase.oceanbase.com/${name}`, value]),
  );
  expect(
    matchFlowRules([
      { kind, metadata: { name: 'it', annotations }, spec: { forceDelete: true }, status },
    ]).map(({ id }) => id),
  ).toEqual(ids);
});

it('names the tenants that go to the recycle bin', () => {
  const metadata = { name: 'shop', namespace: 'db' };
  expect(matchFlowRules([{ kind: 'OBTenant', metadata }])).toMatchObject([
    { id: 'recycle-bin', objects: [{ kind: 'OBTenant', ...metadata }] },
  ]);
});

it('names a restored standby only if it omits replayEnabled', () => {
  const counts = [undefined, true, false].map((replayEnabled) => {
    const spec = { forceDelete: true, source: { restore: { replayEnabled, until: { unlimited: true } } } };
    const status = { tenantRole: 'STANDBY' };
    return matchFlowRules([{ kind: 'OBTenant', metadata: { name: 'copy' }, spec, status }]).length;
  });
  expect(counts).toEqual([1, 0, 0]);
});
