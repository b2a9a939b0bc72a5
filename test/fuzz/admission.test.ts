/**
 * A sample of the cases of `npm run fuzz`, in memory. test/admission/fuzz.test.ts runs a sample against a real API
 * server.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { emptyFuzzCounts, admissionProperty } from './properties.js';

const CASES = 2000;

it(
  `for ${CASES} objects, admission never crashes, admits nothing that is invalid at start, and rejects nothing that is allowed`,
  {
    timeout: 600_000,
  },
  async () => {
    const counts = emptyFuzzCounts();
    for (let seed = 20; counts.objects < CASES; seed += 1) {
      await fc.assert(admissionProperty(counts), { seed, numRuns: 50 });
    }
    // Every outcome must occur often enough for the test to be meaningful.
    expect(counts.accepted).toBeGreaterThan(CASES / 3);
    expect(counts.refused).toBeGreaterThan(CASES / 10);
    expect(counts.runs).toBeGreaterThan(CASES / 10);
    expect(counts.reverts).toBeGreaterThan(CASES / 40);
  },
);
