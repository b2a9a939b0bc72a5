/** Moves while the peer's copy is incomplete or old (P29). */
import { describe, expect, it } from 'vitest';
import { RECORDED_ANNOTATIONS } from '../../../workflows/placement/moves/plan.js';
import { createRandom } from '../../faults/random.js';
import { dumpDriverState, type PlacementDriver } from './driver.js';
import {
  DEPLOY_SPEC,
  driverAfter,
  failoverSpec,
  hasAllLines,
  healthyOn,
  relocateSpec,
  runUntilStable,
  sendRequest,
  summarizePlacement,
  testFailoverSpec,
  renewRequest,
} from './scenarios.js';
import { CLUSTERS, restoreHub, tick } from './world.js';

const reconcileFor = async (driver: PlacementDriver, times = 60) => {
  for (let n = 0; n < times; n += 1) await driver.reconcile();
};
const stuckOf = ({ placement }: PlacementDriver) =>
  `${placement.state.stuck?.step} ${placement.state.stuck?.reason}`;
const skip = (driver: PlacementDriver, step: string) =>
  sendRequest(driver, { verb: 'skip', plan: driver.placement.state.plan, step });

/** The application runs on west, and east is in the middle of its resync. */
async function duringResync() {
  const driver = await driverAfter();
  driver.world.isLinkDown = true;
  driver.setSpec(failoverSpec('west'));
  await runUntilStable(driver);
  expect(driver.world.clusters.east.resyncing).toBe(true);
  return driver;
}

async function failedBackFromDeadWest() {
  const driver = await duringResync();
  driver.world.clusters.west.alive = false;
  driver.setSpec(failoverSpec('east'));
  await reconcileFor(driver);
  driver.world.clusters.west.alive = true;
  driver.world.isLinkDown = false;
  await reconcileFor(driver);
  return driver;
}

describe('a failover to an incomplete copy [P29.2]', () => {
  it('waits while its source is healthy, and goes on after the sync', async () => {
    const driver = await duringResync();
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F1 CopyIncomplete');
    expect(driver.placement.state.stuck?.explanation).toContain('drover placement relocate app east');
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
    driver.world.isLinkDown = false;
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
    expect(driver.world.overwritten).toEqual([]);
  });

  it.each(['skip', 'acceptLoss'])('goes on and cleans up after %s', async (how) => {
    const driver = await duringResync();
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    if (how === 'skip') skip(driver, 'F1');
    else sendRequest(driver, { verb: 'acceptLoss', generation: driver.world.generation });
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
    expect(driver.world.overwritten).toEqual(['west']);
  });

  it('does not wait for a source that the hub still considers available', async () => {
    const driver = await duringResync();
    driver.world.clusters.west.alive = false;
    driver.beforeEffect = () => {
      tick(driver.world);
      driver.world.clusters.west.available = true;
    };
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    expect(driver.events.join()).not.toContain('(step F1');
  });

  it('does not wait in an Emergency run, but keeps the source', async () => {
    const driver = await duringResync();
    driver.setSpec(failoverSpec('east'));
    driver.world.emergency = driver.world.generation;
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    expect(driver.events).toContain(
      'CopyIncomplete: the failover goes on, but the copy on east is incomplete: no sync has completed since the failover',
    );
  });

  it('waits after a test until a sync has followed it, also in a new epoch', async () => {
    const driver = await driverAfter(testFailoverSpec('west'));
    driver.world.isLinkDown = true;
    driver.setSpec(DEPLOY_SPEC);
    await runUntilStable(driver);
    driver.restart();
    await runUntilStable(driver);
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver);
    expect(driver.placement.state.stuck?.explanation).toContain('no sync has completed since the test');
  });

  it('does not wait after a relocation, which leaves a whole copy', async () => {
    const driver = await driverAfter();
    driver.setSpec(relocateSpec('west'));
    await driver.until('R6', () => driver.step() === 'R6');
    driver.world.isLinkDown = true;
    await runUntilStable(driver);
    driver.setSpec(failoverSpec('east'));
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
  });
});

