import { expect, it } from 'vitest';
import { parseClusterResults, mergeClusterResults } from './results.js';

it('a later write never drops a cluster or a result (restart fault 2) [M1.7]', () => {
  const initial = { a: { result: 'Pending' }, b: { result: 'Pending' }, c: { result: 'Pending' } } as const;
  const data = mergeClusterResults(mergeClusterResults(undefined, initial), {
    a: { result: 'CleanupPending' },
    b: { result: 'RolledBack' },
  });
  expect(mergeClusterResults(data, initial)).toMatchObject({
    'all-clusters': '["a","b","c"]',
    success: '["a"]',
    failure: '["b"]',
  });
});

it.each(['', '[]', '{"a":null}', '{"a":{"result":"Gone"}}'])('reads no results from %j', (clusters) => {
  expect(parseClusterResults({ clusters })).toEqual({});
});
