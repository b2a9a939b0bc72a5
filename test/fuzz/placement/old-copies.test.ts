/** Generated histories in which the storage link is down for so long that the peer's copy is old (P29). */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { driverAfter, failoverSpec, relocateSpec, renewRequest, sendRequest } from './scenarios.js';
import { CLUSTERS } from './world.js';

const { DROVER_PLACEMENT_CASES: cases = '100', DROVER_FUZZ_SEED: seed = '1' } = process.env;

const EVENTS = [
  'fail over',
  'fail over',
  'emergency',
  'relocate',
  'renew',
  'stop',
  'start',
  'link',
  'abandon',
  'restart',
] as const;

it(
  'loses none of the writes that an old copy lacks, because no user accepts that [P29.2] [P29.3]',
  { timeout: 1_800_000 },
  async () => {
    const event = fc.tuple(
      fc.constantFrom(...EVENTS),
      fc.constantFrom(...CLUSTERS),
      fc.constantFrom(1, 3, 8, 20),
    );
    let kept = 0;
    const property = fc.asyncProperty(fc.array(event, { minLength: 5, maxLength: 12 }), async (events) => {
      const driver = await driverAfter();
      const { world } = driver;
      const { east, west } = world.clusters;
      Object.assign(world, { isLinkDown: true, intervalMs: 60_000, now: world.now + 240_000 });
      for (let n = 0; n < 3; n += 1) await driver.reconcile();
      const unsynced = east.lines.filter((line) => !west.lines.includes(line));
      expect(unsynced).not.toEqual([]);
      for (const [what, name, reconciles] of events) {
        if (what === 'fail over' || what === 'emergency') driver.setSpec(failoverSpec(name));
        if (what === 'emergency') world.emergency = world.generation;
        if (what === 'relocate') driver.setSpec(relocateSpec(name));
        if (what === 'renew') renewRequest(driver);
        if (what === 'stop' || what === 'start') world.clusters[name].alive = what === 'start';
        if (what === 'link') world.isLinkDown = !world.isLinkDown;
        if (what === 'abandon') sendRequest(driver, { verb: 'abandon', what: name });
        if (what === 'restart') driver.restart();
        for (let n = 0; n < reconciles; n += 1) await driver.reconcile();
        const whole = [east, west].filter(
          ({ lines, resyncing }) => !resyncing && unsynced.every((line) => lines.includes(line)),
        );
        expect(whole).not.toEqual([]);
        if (driver.placement.state.stuck?.reason === 'SourceStillPrimary') kept += 1;
      }
    });
    await fc.assert(property, { numRuns: Number(cases), seed: Number(seed), unbiased: true });
    expect(kept).toBeGreaterThan(0);
  },
);
