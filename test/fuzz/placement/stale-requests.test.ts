/** Requests that have waited, or that a Git sync repeats (P9.5 to P9.7). */
import { describe, expect, it } from 'vitest';
import type { PlacementDriver } from './driver.js';
import {
  applySpec,
  driverAfter,
  failoverSpec,
  hasAllLines,
  healthyOn,
  relocateSpec,
  renewRequest,
  runUntilStable,
  sendRequest,
  summarizePlacement,
  testFailoverSpec,
  type PartialPlacementSpec,
} from './scenarios.js';

async function reconcileFor(driver: PlacementDriver, times = 30) {
  for (let n = 0; n < times; n += 1) await driver.reconcile();
}

async function expectHeldOn(driver: PlacementDriver, cluster: 'east' | 'west') {
  await reconcileFor(driver);
  expect(driver.placement.state.stuck?.reason).toBe('SourceRecovered');
  expect(summarizePlacement(driver.world)).toEqual(healthyOn(cluster));
}

async function expectMoveTo(driver: PlacementDriver, cluster: 'east' | 'west') {
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toEqual(healthyOn(cluster));
  expect(Object.keys(driver.world.annotations).join()).not.toContain('stale-request');
}

describe('a Git sync [P9.6] [P9.7]', () => {
  async function committedAndMovedBack(isTimed = false) {
    const driver = await driverAfter();
    applySpec(driver, failoverSpec('west'));
    if (isTimed) renewRequest(driver);
    await expectMoveTo(driver, 'west');
    driver.setSpec(relocateSpec('east'));
    await expectMoveTo(driver, 'east');
    return driver;
  }

  it.each([false, true])(
    'repeats no failover until it has a new request time (a used one: %s)',
    async (isTimed) => {
      const driver = await committedAndMovedBack(isTimed);
      driver.restart();
      await runUntilStable(driver);
      applySpec(driver, failoverSpec('west'));
      await expectHeldOn(driver, 'east');
      renewRequest(driver);
      await expectMoveTo(driver, 'west');
    },
  );

  it.each([
    ['a new request', 'west'],
    ['the end of the test', 'east'],
  ] as const)('promotes no test by an earlier failover, until %s', async (_, end) => {
    const driver = await committedAndMovedBack();
    driver.setSpec(testFailoverSpec('west'));
    await reconcileFor(driver);
    applySpec(driver, { ...failoverSpec('west'), dryRun: false });
    await reconcileFor(driver);
    const { stuck, running } = driver.placement.state;
    expect([stuck?.reason, running?.sequence]).toEqual(['SourceRecovered', 'test']);
    expect(stuck?.explanation).toContain('drover placement promote');
    if (end === 'west') renewRequest(driver);
    else driver.setSpec(relocateSpec('east'));
    await expectMoveTo(driver, end);
  });

  it.each([false, true])('promotes a test by a first commit, or from a dead source: %s', async (isDead) => {
    const driver = isDead ? await committedAndMovedBack() : await driverAfter();
    driver.setSpec(testFailoverSpec('west'));
    await reconcileFor(driver);
    driver.world.clusters.east.alive = !isDead;
    applySpec(driver, { ...failoverSpec('west'), dryRun: false });
    await reconcileFor(driver);
    expect(driver.world.plans.at(-1)?.sequence).toBe('promote');
  });

  it('repeats no relocation that was turned around', async () => {
    const driver = await driverAfter();
    applySpec(driver, relocateSpec('west'));
    for (let n = 0; n < 100 && driver.step() !== 'R5'; n += 1) await driver.reconcile();
    expect(driver.step()).toBe('R5');
    driver.setSpec(relocateSpec('east'));
    await expectMoveTo(driver, 'east');
    applySpec(driver, relocateSpec('west'));
    await expectHeldOn(driver, 'east');
  });

  it('stays held when its source fails for a moment, also in a new epoch', async () => {
    const driver = await committedAndMovedBack();
    applySpec(driver, failoverSpec('west'));
    await expectHeldOn(driver, 'east');
    driver.world.clusters.east.alive = false;
    driver.restart();
    await reconcileFor(driver);
    driver.world.clusters.east.alive = true;
    await expectHeldOn(driver, 'east');
  });

  it('fails over at once from a silent source', async () => {
    const driver = await committedAndMovedBack();
    driver.world.clusters.east.alive = false;
    applySpec(driver, failoverSpec('west'));
    await reconcileFor(driver);
    expect(driver.world.decision.current).toBe('west');
  });

  it.each(['patch', 'commit with a new time'])('does not hold the same failover by a %s', async (how) => {
    const driver = await committedAndMovedBack();
    if (how === 'patch') driver.setSpec(failoverSpec('west'));
    else {
      applySpec(driver, failoverSpec('west'));
      renewRequest(driver);
    }
    await expectMoveTo(driver, 'west');
  });

  it.each(['R2', 'R4', 'R8', undefined])(
    'does not undo a relocation with the old preferredCluster at %s',
    async (step) => {
      const driver = await driverAfter();
      driver.setSpec(relocateSpec('west'));
      await (step ? driver.until(step, () => driver.step() === step) : runUntilStable(driver));
      applySpec(driver, { preferredCluster: 'east' });
      await expectHeldOn(driver, 'west');
      expect(hasAllLines(driver.world, 'west')).toBe(true);
      driver.setSpec(relocateSpec('west'));
      await expectMoveTo(driver, 'west');
    },
  );
});