describe('a relocation that loses a cluster', () => {
  it('lets a failover to its target replace R8, so that the source can be abandoned [P9.4]', async () => {
    const driver = await driverAfter();
    driver.setSpec(relocateSpec('west'));
    await driver.until('R6', () => driver.world.works.west?.replicationState === 'primary');
    driver.world.clusters.east.alive = false;
    await reconcileFor(driver);
    expect(driver.step()).toBe('R8');
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver);
    expect(driver.placement.state.shown.available).toMatchObject({
      status: 'True',
      observedGeneration: driver.world.generation,
    });
    expect(driver.step()).toBe('F8');
    driver.world.clusters.east.alive = true;
    await runUntilStable(driver);
    expect([summarizePlacement(driver.world), driver.world.overwritten]).toEqual([healthyOn('west'), []]);
  });
});

describe('a failover in the middle of a relocation that skipped R1 [P29.2]', () => {
  async function stoppedAt(step: string) {
    const driver = await duringResync();
    driver.setSpec(relocateSpec('east'));
    await reconcileFor(driver);
    skip(driver, 'R1');
    await driver.until(step, () => driver.step() === step);
    return driver;
  }

  it.each(['R2', 'R4', 'R5'])('waits at %s, and the relocation delivers the data', async (step) => {
    const driver = await stoppedAt(step);
    const written = [...driver.world.clusters.west.lines];
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(driver.placement.state.running?.sequence).toBe('relocate');
    expect(driver.placement.request?.advice).toMatch(/^repair the replication from west.*--accept-loss/);
    driver.world.isLinkDown = false;
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
    expect(driver.world.clusters.east.lines).toEqual(expect.arrayContaining(written));
    expect(driver.world.overwritten).toEqual([]);
  });

  it('goes on when the loss is accepted', async () => {
    const driver = await stoppedAt('R5');
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    sendRequest(driver, { verb: 'acceptLoss', generation: driver.world.generation });
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
  });

  it('does not wait for a dead source, keeps its copy, and says that there is no way back', async () => {
    const driver = await stoppedAt('R5');
    await reconcileFor(driver, 5);
    driver.world.clusters.west.alive = false;
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    expect(driver.placement.state.stuck?.explanation).toContain('a relocation has already demoted west');
  });
});

describe('a failover that went on from an incomplete copy [P29.3]', () => {
  it('keeps its source primary, also in a new epoch and on a restored hub', async () => {
    const driver = await failedBackFromDeadWest();
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    driver.restart();
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    restoreHub(driver.world);
    driver.restart();
    await reconcileFor(driver);
    expect(summarizePlacement(driver.world).primaries).toEqual(['east', 'west']);
  });

  it('releases it after a skip, but not after an abandon', async () => {
    const driver = await failedBackFromDeadWest();
    sendRequest(driver, { verb: 'abandon', what: 'west' });
    await reconcileFor(driver);
    expect(driver.events.join('\n')).toMatch(/DRPCResolveRefused: .*west has data that east lacks/);
    expect([driver.world.overwritten, driver.world.plans.at(-1)?.loss]).toEqual([[], 'Pending']);
    skip(driver, 'F8');
    await reconcileFor(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
    expect(driver.world.plans.at(-1)?.loss).toBe('Accepted');
  });

  it('needs an accepted loss to abandon it in a plan of release 0.4.0 [P12.8]', async () => {
    const driver = await failedBackFromDeadWest();
    delete driver.placement.state.running?.record.loss;
    sendRequest(driver, { verb: 'abandon', what: 'west' });
    await reconcileFor(driver, 3);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    sendRequest(driver, { verb: 'abandon', what: 'west', acceptsLoss: true });
    await reconcileFor(driver, 3);
    expect(driver.events.join('\n')).toContain('DRPCAbandoned: west was abandoned');
  });

  it('releases it if it then reports a sync that had completed unseen', async () => {
    const driver = await duringResync();
    const { world } = driver;
    const { view } = world.clusters.west;
    world.isLinkDown = false;
    for (let n = 0; n < 5; n += 1) tick(world);
    Object.assign(world.clusters.west, { alive: false, view });
    world.now += 5000;
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    world.clusters.west.alive = true;
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('east'));
    expect(world.overwritten).toEqual([]);
  });

  it('fails back to the whole copy without a wait', async () => {
    const driver = await failedBackFromDeadWest();
    driver.setSpec(failoverSpec('west'));
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
    expect(driver.world.overwritten).toEqual([]);
  });

  it('keeps the new primary if a failover is reversed after the application has run there', async () => {
    const driver = await driverAfter();
    const { world } = driver;
    world.clusters.east.alive = false;
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver);
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver, 5);
    world.clusters.east.alive = true;
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
    expect(driver.events.join('\n')).toContain('CopyIncomplete: the failover goes on, but the copy on east');
    const written = [...world.clusters.west.lines];
    driver.setSpec(failoverSpec('west'));
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('west'));
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(written));
  });

  it('holds again if that failback is reversed', async () => {
    const driver = await failedBackFromDeadWest();
    driver.world.clusters.west.lazy = true;
    driver.setSpec(failoverSpec('west'));
    await driver.until('F5', () => driver.step() === 'F5');
    driver.world.clusters.west.lazy = false;
    driver.setSpec(failoverSpec('east'));
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
  });
});

