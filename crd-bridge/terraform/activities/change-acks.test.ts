import { expect, it } from 'vitest';
import { listChangeAcks } from './change-acks.js';

it.each([
  [0, 0, { omitted: 'a' }, []],
  [1, 0, { omitted: 'a' }, ['FilesOmitted']],
  [1, 0, { unreadable: 'a' }, []],
  [0, 1, { unreadable: 'a' }, ['FilesOmitted']],
  [0, 2, {}, ['DestroyLimit']],
])('a plan that changes %i and destroys %i, with %j, needs %j [T6.7]', (change, destroy, notes, words) => {
  const specs = [{ maxAutoDestroy: 9 }, { maxAutoDestroy: 1 }];
  expect(listChangeAcks({ change, destroy }, specs, notes).map(({ word }) => word)).toEqual(words);
});
