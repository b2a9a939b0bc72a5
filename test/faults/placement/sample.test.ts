import { expect, it } from 'vitest';
import { strikePlacement } from './main.js';

it(
  '40 faults break no invariant and lose no synced line [P4.3]',
  { tags: ['faults'], timeout: 900_000 },
  async () => {
    expect(await strikePlacement('--faults 40 --journeys 8 --patience 300 --seconds 480'.split(' '))).toBe(0);
  },
);