it('keeps what was written since the failover, if an abandoned cluster returns to a failback [P29.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  world.clusters.east.alive = false;
  driver.setSpec(failoverSpec('west'));
  await reconcileFor(driver);
  sendRequest(driver, { verb: 'abandon', what: 'east' });
  await reconcileFor(driver, 3);
  driver.setSpec(failoverSpec('east'));
  await reconcileFor(driver, 3);
  const written = [...world.clusters.west.lines];
  Object.assign(world.clusters.east, { alive: true, lazy: true });
  await reconcileFor(driver, 10);
  expect(stuckOf(driver)).toBe('F1 CopyIncomplete');
  world.clusters.east.lazy = false;
  await reconcileFor(driver);
  expect(stuckOf(driver)).toBe('F1 SourceRecovered');
  renewRequest(driver);
  await reconcileFor(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('east'));
  expect(world.clusters.east.lines).toEqual(expect.arrayContaining(written));
});

describe('a deletion', () => {
  async function deletedInOutage(...specs: object[]) {
    const driver = await driverAfter(...specs);
    driver.world.clusters.east.alive = false;
    driver.world.deleting = true;
    await reconcileFor(driver);
    expect(stuckOf(driver)).toBe('X1 ClusterUnreachable');
    expect(driver.world.works.west?.deleting).toBe(false);
    return driver;
  }

  it.each([
    ['failover app west', []],
    ['promote app', [testFailoverSpec('west')]],
  ])('keeps the copy of a silent primary, and advises "%s" [P12.6]', async (advice, specs) => {
    const driver = await deletedInOutage(...specs);
    const { world } = driver;
    expect(driver.placement.state.stuck?.explanation).toContain(`drover placement ${advice}`);
    const copied = [...world.clusters.west.lines];
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver);
    expect(world.decision.current).toBe('west');
    sendRequest(driver, { verb: 'abandon', what: 'east' });
    await runUntilStable(driver);
    expect(world).toMatchObject({ released: true, clusters: { west: { workload: true } } });
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(copied));
  });

  it.each(['returns', 'is abandoned'])('goes on when the primary %s [P12.6]', async (how) => {
    const driver = await deletedInOutage();
    if (how === 'returns') driver.world.clusters.east.alive = true;
    else sendRequest(driver, { verb: 'abandon', what: 'east', acceptsLoss: true });
    await runUntilStable(driver);
    expect(driver.world).toMatchObject({ released: true, violations: [] });
    expect(driver.world.works.west).toBeUndefined();
  });

  it.each([
    ['while it is held', true],
    ['before it has asked the primary', false],
  ])('refuses to abandon the primary without an accepted loss, %s [P12.8]', async (_, isHeld) => {
    const driver = isHeld ? await deletedInOutage() : await driverAfter();
    driver.world.clusters.east.alive = false;
    driver.world.deleting = true;
    sendRequest(driver, { verb: 'abandon', what: 'east' });
    await reconcileFor(driver);
    expect(driver.events.join('\n')).toMatch(/DRPCResolveRefused: .*abandon app east --accept-loss/);
    expect(driver.world.works.west?.deleting).toBe(false);
  });

  it("abandons a primary that is lost after the peer's copy is gone, without consent [P12.8]", async () => {
    const driver = await driverAfter();
    const { world, beforeEffect } = driver;
    world.deleting = true;
    driver.beforeEffect = (what) => {
      beforeEffect(what);
      world.clusters.east.alive &&= world.works.west !== undefined;
      if (what === 'wait' && !world.clusters.east.alive)
        sendRequest(driver, { verb: 'abandon', what: 'east' });
      if (driver.events.join().includes('DRPCResolveRefused')) throw new Error('refused');
    };
    await runUntilStable(driver);
    expect(world.released).toBe(true);
  });

  describe.each([
    [
      'has resumed a deploy',
      async (driver: PlacementDriver) => {
        const { world } = driver;
        world.clusters.west.alive = false;
        driver.restart();
        await driver.until('D4', () => driver.step() === 'D4');
        driver.restart();
        await driver.until('D2', () => driver.step() === 'D2');
        world.clusters.east.alive = false;
        world.clusters.west.alive = true;
      },
    ],
    [
      'is paused on a restored hub',
      async (driver: PlacementDriver) => {
        driver.world.clusters.east.alive = false;
        restoreHub(driver.world);
        delete driver.world.annotations[RECORDED_ANNOTATIONS.plan];
        driver.restart();
        await driver.until('the pause', () => driver.placement.state.paused !== undefined);
      },
    ],
  ])('of a placement that %s', (_, arrange) => {
    it.each(['returns', 'is left', 'is given up'])(
      'keeps the copy until the silent primary %s [P12.6] [P12.8]',
      async (how) => {
        const driver = await driverAfter();
        const { world } = driver;
        await arrange(driver);
        expect(driver.placement.state.home).toBeUndefined();
        world.deleting = true;
        sendRequest(driver, { verb: 'abandon', what: 'east' });
        await reconcileFor(driver);
        expect([stuckOf(driver), world.works.west?.deleting]).toEqual(['X1 ClusterUnreachable', false]);
        if (how === 'returns') world.clusters.east.alive = true;
        else if (how === 'is given up')
          sendRequest(driver, { verb: 'abandon', what: 'east', acceptsLoss: true });
        else {
          driver.setSpec(failoverSpec('west'));
          await driver.until('F8', () => driver.step() === 'F8');
          sendRequest(driver, { verb: 'abandon', what: 'east' });
        }
        await runUntilStable(driver);
        expect([world.released, world.clusters.west.workload]).toEqual([true, how === 'is left']);
      },
    );
  });

  it('waits for a failback to the only whole copy [P12.6]', async () => {
    const driver = await failedBackFromDeadWest();
    const { world } = driver;
    const whole = [...world.clusters.west.lines];
    world.deleting = true;
    await reconcileFor(driver, 3);
    driver.setSpec(failoverSpec('west'));
    await runUntilStable(driver);
    expect(world).toMatchObject({ released: true, overwritten: [], decision: { current: 'west' } });
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(whole));
  });

  it('leaves the VRGs that keep the volumes of an abandoned relocation [P12.7]', async () => {
    const driver = await driverAfter();
    const { world } = driver;
    driver.setSpec(relocateSpec('west'));
    await driver.until('R4', () => driver.step() === 'R4');
    world.clusters.west.alive = false;
    world.deleting = true;
    await reconcileFor(driver);
    sendRequest(driver, { verb: 'abandon', what: 'plan' });
    await runUntilStable(driver);
    expect(world).toMatchObject({ released: true, violations: [], works: { east: { deleting: false } } });
    expect(driver.events.at(-2)).toContain('both VolumeReplicationGroups and their ManifestWorks stay');
  });
});

