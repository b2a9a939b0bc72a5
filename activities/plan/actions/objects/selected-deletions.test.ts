import { expect, it } from 'vitest';
import { findDeletedByOthers } from './selected-deletions.js';

const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'shop', name: 'gone' };
const state = {
  documents: [{ key, object: { metadata: { uid: '1' } }, operation: 'Delete', selectedBy: 'a=b' }],
  after: [],
};
const kube = { get: () => Promise.resolve(undefined) };

it.each([
  ['an undo', 1, { direction: 'undo', run: {} }],
  [
    'an undo from a complete journal',
    1,
    { direction: 'undo', run: { target: { origin: 'u', hasAllRecords: true } } },
  ],
  ['an undo from a backup', 0, { direction: 'undo', run: { target: { origin: 'u' } } }],
  ['a continuation', 1, { direction: 'forward', run: {}, resume: {} }],
  ['a continuation from a backup', 0, { direction: 'forward', run: {}, resume: { mayLackRecord: true } }],
])('with no deletion on record, %s attributes %i to others [S8.13]', async (_, count, task) => {
  expect(await findDeletedByOthers(state, { kube, task })).toHaveLength(count);
});
