/** Generated histories of one application, with the product's rules and its Workloads action, in memory and in virtual time. */
import fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { generateHistory, type History } from './events.js';
import { EXAMPLES } from './examples.js';
import { MemoryInstallation } from './memory-installation.js';
import { RULES, type Rule } from './oracle.js';
import { describeHistory, playHistory } from './play.js';

const {
  DROVER_FUZZ_CASES: cases = '200',
  DROVER_FUZZ_SEED: seed = '1',
  DROVER_MODEL_HISTORY: given,
} = process.env;

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }));
afterEach(() => void vi.useRealTimers());

async function expectCorrectHistory(history: History): Promise<Rule[]> {
  vi.setSystemTime('2030-01-01T00:00:00.500Z');
  const result = await playHistory(history, new MemoryInstallation());
  if (process.env.DROVER_MODEL_TRACE) process.stderr.write(describeHistory(history, result));
  expect(result.violations, describeHistory(history, result)).toEqual([]);
  return result.applied;
}

it.each(Object.entries(EXAMPLES))('%s [O13.5] [O13.6] [O13.7] [S18.5]', async (_, history) => {
  await expectCorrectHistory(history);
});

it(
  'generated histories leave exactly the current workloads at one site, and always a way out [O13.5] [O13.6] [O13.7] [O13.8]',
  { timeout: 1_800_000 },
  async () => {
    if (given !== undefined) return void (await expectCorrectHistory(JSON.parse(given) as History));
    const applied = new Set<Rule>();
    const property = fc.asyncProperty(generateHistory(12), async (history) => {
      for (const rule of await expectCorrectHistory(history)) applied.add(rule);
    });
    if (seed !== '1') process.stderr.write(`DROVER_FUZZ_SEED=${seed}\n`);
    await fc.assert(property, {
      numRuns: Number(cases),
      seed: Number(seed),
      // A bias toward small numbers would distort the weights.
      unbiased: true,
      endOnFailure: process.env.DROVER_MODEL_SHRINK_SECONDS === '0',
    });
    expect([...applied].sort()).toEqual(RULES.toSorted());
  },
);
