import { expect, it } from 'vitest';
import { describeLosses, findLostItems, findNamedLists } from './named-lists.js';

const pod = (containers: unknown[]) => ({ spec: { template: { spec: { containers } } } });

it('finds the lists of named items in a patch, but not lists nested in them', () => {
  const patch = {
    ...pod([{ name: 'web', env: [{ name: 'A', value: '1' }] }]),
    metadata: { finalizers: ['a'], ownerReferences: [{ name: 'o' }] },
  };
  expect(findNamedLists(patch)).toEqual([
    { path: 'spec.template.spec.containers', names: ['web'] },
    { path: 'metadata.ownerReferences', names: ['o'] },
  ]);
  expect(findNamedLists({ spec: { list: [{ name: 'a' }, { value: 1 }], empty: [] } })).toEqual([]);
});

it('reports the lost items, and the lost fields of the remaining items', () => {
  const before = pod([
    { name: 'web', image: 'a', ports: [{ name: 'http' }], env: [{ name: 'A' }, { name: 'B' }] },
    { name: 'sidecar', image: 'b' },
    { name: 'kept', image: 'c' },
  ]);
  const after = pod([
    { name: 'kept', image: 'd' },
    { name: 'web', image: 'b', env: [{ name: 'B' }] },
  ]);
  const lost = findLostItems(after, before, after);
  expect(lost).toEqual([
    {
      path: 'spec.template.spec.containers',
      items: ['sidecar'],
      fields: [{ item: 'web', fields: ['ports', 'env[A]'] }],
    },
  ]);
  expect(describeLosses(lost)).toBe(
    'spec.template.spec.containers: item "sidecar"; fields of "web": ports, env[A]',
  );
  expect(findLostItems({ spec: { other: [] } }, before, {})).toEqual([]);
  expect(findLostItems(pod([]), before, pod([]))).toMatchObject([{ items: ['web', 'sidecar', 'kept'] }]);
});
