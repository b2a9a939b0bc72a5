import { expect, it } from 'vitest';
import { groupDeadlineSeconds } from './start-deadline.js';

it('gives a large group time for its own queue [S5.16]', () => {
  expect([1, 100, 101, 500].map(groupDeadlineSeconds)).toEqual([undefined, undefined, 909, 4500]);
});
