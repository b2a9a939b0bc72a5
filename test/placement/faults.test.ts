/** A sample of `npm run faults -- --kind placement`. */
import { expect, it, onTestFinished } from 'vitest';
import { runPlacementSession } from '../faults/placement/session.js';
import { startStand } from './support/stand.js';

it(
  '40 faults under eight applications break no invariant and lose no synced line [P4.3] [P13.1]',
  { timeout: 900_000 },
  async ({ signal }) => {
    const stand = await startStand({ isDurable: true, patienceMs: 400_000 });
    onTestFinished(() => stand.close());
    const { struck, violations } = await runPlacementSession(stand, {
      seed: 1,
      faults: 40,
      journeys: 8,
      seconds: 600,
      log: () => undefined,
      signal,
    });
    expect(violations).toEqual([]);
    expect(struck.length).toBeGreaterThanOrEqual(40);
  },
);