describe('a failover that had to wait [P9.5] [P9.7]', () => {
  async function waitingForWest() {
    const driver = await driverAfter();
    driver.world.clusters.west.alive = false;
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver, 5);
    return driver;
  }

  it('leaves no healthy primary when its target returns, until it is requested again', async () => {
    const driver = await waitingForWest();
    driver.restart();
    driver.world.clusters.west.alive = true;
    await expectHeldOn(driver, 'east');
    expect(hasAllLines(driver.world, 'east')).toBe(true);
    renewRequest(driver);
    await expectMoveTo(driver, 'west');
  });

  it.each(['its source is dead', 'it is an Emergency'])('goes on if %s', async (how) => {
    const driver = await waitingForWest();
    const { world } = driver;
    if (how === 'its source is dead') world.clusters.east.alive = false;
    else world.emergency = world.generation;
    world.clusters.west.alive = true;
    await reconcileFor(driver);
    expect(world.decision.current).toBe('west');
  });

  it.each([failoverSpec, relocateSpec])('does not start when an abandoned target returns', async (spec) => {
    const driver = await driverAfter();
    const { world } = driver;
    world.clusters.east.alive = false;
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver);
    driver.setSpec(spec('east'));
    await reconcileFor(driver, 5);
    sendRequest(driver, { verb: 'abandon', what: 'east' });
    await reconcileFor(driver, 5);
    const written = [...world.clusters.west.lines];
    world.clusters.east.alive = true;
    await expectHeldOn(driver, 'west');
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(written));
  });
});

describe('a commit that was withdrawn before it began [P9.6]', () => {
  async function withdrawn(cause: string, before: PartialPlacementSpec[] = []) {
    const driver = await driverAfter(...before);
    const { world } = driver;
    if (cause === 'an outage') world.clusters.west.alive = false;
    else Object.assign(world, { isLinkDown: true, intervalMs: 60_000, now: world.now + 240_000 });
    applySpec(driver, failoverSpec('west'));
    renewRequest(driver);
    await reconcileFor(driver, 5);
    world.clusters.west.alive = true;
    if (cause === 'an outage') driver.restart();
    await reconcileFor(driver, 5);
    expect(driver.placement.request?.reason).toBe(cause === 'an outage' ? 'SourceRecovered' : 'CopyOld');
    driver.setSpec(relocateSpec('east'));
    await expectMoveTo(driver, 'east');
    Object.assign(world, { isLinkDown: false, intervalMs: 0 });
    return driver;
  }

  it.each([
    ['an outage', []],
    ['an old copy', []],
    // The withdrawal then begins no plan.
    ['an outage', [relocateSpec('east')]],
    ['an old copy', [relocateSpec('east')]],
  ])('is held when it syncs again, after %s and %j', async (cause, before) => {
    const driver = await withdrawn(cause, before);
    driver.restart();
    await runUntilStable(driver);
    applySpec(driver, failoverSpec('west'));
    await expectHeldOn(driver, 'east');
    expect(hasAllLines(driver.world, 'east')).toBe(true);
    renewRequest(driver);
    await expectMoveTo(driver, 'west');
  });

  it.each(['a patch', 'a commit of another move'])('does not hold %s', async (how) => {
    const driver = await withdrawn('an outage');
    if (how === 'a patch') driver.setSpec(failoverSpec('west'));
    else applySpec(driver, relocateSpec('west'));
    await expectMoveTo(driver, 'west');
  });
});

it('starts the first request by a commit whose action the CLI has set before [P9.6]', async () => {
  const driver = await driverAfter(relocateSpec('west'));
  applySpec(driver, { preferredCluster: 'east' });
  driver.world.facts = { ...driver.world.facts, origins: { preferredCluster: 'Manifest' } };
  await expectMoveTo(driver, 'east');
});