describe('an old copy [P29.2]', () => {
  async function withOldCopy() {
    const driver = await driverAfter();
    Object.assign(driver.world, { isLinkDown: true, intervalMs: 60_000, now: driver.world.now + 240_000 });
    return driver;
  }

  it('holds a failover until the sync, so that it loses none of those writes', async () => {
    const driver = await withOldCopy();
    const { world } = driver;
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver, 20);
    expect([stuckOf(driver), summarizePlacement(world)]).toEqual(['F1 CopyOld', healthyOn('east')]);
    const written = [...world.clusters.east.lines];
    world.isLinkDown = false;
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('west'));
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(written));
  });

  async function failedOverToOldCopy(how = 'is dead') {
    const driver = await withOldCopy();
    const { world } = driver;
    await runUntilStable(driver);
    const written = [...world.clusters.east.lines];
    world.clusters.east.alive = how !== 'is dead';
    driver.restart();
    await reconcileFor(driver, 3);
    driver.setSpec(failoverSpec('west'));
    if (how !== 'is dead') world.emergency = world.generation;
    await reconcileFor(driver, 20);
    expect(world.clusters.west.workload).toBe(true);
    world.clusters.east.alive = true;
    world.isLinkDown = false;
    await reconcileFor(driver);
    return { driver, world, written };
  }

  it.each(['is dead', 'is left in an Emergency'])(
    'keeps a source that %s until the loss is accepted',
    async (how) => {
      const { driver, world, written } = await failedOverToOldCopy(how);
      expect(stuckOf(driver)).toBe('F8 SourceStillPrimary');
      expect(world.clusters.east.lines).toEqual(expect.arrayContaining(written));
      sendRequest(driver, { verb: 'acceptLoss', generation: world.generation });
      await runUntilStable(driver);
      expect(summarizePlacement(world)).toEqual(healthyOn('west'));
    },
  );

  it('ends on the way back that it advises [P29.3]', async () => {
    const { driver, world, written } = await failedOverToOldCopy();
    expect(driver.placement.state.stuck?.explanation).toContain('failover app east --accept-loss');
    driver.setSpec(failoverSpec('east'));
    sendRequest(driver, { verb: 'acceptLoss', generation: world.generation });
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('east'));
    expect(world.clusters.east.lines).toEqual(expect.arrayContaining(written));
  });

  it('keeps both clusters however often that failover is reversed [P29.3]', async () => {
    const { driver, world, written } = await failedOverToOldCopy();
    const writtenOnWest = [...world.clusters.west.lines];
    for (const to of ['east', 'west', 'east'] as const) {
      driver.setSpec(failoverSpec(to));
      await reconcileFor(driver);
      expect([stuckOf(driver), world.decision.current]).toEqual(['F8 SourceStillPrimary', to]);
      const { explanation } = driver.placement.state.stuck ?? {};
      expect(explanation).toContain('each have writes that the other lacks');
      expect(explanation).not.toContain('whole copy');
    }
    expect(world.clusters.east.lines).toEqual(expect.arrayContaining(written));
    expect(world.clusters.west.lines).toEqual(expect.arrayContaining(writtenOnWest));
  });

  it.each([0, 3])('is not believed from a silent view, after %i idle reads [P29.8]', async (reads) => {
    const driver = await driverAfter();
    const { world } = driver;
    world.clusters.east.alive = false;
    driver.beforeEffect = () => {
      tick(world);
      world.clusters.east.available = true;
    };
    Object.assign(world, { intervalMs: 60_000, now: world.now + 240_000 });
    await reconcileFor(driver, reads);
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver, 20);
    expect([world.works.east?.replicationState, world.plans.at(-1)?.loss]).toEqual(['secondary', undefined]);
    expect(driver.events.join()).not.toContain('CopyOld');
  });

  it('does not hold a failover that release 0.4.0 began', async () => {
    const driver = await withOldCopy();
    const { effects } = driver.placement;
    effects.isPatched = (id) => id !== 'placement-holds-known-loss';
    driver.setSpec(failoverSpec('west'));
    await driver.until('F5', () => driver.step() === 'F5');
    effects.isPatched = () => true;
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
  });

  it('holds a relocation while the application runs, until the sync', async () => {
    const driver = await withOldCopy();
    driver.setSpec(relocateSpec('west'));
    await reconcileFor(driver);
    expect(driver.placement.waiting).toMatchObject({ step: 'R1', reason: 'CopyOld' });
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
    driver.world.isLinkDown = false;
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
    expect(hasAllLines(driver.world, 'west')).toBe(true);
  });

  it('lets a user skip that wait', async () => {
    const driver = await withOldCopy();
    driver.setSpec(relocateSpec('west'));
    await reconcileFor(driver, 3);
    skip(driver, 'R1');
    await reconcileFor(driver);
    expect(driver.step()).toBe('R5');
    expect(driver.placement.state.relocatesWithoutClaims).toBeUndefined();
  });
});

