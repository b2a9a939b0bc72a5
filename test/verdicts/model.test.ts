/** Generated plans and histories on a real stack (docs/dev/testing.md#the-model-test-of-dr-plans). */
import { expect, it } from 'vitest';
import { checkCases, checkExamples } from './model/check.js';
import { EXAMPLES } from './model/examples.js';

const [count, first] = [
  Number(process.env.DROVER_MODEL_CASES ?? 20),
  Number(process.env.DROVER_MODEL_SEED ?? 1),
];
const BATCH = 100;
const batches = Array.from({ length: Math.ceil(count / BATCH) }, (_, n) => [
  Math.min(BATCH, count - n * BATCH),
  first + n,
]);

it(
  'in the examples, an undo goes past a missing undo or a silent target only with consent [S16.8] [S16.9] [S14.7]',
  async () => {
    expect(await checkExamples(EXAMPLES)).toEqual([]);
  },
  10 * 60_000,
);

it.each(batches)(
  'every claim in %i cases of seed %i matches what the targets recorded [S5.62] [O2.10] [O4.10] [S12.4] [S12.6]',
  async (size, seed) => {
    expect(await checkCases(seed, size)).toEqual([]);
  },
  30 * 60_000,
);
