import { expect, it } from 'vitest';
import { readResults, withResults } from './results.js';

it('a later write never drops a cluster or a result (restart fault 2) [M1.7]', () => {
  const begun = { a: { result: 'Pending' }, b: { result: 'Pending' }, c: { result: 'Pending' } } as const;
  const data = withResults(withResults(undefined, begun), {
    a: { result: 'CleanupPending' },
    b: { result: 'RolledBack' },
  });
  expect(withResults(data, begun)).toMatchObject({
    'all-clusters': '["a","b","c"]',
    success: '["a"]',
    failure: '["b"]',
  });
});

it.each(['', '[]', '{"a":null}', '{"a":{"result":"Gone"}}'])('reads no results from %j', (clusters) => {
  expect(readResults({ clusters })).toEqual({});
});