describe('an application without a protected claim [P18.2] [P29.2]', () => {
  async function requestFailover(disturb: (world: PlacementDriver['world']) => unknown = () => undefined) {
    const driver = await driverAfter();
    driver.world.hasNoClaims = true;
    await runUntilStable(driver);
    disturb(driver.world);
    driver.setSpec(failoverSpec('west'));
    await reconcileFor(driver, 30);
    return driver;
  }

  it('stays on a healthy primary, until it declares that it has no data', async () => {
    const driver = await requestFailover();
    expect([stuckOf(driver), summarizePlacement(driver.world)]).toEqual([
      'F1 NoClaimsProtected',
      healthyOn('east'),
    ]);
    driver.world.facts = { hasNoData: true };
    await runUntilStable(driver);
    driver.setSpec(relocateSpec('east'));
    await runUntilStable(driver);
    expect(driver.world.plans.filter(({ done }) => done).map(({ target }) => target)).toEqual([
      'east',
      'west',
      'east',
    ]);
  });

  it('leaves a dead primary at once, with a loss that is still to be accepted', async () => {
    const { world } = await requestFailover(({ clusters }) => (clusters.east.alive = false));
    expect(world.decision).toMatchObject({ current: 'west', retained: ['east'] });
    expect(world.plans.at(-1)?.loss).toBe('Pending');
  });
});

