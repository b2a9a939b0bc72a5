import { describe as group, expect, it } from 'vitest';
import { createPlacementDriver } from './driver.js';
import type { PlacementDriver } from './driver.js';
import { createPlacementWorld } from './world.js';

const deployed = async (): Promise<PlacementDriver> => {
  const driver = createPlacementDriver(createPlacementWorld());
  await driver.runUntilIdle();
  return driver;
};
const phaseTrace = ({ updates }: PlacementDriver): string[] =>
  updates
    .map(({ phase, progression }) => `${phase ?? '-'}/${progression ?? '-'}`)
    .filter((text, index, all) => text !== all[index - 1]);

group('a placement', () => {
  it('deploys the primary, then the decision, then the peer [P5.1] [P10.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    expect(world.decision).toMatchObject({ current: 'east', retained: [] });
    expect(world.works.east?.replicationState).toBe('primary');
    expect(world.works.west?.replicationState).toBe('secondary');
    expect(phaseTrace(driver)).toEqual([
      'Initiating/-',
      'Deploying/CreatingMW',
      'Deploying/UpdatingPlRule',
      'Deployed/UpdatingPlRule',
      'Deployed/EnsuringVolSyncSetup',
      'Deployed/SettingUpVolSyncDest',
      'Deployed/Completed',
    ]);
    expect(driver.updates.at(-1)?.conditions).toMatchObject({
      Available: { status: 'True', reason: 'Deployed' },
      PeerReady: { status: 'True', reason: 'Success' },
    });
    expect(world.violations).toEqual([]);
  });

  it('polls for the first sync for one minute, then slows its views and becomes idle [P3.6]', async () => {
    const driver = await deployed();
    driver.world.clusters.west.isUnsynced = true;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west' });
    await driver.until('the failover to finish', () => driver.placement.state.last?.target === 'west');
    const ended = driver.world.now;
    await driver.reconcile();
    expect(driver).toMatchObject({ idle: false, lastObserved: { pace: 'untilProtected' } });
    await driver.runUntilIdle();
    expect(driver.lastObserved?.pace).toBe('slow');
    expect((driver.lastObserved?.at ?? 0) - ended).toBe(60_000);
  });

  it('rate-limits repairs per object, and reports drift that it cannot repair yet [P3.8] [P3.10]', async () => {
    const driver = await deployed();
    const { world } = driver;
    const conditions = () => driver.updates.at(-1)?.conditions;
    const edit = async (): Promise<void> => {
      Object.assign(world.works.west ?? {}, { action: 'Relocate' });
      await driver.reconcile();
    };
    world.clusters.east.lazy = true;
    world.clusters.west.lazy = true;
    await edit();
    const { now } = world;
    world.placementMarked = false;
    await driver.reconcile();
    expect(world.placementMarked).toBe(true);
    world.now = now;
    await edit();
    expect(conditions()?.Stuck).toMatchObject({
      reason: 'WorkConflict',
      message: expect.stringContaining('action in the ManifestWork of west was changed'),
    });
    world.clusters.west.lazy = false;
    await driver.runUntilIdle();
    expect(world.works.west?.action).toBe('');
    expect(conditions()).toMatchObject({ Stuck: { status: 'False' }, Progressing: { reason: 'Idle' } });
  });

  it('reports that the peer is not ready while the peer is not Secondary [P3.10]', async () => {
    const driver = await deployed();
    const { west } = driver.world.clusters;
    const conditions = () => driver.updates.at(-1)?.conditions;
    west.lazy = true;
    Object.assign(west.vrg ?? {}, { state: 'Unknown' });
    await driver.reconcile();
    expect(conditions()).toMatchObject({
      PeerReady: { status: 'False', message: 'spec secondary, state Unknown' },
      Stuck: { status: 'False' },
    });
    await driver.reconcile();
    expect(conditions()?.Stuck?.reason).toBe('TargetNotSecondary');
    Object.assign(west.vrg ?? {}, { state: 'Secondary' });
    await driver.runUntilIdle();
    expect(conditions()).toMatchObject({ PeerReady: { status: 'True' }, Stuck: { status: 'False' } });
  });

  it("warns of possible volume loss when the primary's decision is removed [P3.8] [P4.4]", async () => {
    const driver = await deployed();
    delete driver.world.decision.current;
    await driver.reconcile();
    expect(driver.events.at(-1)).toMatch(
      /^DRPCDriftRepaired: .* from east meanwhile, its volumes were deleted/,
    );
  });

  it.each([
    ['F5', { action: 'Failover', failoverCluster: 'west' }],
    ['R4', { action: 'Relocate', preferredCluster: 'west' }],
  ] as const)('is not Available when it is adopted at %s [P10.2] [P13.3]', async (step, spec) => {
    const driver = await deployed();
    driver.setSpec(spec);
    await driver.until(step, () => driver.step() === step);
    driver.restart();
    driver.updates.length = 0;
    await driver.reconcile();
    const first = driver.updates.find(({ conditions }) => conditions.Available !== undefined);
    expect(first?.conditions.Available?.status).toBe('False');
    await driver.runUntilIdle();
    expect(driver.updates.at(-1)?.conditions.Available?.status).toBe('True');
  });

  it('slows both views during a long test failover [P3.6]', async () => {
    const driver = await deployed();
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', dryRun: true });
    await driver.until('the test', () => driver.step() === 'T1');
    expect(driver.lastObserved?.slowed).toBeUndefined();
    driver.world.now += 3_600_000;
    await driver.reconcile();
    expect(driver.lastObserved?.slowed).toEqual(['east', 'west']);
  });

  it('fails over while the old primary is available [P6.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.updates.length = 0;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.runUntilIdle();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.works.east).toMatchObject({ replicationState: 'secondary', action: 'Failover' });
    expect(phaseTrace(driver)).toEqual([
      'Initiating/CheckingFailoverPrerequisites',
      'FailingOver/CheckingFailoverPrerequisites',
      'FailingOver/WaitForStorageMaintenanceActivation',
      'FailingOver/FailingOverToCluster',
      'FailingOver/WaitingForResourceRestore',
      'FailedOver/WaitForReadiness',
      'FailedOver/UpdatedPlacement',
      'FailedOver/Cleaning Up',
      'FailedOver/EnsuringVolSyncSetup',
      'FailedOver/SettingUpVolSyncDest',
      'FailedOver/Completed',
    ]);
    expect(world.violations).toEqual([]);
    expect(world.claims).toEqual({});
  });

  it('fails over while the old primary is down, and cleans it up when it returns [P6.1] [P11.1] [P11.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.clusters.east.alive = false;
    world.clusters.east.available = false;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until('F8', () => driver.step() === 'F8');
    for (let n = 0; n < 60; n += 1) await driver.reconcile();
    expect(driver.updates.at(-1)).toMatchObject({
      phase: 'FailedOver',
      progression: 'Cleaning Up',
      conditions: {
        Available: { status: 'True' },
        PeerReady: { status: 'False', reason: 'Cleaning' },
        Stuck: { status: 'False' },
        Progressing: { status: 'True', reason: 'WaitingForOldHome' },
      },
    });
    expect(world.decision).toMatchObject({ current: 'west', retained: ['east'] });
    world.clusters.east.alive = true;
    await driver.runUntilIdle();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.violations).toEqual([]);
  });

  it('polls an unavailable old primary once a minute, or faster if a request is pending [P11.1]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.clusters.east.alive = false;
    world.clusters.east.available = false;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until('the wait', () => driver.placement.waiting?.reason === 'WaitingForOldHome');
    const secondsPerReconcile = async (): Promise<number> => {
      const before = world.now;
      await driver.reconcile();
      return Math.round((world.now - before) / 1000);
    };
    expect(await secondsPerReconcile()).toBe(60);
    driver.setSpec({ action: 'Failover', failoverCluster: 'east', preferredCluster: 'east' });
    await driver.until('the request', () => driver.placement.request !== undefined);
    expect(await secondsPerReconcile()).toBeLessThanOrEqual(10);
  });

  it('resumes fast polling when the old primary returns after a day [P3.6] [P11.1]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.clusters.east.alive = false;
    world.clusters.east.available = false;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until('the wait', () => driver.placement.waiting?.reason === 'WaitingForOldHome');
    world.now += 86_400_000;
    // The cluster is available again but has not applied anything yet.
    world.clusters.east.available = true;
    driver.beforeEffect = () => undefined;
    const before = world.now;
    await driver.reconcile();
    await driver.reconcile();
    expect(driver.placement.waiting?.reason).toBe('WorkNotApplied');
    expect(world.now - before).toBeLessThan(5000);
  });

  it('reacts promptly if a failover is reversed while it writes the decision [P9.3] [P11.1]', async () => {
    const driver = await deployed();
    const { world, beforeEffect } = driver;
    let requestedAt: number | undefined;
    driver.beforeEffect = (what) => {
      beforeEffect(what);
      if (requestedAt !== undefined || driver.step() !== 'F7' || what !== 'write decision') return;
      requestedAt = world.now;
      driver.setSpec({ action: 'Failover', failoverCluster: 'east', preferredCluster: 'east' });
    };
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until(
      'the failover back to east',
      () => driver.placement.state.running?.record.target === 'east',
    );
    expect(world.now - (requestedAt ?? 0)).toBeLessThan(10_000);
  });

  it('records the result again if the hub is rolled back to the last wait of a failover [P3.8]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until('F9', () => driver.step() === 'F9');
    const before = { ...world.annotations };
    await driver.runUntilIdle();
    const ended = { ...world.annotations };
    Object.assign(world.annotations, before);
    driver.updates.length = 0;
    await driver.reconcile();
    expect(world.annotations).toEqual(ended);
    expect(phaseTrace(driver)).toEqual(['FailedOver/Completed']);
  });

  it('writes each manifest once in a failover, and verifies the decision from the write response [P3.1] [P6.1]', async () => {
    const driver = await deployed();
    const { beforeEffect } = driver;
    const effects: string[] = [];
    driver.beforeEffect = (what) => {
      effects.push(`${driver.step() ?? '-'} ${what}`);
      beforeEffect(what);
    };
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.runUntilIdle();
    expect(effects.filter((one) => one.endsWith('write vrg'))).toEqual(['F4 write vrg', 'F8 write vrg']);
    expect(effects.filter((one) => one.startsWith('F4'))).toEqual([
      'F4 write decision',
      'F4 write namespace',
      'F4 write vrg',
    ]);
  });

  it('relocates without data loss [P7.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    for (let n = 0; n < 5; n += 1) driver.beforeEffect('');
    driver.updates.length = 0;
    driver.setSpec({ action: 'Relocate', preferredCluster: 'west' });
    await driver.runUntilIdle();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(phaseTrace(driver)).toEqual([
      'Initiating/PreparingFinalSync',
      'Relocating/ClearingPlacement',
      'Relocating/RunningFinalSync',
      'Relocating/FinalSyncComplete',
      'Relocating/EnsuringVolumesAreSecondary',
      'Relocating/WaitingForResourceRestore',
      'Relocating/WaitForReadiness',
      'Relocated/UpdatedPlacement',
      'Relocated/Cleaning Up',
      'Relocated/EnsuringVolSyncSetup',
      'Relocated/SettingUpVolSyncDest',
      'Relocated/Completed',
    ]);
    expect(world.violations).toEqual([]);
    const { lines } = world.clusters.west;
    expect(lines).toEqual(lines.map((_, index) => index + 1));
  });

  it('runs and reverts a test failover without demoting the primary [P8.1] [P8.3]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    await driver.reconcile();
    expect(world.works.east?.replicationState).toBe('primary');
    expect(world.works.west).toMatchObject({ replicationState: 'primary', dryRun: true, test: 'true' });
    expect(driver.updates.at(-1)).toMatchObject({
      phase: 'FailedOver',
      progression: 'TestingFailover',
    });
    driver.setSpec({ preferredCluster: 'east' });
    await driver.runUntilIdle();
    expect(world.decision).toMatchObject({ current: 'east', retained: [] });
    expect(world.works.west).toMatchObject({ replicationState: 'secondary', dryRun: false, test: 'false' });
    expect(driver.updates.at(-1)).toMatchObject({ phase: 'Deployed', progression: 'Completed' });
    expect(world.violations).toEqual([]);
  });

  it('promotes a test failover [P8.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    driver.setSpec({ action: 'Failover', failoverCluster: 'west' });
    await driver.runUntilIdle();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.works.west).toMatchObject({ replicationState: 'primary', dryRun: false, test: 'false' });
    expect(world.violations).toEqual([]);
  });

  it('rejects any other spec during a test failover, and explains how to end the test [P8.3]', async () => {
    const driver = await deployed();
    driver.setSpec({ action: 'Failover', failoverCluster: 'west', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    driver.setSpec({ action: 'Relocate', preferredCluster: 'west' });
    await driver.until('a rejection', () =>
      driver.events.some((event) => event.startsWith('DRPCRequestRefused')),
    );
    expect(driver.events.join()).toContain('dryRun: false');
    expect(driver.step()).toBe('T1');
  });

  it('deletes the secondary first, and keeps the workload and the decision [P12.1] [P12.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.deleting = true;
    await driver.until('the deletion to finish', () => world.released);
    expect(world.works).toEqual({});
    expect(world.decision.current).toBe('east');
    const removed = driver.writes.filter((text) => text.includes('vrgWork'));
    expect(removed[0]).toContain('west');
    expect(removed[1]).toContain('east');
  });
});
