import { expect, it } from 'vitest';
import { injectTerraformFaults } from './main.js';

it(
  '30 seconds of kills lose no state and create no resource twice [T18.2]',
  { timeout: 600_000 },
  async () => {
    expect(await injectTerraformFaults('--seconds 30 --journeys 2 --store files'.split(' '))).toBe(0);
  },
);
