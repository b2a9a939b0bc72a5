import { expect, it } from 'vitest';
import { defaultMaxOperations } from './engine-capacity.js';

it.each([
  [1, 16, 4],
  [8, 64, 16],
  [64, 2, 3],
  [64, 1, 1],
  [4, 0.25, 1],
])('a host with %i CPUs and %d GiB runs %i engines by default [T2.5]', (cpus, gib, engines) => {
  expect(defaultMaxOperations(cpus, gib * 2 ** 30)).toBe(engines);
});
