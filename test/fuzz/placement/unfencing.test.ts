/** Generated histories of a Metro failover whose user unfences the old primary as early as Drover allows (P23.5). */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isLeftUnclean, mayBeSecondWriter } from '../../../api/placement/fenced.js';
import { createPlacementDriver } from './driver.js';
import { failoverSpec, runUntilStable, sendRequest } from './scenarios.js';
import { CLUSTERS, createPlacementWorld, type PlacementWorld } from './world.js';

const { DROVER_PLACEMENT_CASES: cases = '100', DROVER_FUZZ_SEED: seed = '1' } = process.env;

const isFenceHeld = ({ plans, decision, works, clusters }: PlacementWorld): boolean =>
  isLeftUnclean(plans.at(-1), 'east') &&
  mayBeSecondWriter({
    isPlaced: decision.current === 'east',
    manifestToken: works.east?.token,
    vrg: clusters.east.view?.vrg,
  });

it(
  'never lets two clusters write one volume, and unfences in the end [P23.5]',
  { timeout: 1_800_000 },
  async () => {
    const events = fc.array(fc.constantFrom('wait', 'wait', 'partition', 'return', 'abandon', 'restart'), {
      minLength: 8,
      maxLength: 20,
    });
    const property = fc.asyncProperty(events, fc.nat(60), async (generated, lingersFor) => {
      const world = { ...createPlacementWorld(), isMetro: true };
      const driver = createPlacementDriver(world);
      await runUntilStable(driver);
      const { east } = world.clusters;
      east.lingersFor = lingersFor;
      world.fenced.east = true;
      driver.setSpec(failoverSpec('west'));
      const { beforeEffect } = driver;
      let mostWriters = 0;
      driver.beforeEffect = (what) => {
        beforeEffect(what);
        if (world.decision.current === 'west' && !isFenceHeld(world)) world.fenced.east = false;
        const writers = CLUSTERS.filter((name) => world.clusters[name].workload && !world.fenced[name]);
        mostWriters = Math.max(mostWriters, writers.length);
      };
      for (const event of generated) {
        if (event === 'partition' || event === 'return') east.alive = event === 'return';
        if (event === 'abandon') sendRequest(driver, { verb: 'abandon', what: 'east' });
        if (event === 'restart') driver.restart();
        for (let n = 0; n < 2; n += 1) await driver.reconcile();
      }
      east.alive = true;
      await driver.until('the fence to be lifted', () => world.fenced.east === false);
      expect(mostWriters).toBeLessThan(2);
    });
    await fc.assert(property, { numRuns: Number(cases), seed: Number(seed) });
  },
);
