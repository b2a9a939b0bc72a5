import { expect, it } from 'vitest';
import { isWorkOfEarlierRelease } from '../contract.js';

it.each([
  ['a new run', { revision: 5 }, false],
  ['an open run of 0.4.0', { revision: 4 }, true],
  ['the revert of a new run', { revision: 5, target: { revision: 5 } }, false],
  ['the revert of a run of 0.4.0', { revision: 5, target: {} }, true],
  ['the continuation of a new run', { revision: 5, chain: { revision: 5 } }, false],
  ['the continuation of a run of 0.4.0', { revision: 5, chain: {} }, true],
  ['the revert of that continuation', { revision: 5, target: { revision: 5, chain: {} } }, true],
])('whether %s keeps the earlier defaults [S3.51]', (_, run, expected) => {
  expect(isWorkOfEarlierRelease(run)).toBe(expected);
});
