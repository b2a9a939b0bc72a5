/** Moves whose S3 store has lost claims (P27). */
import { describe, expect, it } from 'vitest';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import { WorkflowLostError, type PlacementDriver } from './driver.js';
import {
  driverAfter,
  failoverSpec,
  hasAllLines,
  healthyOn,
  relocateSpec,
  runUntilStable,
  sendRequest,
  summarizePlacement,
  testFailoverSpec,
  type PartialPlacementSpec,
} from './scenarios.js';
import { restoreHub, tick, type ModelClusterName } from './world.js';

async function moveWithoutLogs(spec: PartialPlacementSpec) {
  const driver = await driverAfter();
  driver.world.store.claims = ['app/data'];
  driver.setSpec(spec);
  return driver;
}

async function untilHeld(driver: PlacementDriver) {
  await driver.reconcile();
  await driver.until('a wait for claims', () => driver.placement.state.stuck?.claims !== undefined);
  const { step, reason, claims } = driver.placement.state.stuck ?? {};
  return `${step} ${reason} ${claims?.join()}`;
}

const skip = (driver: PlacementDriver, step: string) =>
  sendRequest(driver, { verb: 'skip', plan: driver.placement.state.plan, step });
const setClaims = ({ world }: PlacementDriver, name: ModelClusterName, claims: string[]) =>
  Object.assign(world.clusters[name].vrg ?? {}, { claims });
const warningsOf = ({ events }: PlacementDriver) => events.filter((event) => event.startsWith('ClaimsNot'));

async function finish(driver: PlacementDriver) {
  await runUntilStable(driver);
  return summarizePlacement(driver.world);
}

const HELD = 'F6 ClaimsMissing app/logs';
const LOST =
  'ClaimsNotRestored: the application starts on west without the data of app/logs; delete their old PersistentVolumes from every S3 store, or the next restore from that store fails';

