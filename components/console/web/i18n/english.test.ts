import { expect, it } from 'vitest';
import { ENGLISH } from './english.js';

it.each([
  ['FailingOver', 'Failing over'],
  ['saving_state', 'Saving state'],
  ['HTTPStatus', 'HTTP status'],
  ['InvalidURL', 'Invalid URL'],
  ['StorageIDNotFound', 'Storage ID not found'],
  ['protectedPVCs', 'Protected PVCs'],
  ['RTO', 'RTO'],
])('shows %s as "%s"', (name, words) => {
  expect(ENGLISH.phase(name)).toBe(words);
});