it("keeps the peer's copy in a failover to the primary, so that the next one need not wait [P29.7]", async () => {
  const driver = await driverAfter();
  const { world } = driver;
  world.isLinkDown = true;
  driver.setSpec(failoverSpec('east'));
  await runUntilStable(driver);
  expect(world.clusters.west.resyncing).toBe(false);
  driver.setSpec(failoverSpec('west'));
  await runUntilStable(driver);
  expect([summarizePlacement(world), world.overwritten]).toEqual([healthyOn('west'), []]);
});

const HISTORIES = Number(process.env.DROVER_MODEL_CASES ?? 60);

it(`never discards the only whole copy by itself, in ${HISTORIES} histories [P29.3]`, async () => {
  let holds = 0;
  for (let seed = 1; seed <= HISTORIES; seed += 1) {
    const random = createRandom(seed);
    const pick = <T>(list: readonly T[]) => list[Math.floor(random.next() * list.length)]!;
    const driver = await driverAfter();
    const { world } = driver;
    const faults = [
      () => (world.isLinkDown = random.next() < 0.7),
      () => (world.clusters[pick(CLUSTERS)].alive = false),
      () => CLUSTERS.forEach((name) => (world.clusters[name].alive = true)),
      () => driver.setSpec(failoverSpec(pick(CLUSTERS))),
      () => driver.setSpec(failoverSpec(pick(CLUSTERS))),
      () => (driver.setSpec(failoverSpec(pick(CLUSTERS))), (world.emergency = world.generation)),
      () => driver.setSpec(relocateSpec(pick(CLUSTERS))),
      () => driver.restart(),
      () => sendRequest(driver, { verb: 'abandon', what: pick(CLUSTERS) }),
      async () => {
        const { spec } = world;
        driver.setSpec(testFailoverSpec(pick(CLUSTERS)));
        await reconcileFor(driver, 20);
        world.isLinkDown = true;
        driver.setSpec(spec);
      },
    ];
    for (let n = 0; n < 20; n += 1) {
      await Promise.resolve(pick(faults)());
      await reconcileFor(driver, pick([1, 3, 8, 30]));
      expect(
        world.overwritten,
        `seed ${seed}: ${world.overwritten.length > 0 ? dumpDriverState(driver) : ''}`,
      ).toEqual([]);
      if (driver.placement.state.stuck?.reason === 'SourceStillPrimary') holds += 1;
    }
  }
  expect(holds).toBeGreaterThan(HISTORIES / 20);
});
