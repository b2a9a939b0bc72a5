/** Failovers of an application with claims that the selector misses (P18.2, P18.11). */
import { describe, expect, it } from 'vitest';
import type { PlacementDriver } from './driver.js';
import {
  driverAfter,
  failoverSpec,
  healthyOn,
  runUntilStable,
  sendRequest,
  summarizePlacement,
  testFailoverSpec,
} from './scenarios.js';
import type { PlacementWorld } from './world.js';

const UPLOADS = ['app/uploads'];

async function reconcileFor(driver: PlacementDriver, times = 30): Promise<void> {
  for (let n = 0; n < times; n += 1) await driver.reconcile();
}

const stuckOf = ({ placement: { state } }: PlacementDriver): string =>
  `${state.stuck?.step} ${state.stuck?.reason}`;

async function failOver(change: Partial<PlacementWorld>, isSourceDead = false): Promise<PlacementDriver> {
  const driver = await driverAfter();
  Object.assign(driver.world, change);
  await runUntilStable(driver);
  driver.world.clusters.east.alive = !isSourceDead;
  driver.setSpec(failoverSpec('west'));
  await reconcileFor(driver);
  return driver;
}

async function expectEndOn(driver: PlacementDriver, cluster: 'east' | 'west'): Promise<void> {
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toEqual(healthyOn(cluster));
}

/** Labels the claims on both clusters, and expects that east keeps its volumes. */
async function expectHeldAfterLabelling(driver: PlacementDriver): Promise<void> {
  const { world } = driver;
  Object.assign(world, { hasNoClaims: undefined, unprotected: undefined });
  world.clusters.east.alive = true;
  await reconcileFor(driver);
  driver.restart();
  await reconcileFor(driver);
  expect([stuckOf(driver), world.decision.retained]).toEqual(['F9 NoClaimsProtected', ['east']]);
  expect(driver.placement.state.stuck?.explanation).toContain('a label no longer brings it to west');
}

describe('a failover with a claim that the selector misses [P18.11]', () => {
  it.each<[string, Partial<PlacementWorld>]>([
    ['labelled', { unprotected: undefined }],
    ['given up', { facts: { expendableClaims: UPLOADS } }],
  ])('stays on a healthy primary until the claim is %s', async (_, repair) => {
    const driver = await failOver({ unprotected: UPLOADS });
    expect([stuckOf(driver), summarizePlacement(driver.world)]).toEqual([
      'F1 NoClaimsProtected',
      healthyOn('east'),
    ]);
    expect(driver.placement.state.stuck?.explanation).toContain('app/uploads');
    Object.assign(driver.world, repair);
    await expectEndOn(driver, 'west');
  });

  it.each<[string, Partial<PlacementWorld>, boolean]>([
    ['a dead source', {}, true],
    ['a fenced source', { isMetro: true, fenced: { east: true } }, false],
    ['any source in an Emergency', { emergency: 2 }, false],
  ])('leaves %s at once, and records the claim', async (_, change, isSourceDead) => {
    const driver = await failOver({ unprotected: UPLOADS, ...change }, isSourceDead);
    sendRequest(driver, { verb: 'abandon', what: 'east' });
    await reconcileFor(driver, 3);
    expect(driver.world.decision).toMatchObject({ current: 'west', retained: ['east'] });
    expect(driver.world.plans.at(-1)).toMatchObject({ loss: 'Pending', copy: { unprotected: UPLOADS } });
    expect(driver.events.join()).toMatch(/WithoutData: .*app\/uploads.*east has data that west lacks/);
  });

  it('keeps its record readable with many such claims', async () => {
    const unprotected = Array.from({ length: 200 }, (_, n) => `app/uploads-${n}`);
    const { world } = await failOver({ unprotected }, true);
    expect(world.plans.at(-1)?.copy?.unprotected?.at(-1)).toMatch(/^\d+ more$/);
  });

  it('lets a dead source be abandoned once the claim is given up', async () => {
    const driver = await failOver({ unprotected: UPLOADS }, true);
    driver.world.facts = { expendableClaims: UPLOADS };
    await reconcileFor(driver, 3);
    sendRequest(driver, { verb: 'abandon', what: 'east' });
    await reconcileFor(driver, 3);
    expect(driver.world.plans.at(-1)?.done).toBe('Abandoned');
  });
});

describe.each<[string, Partial<PlacementWorld>]>([
  ['one claim', { unprotected: UPLOADS }],
  ['any claim', { hasNoClaims: true }],
])('a failover that went on without %s [P18.2]', (_, change) => {
  it.each(['skip', 'acceptLoss', 'no-data'])('keeps the only copy after labelling, until %s', async (how) => {
    const driver = await failOver(change, true);
    await expectHeldAfterLabelling(driver);
    if (how === 'skip') sendRequest(driver, { verb: 'skip', plan: driver.placement.state.plan, step: 'F9' });
    else if (how === 'acceptLoss') sendRequest(driver, { verb: 'acceptLoss', generation: 2 });
    else driver.world.facts = { hasNoData: true };
    await expectEndOn(driver, 'west');
  });

  it('keeps the only copy after a skip of F1, until F9 is skipped too', async () => {
    const driver = await failOver(change);
    sendRequest(driver, { verb: 'skip', plan: driver.placement.state.plan, step: 'F1' });
    await reconcileFor(driver);
    expect([stuckOf(driver), driver.world.decision.retained]).toEqual(['F9 NoClaimsProtected', ['east']]);
    sendRequest(driver, { verb: 'skip', plan: driver.placement.state.plan, step: 'F9' });
    await expectEndOn(driver, 'west');
  });

  it('ends on the target once the loss is accepted, without a label', async () => {
    const driver = await failOver(change, true);
    driver.world.clusters.east.alive = true;
    await reconcileFor(driver);
    sendRequest(driver, { verb: 'acceptLoss', generation: 2 });
    await expectEndOn(driver, 'west');
  });

  it('returns to that copy with an accepted loss, without a label', async () => {
    const driver = await failOver({ ...change, emergency: 2 });
    driver.setSpec(failoverSpec('east'));
    sendRequest(driver, { verb: 'acceptLoss', generation: 3 });
    await expectEndOn(driver, 'east');
  });

  it('returns to that copy, where labelling is the repair', async () => {
    const driver = await failOver({ ...change, emergency: 2 });
    driver.setSpec(failoverSpec('east'));
    sendRequest(driver, { verb: 'acceptLoss', generation: 3 });
    await reconcileFor(driver);
    Object.assign(driver.world, { hasNoClaims: undefined, unprotected: undefined });
    await expectEndOn(driver, 'east');
  });
});

it('keeps the only copy of such a claim after a test is promoted [P18.11]', async () => {
  const driver = await driverAfter(testFailoverSpec('west'));
  driver.world.unprotected = UPLOADS;
  driver.setSpec(failoverSpec('west'));
  await reconcileFor(driver);
  await expectHeldAfterLabelling(driver);
});
