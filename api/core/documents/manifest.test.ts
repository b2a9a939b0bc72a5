import { expect, it } from 'vitest';
import { flattenManifests } from './manifest.js';

it('expands a List into its items, including nested lists', () => {
  const one = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } };
  const list = { apiVersion: 'v1', kind: 'List', items: [one, { ...one, kind: 'Secret' }] };
  expect(flattenManifests([one, list])).toEqual([one, one, { ...one, kind: 'Secret' }]);
  expect(flattenManifests([{ ...list, items: [list, one] }])).toHaveLength(3);
});

it("gives the items of a typed list the list's kind by default", () => {
  const items = [{ metadata: { name: 'a' } }, { kind: 'Other', metadata: { name: 'b' } }];
  expect(flattenManifests([{ apiVersion: 'v1', kind: 'ConfigMapList', items }])).toEqual([
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } },
    { apiVersion: 'v1', kind: 'Other', metadata: { name: 'b' } },
  ]);
});

it('leaves documents that are not object lists unchanged', () => {
  const documents = [{ kind: 'AllowList', spec: {} }, null, 'text', { kind: 5, items: [] }];
  expect(flattenManifests(documents)).toEqual(documents);
});
