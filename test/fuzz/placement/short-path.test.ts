import { expect, it } from 'vitest';
import {
  failoverSpec,
  healthyOn,
  interruptAtEachEffect,
  PLACEMENT_SCENARIOS,
  runUntilStable,
  summarizePlacement,
} from './scenarios.js';

const LEASE_HELD = { kind: 'LeaseHeld', message: 'held' } as const;

it.each([
  ['in a crowd', { isCrowded: true }],
  ['whose promotion lost its response', { promotionResponse: { kind: 'Unchanged' } }],
  ['whose retry is refused after the promotion', { promotionResponse: LEASE_HELD }],
])('a failover %s can be repeated or reversed before each effect [P6.2] [P11.6]', async (_, settings) => {
  const open = async () => Object.assign(await PLACEMENT_SCENARIOS.failover.open(), settings);
  for (const to of ['east', 'west'] as const)
    for await (const { driver, at } of interruptAtEachEffect(open, (one) => one.setSpec(failoverSpec(to)))) {
      expect(summarizePlacement(driver.world), at).toEqual(healthyOn(to));
      expect(driver.events.join(), at).not.toContain('DRPCDriftRepaired');
    }
});

it('does not drop a plan whose promotion may have happened [P6.2]', async () => {
  const driver = Object.assign(await PLACEMENT_SCENARIOS.failover.open(), { promotionResponse: LEASE_HELD });
  await driver.until('the promotion', () => driver.world.works.west?.replicationState === 'primary');
  expect(driver.step()).toBe('F4');
  driver.setSpec(failoverSpec('east'));
  await runUntilStable(driver);
  expect(driver.events.join()).toContain('DRPCTurned');
});

it('reports the cleanup with the decision in a crowd, and gives up the fast view of the target [P11.6]', async () => {
  const driver = Object.assign(await PLACEMENT_SCENARIOS.failover.open(), { isCrowded: true });
  const { beforeEffect } = driver;
  const effects: string[] = [];
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    if (driver.step() === 'F8') effects.push(what);
  };
  await driver.until('F8', () => driver.step() === 'F8');
  expect([effects, driver.lastObserved]).toMatchObject([
    ['record', 'write vrg', 'wait'],
    { slowedOnceReady: 'west' },
  ]);
  await driver.reconcile();
  expect(driver.lastObserved).toMatchObject({ pace: 'fast', slowed: ['west'] });
});

it('finds out that a source which it did not ask is silent [P11.6]', async () => {
  const driver = Object.assign(await PLACEMENT_SCENARIOS.failover.open(), { isCrowded: true });
  const { beforeEffect, world } = driver;
  world.clusters.east.alive = false;
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    world.clusters.east.available = true;
  };
  await driver.until('F8', () => driver.step() === 'F8');
  expect(driver.placement.state.sourceQuery).toBe('skipped');
  await driver.until('its wait', () => driver.placement.waiting?.reason === 'WaitingForOldHome', 5);
});
