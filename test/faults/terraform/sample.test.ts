import { expect, it } from 'vitest';
import { strikeTerraform } from './main.js';

it(
  'half a minute of kills loses no state and creates nothing twice [T18.2]',
  { tags: ['faults'], timeout: 600_000 },
  async () => {
    expect(await strikeTerraform('--seconds 30 --journeys 2 --store files'.split(' '))).toBe(0);
  },
);