describe('a failover whose target lacks a claim', () => {
  it('is neither placed nor Available until the user accepts the loss [P27.2] [P27.4]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    expect(await untilHeld(driver)).toBe(HELD);
    expect(driver.world.clusters.west.workload).toBe(false);
    expect(driver.updates.at(-1)).toMatchObject({
      conditions: { Available: { status: 'False' } },
      waits: [{ requests: ['2/F6/retry', '2/F6/skip'] }],
    });
    skip(driver, 'F6');
    expect(await finish(driver)).toEqual(healthyOn('west'));
    expect(warningsOf(driver)).toEqual([LOST]);
    expect(driver.world.annotations[PLACEMENT_ANNOTATIONS.claims]).toBeUndefined();
  });

  it('is held as a test too', async () => {
    expect(await untilHeld(await moveWithoutLogs(testFailoverSpec('west')))).toBe(HELD);
  });

  it('promotes a held test if the promotion accepts the loss [P27.4]', async () => {
    const driver = await moveWithoutLogs(testFailoverSpec('west'));
    await untilHeld(driver);
    driver.setSpec(failoverSpec('west'));
    expect(await untilHeld(driver)).toBe(HELD);
    sendRequest(driver, { verb: 'acceptLoss', generation: 3 });
    expect(await finish(driver)).toEqual(healthyOn('west'));
    expect(warningsOf(driver)).toContain(LOST);
  });

  it.each([
    ['is restored by hand', 'west', ['app/data', 'app/logs']],
    ['was deleted on the source', 'east', ['app/data']],
  ] as const)('continues if the claim %s [P27.1]', async (_, cluster, claims) => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    setClaims(driver, cluster, [...claims]);
    expect(await finish(driver)).toEqual(healthyOn('west'));
    expect(warningsOf(driver)).toEqual([]);
  });

  it('can be reversed without loss', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    driver.setSpec(failoverSpec('east'));
    expect(await finish(driver)).toEqual(healthyOn('east'));
    expect(hasAllLines(driver.world, 'east')).toBe(true);
  });

  it('applies a loss that was accepted in advance to that move only [P27.4]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    sendRequest(driver, { verb: 'acceptLoss', generation: 2 });
    expect(await finish(driver)).toEqual(healthyOn('west'));
    expect(warningsOf(driver)).toEqual([LOST]);
    driver.world.store.claims = [];
    driver.setSpec(failoverSpec('east'));
    sendRequest(driver, { verb: 'acceptLoss', generation: 2 });
    expect(await untilHeld(driver)).toBe('F6 ClaimsMissing app/data');
    expect(driver.events.join()).toContain('no move of generation 2 is running or waiting');
  });

  it.each(Array.from({ length: 14 }, (_, n) => n))(
    'is held if the workflow is lost before effect %i [P27.5]',
    async (nth) => {
      const driver = await moveWithoutLogs(failoverSpec('west'));
      let effects = 0;
      driver.beforeEffect = () => {
        tick(driver.world);
        if (effects++ === nth) throw new WorkflowLostError();
      };
      await driver.until('the loss', () => effects > nth);
      expect(await untilHeld(driver)).toBe(HELD);
    },
  );

  it('stays held on a restored hub, although the workload creates an empty claim [P27.5]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    driver.world.clusters.east.alive = false;
    restoreHub(driver.world);
    driver.restart();
    expect(await untilHeld(driver)).toBe(HELD);
    setClaims(driver, 'west', ['app/data', 'app/logs']);
    expect(await untilHeld(driver)).toBe(HELD);
    driver.restart();
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it('stays held on a hub that is restored while the other claim is being promoted [P27.5]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    const { west } = driver.world.clusters;
    west.lazy = true;
    west.vrg!.dataReady = false;
    restoreHub(driver.world);
    driver.restart();
    await driver.until('a decision', () => driver.world.decision.retained.includes('west'));
    setClaims(driver, 'west', ['app/data', 'app/logs']);
    west.lazy = false;
    west.vrg!.dataReady = true;
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it('misses only that claim on a hub that is restored before the target lists any [P27.5]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    const { west } = driver.world.clusters;
    west.lazy = true;
    Object.assign(west.vrg!, { dataReady: false, claims: [] });
    restoreHub(driver.world);
    driver.restart();
    await driver.reconcile();
    expect(driver.placement.waiting?.message).toContain('west lists the claims');
    setClaims(driver, 'west', ['app/data']);
    west.lazy = false;
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it('stays held on a hub whose backup predates the failover [P27.5]', async () => {
    const backup = (await driverAfter()).world;
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    restoreHub(driver.world, backup);
    driver.restart();
    await runUntilStable(driver);
    driver.setSpec(failoverSpec('west'));
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it('takes its record from the stores if the hub and the source are lost together [P27.1]', async () => {
    const driver = await driverAfter();
    driver.world.clusters.east.alive = false;
    driver.world.store.claims = ['app/data'];
    restoreHub(driver.world);
    driver.restart();
    await driver.reconcile();
    driver.setSpec(failoverSpec('west'));
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it('stays held if the source is rebuilt without the claim [P27.1]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    await untilHeld(driver);
    Object.assign(setClaims(driver, 'east', ['app/data']), { uid: 'rebuilt' });
    expect(await untilHeld(driver)).toBe(HELD);
    driver.restart();
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it.each([false, true])(
    'is held again when a skipped test is kept, with a new epoch: %s [P27.4]',
    async (isLost) => {
      const driver = await moveWithoutLogs(testFailoverSpec('west'));
      await untilHeld(driver);
      skip(driver, 'F6');
      await runUntilStable(driver);
      setClaims(driver, 'west', ['app/data', 'app/logs']);
      if (isLost) driver.restart();
      driver.setSpec(failoverSpec('west'));
      expect(await untilHeld(driver)).toBe(HELD);
    },
  );

  it('does not keep a test copy that lacks a newer claim of the source [P27.1]', async () => {
    const driver = await driverAfter(testFailoverSpec('west'));
    setClaims(driver, 'east', ['app/data', 'app/logs', 'app/new']);
    driver.setSpec(failoverSpec('west'));
    expect(await untilHeld(driver)).toBe('F6 ClaimsMissing app/new');
  });

  it('does not keep the test copy of a discovered application that has created a skipped claim [P27.5]', async () => {
    const driver = await moveWithoutLogs({ ...testFailoverSpec('west'), isDiscovered: true });
    await untilHeld(driver);
    skip(driver, 'F2');
    driver.world.store.claims = ['app/data', 'app/logs'];
    await runUntilStable(driver);
    driver.setSpec({ ...failoverSpec('west'), isDiscovered: true });
    expect(await untilHeld(driver)).toBe(HELD);
  });

  it.each(['F5', 'F8'])(
    'does not hold for a claim that was deleted after a backup at %s [P27.5]',
    async (step) => {
      const driver = await driverAfter();
      driver.world.clusters.east.lazy = step === 'F8';
      driver.setSpec(failoverSpec('west'));
      await driver.until(step, () => driver.step() === step);
      const backup = structuredClone(driver.world);
      if (step === 'F5') await runUntilStable(driver);
      setClaims(driver, 'west', ['app/data']);
      restoreHub(driver.world, backup);
      driver.world.clusters.east.lazy = false;
      driver.restart();
      expect([await finish(driver), warningsOf(driver)]).toEqual([healthyOn('west'), []]);
    },
  );

  it('does not promote a discovered application, which the operator would start [P27.3]', async () => {
    const driver = await moveWithoutLogs({ ...failoverSpec('west'), isDiscovered: true });
    expect(await untilHeld(driver)).toBe('F2 ClaimsNotStored app/logs');
    expect(driver.world.works.west?.replicationState).toBe('secondary');
    skip(driver, 'F2');
    expect(await finish(driver)).toEqual(healthyOn('west'));
  });

  it('proceeds with a warning if there is no record [P27.2]', async () => {
    const driver = await moveWithoutLogs(failoverSpec('west'));
    Object.assign(driver.world.clusters.east, { alive: false, view: undefined });
    delete driver.placement.state.protectedClaims;
    await driver.until('the decision', () => driver.world.decision.current === 'west');
    expect(warningsOf(driver)).toEqual([expect.stringContaining('ClaimsNotChecked: there is no record')]);
  });
});

describe('a relocation whose store lacks a claim [P27.3]', () => {
  it('writes nothing until the store is repaired', async () => {
    const driver = await moveWithoutLogs(relocateSpec('west'));
    driver.writes.length = 0;
    expect(await untilHeld(driver)).toBe('R1 ClaimsNotStored app/logs');
    expect(driver.writes).toEqual([]);
    driver.world.store.claims = ['app/data', 'app/logs'];
    expect(await finish(driver)).toEqual(healthyOn('west'));
  });

  it('checks again before it stops the application, and gives up only the claims that were named', async () => {
    const driver = await moveWithoutLogs(relocateSpec('west'));
    await untilHeld(driver);
    skip(driver, 'R1');
    await driver.until('R2', () => driver.step() === 'R2');
    driver.world.store.claims = [];
    expect(await untilHeld(driver)).toBe('R3 ClaimsNotStored app/data');
    expect(driver.world.clusters.east.workload).toBe(true);
  });

  it('gives up no claim when the user skips a store that does not respond', async () => {
    const driver = await moveWithoutLogs(relocateSpec('west'));
    driver.world.store.known = false;
    expect(await untilHeld(driver)).toBe('R1 ClaimsNotStored ');
    skip(driver, 'R1');
    expect(await untilHeld(driver)).toBe('R6 ClaimsMissing app/logs');
    driver.restart();
    expect(await untilHeld(driver)).toBe('R6 ClaimsMissing app/logs');
  });

  it('is held on its way back too', async () => {
    const driver = await driverAfter();
    driver.setSpec(relocateSpec('west'));
    await driver.until('R4', () => driver.step() === 'R4');
    driver.world.store.claims = ['app/data'];
    driver.setSpec(relocateSpec('east'));
    expect(await untilHeld(driver)).toBe('R6 ClaimsMissing app/logs');
  });
});
