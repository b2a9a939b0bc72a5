import { expect, it } from 'vitest';
import { runPlacementFaults } from './main.js';

it(
  'violates no invariant and loses no synced data under 40 faults [P4.3]',
  { timeout: 900_000 },
  async () => {
    expect(await runPlacementFaults('--faults 40 --journeys 8 --patience 300 --seconds 480'.split(' '))).toBe(
      0,
    );
  },
);
