import { describe as group, expect, it } from 'vitest';
import { drive } from './driver.js';
import type { Driver } from './driver.js';
import { newWorld } from './world.js';

const deployed = async (): Promise<Driver> => {
  const driver = drive(newWorld());
  await driver.rest();
  return driver;
};
const path = ({ updates }: Driver): string[] =>
  updates
    .map(({ phase, progression }) => `${phase ?? '-'}/${progression ?? '-'}`)
    .filter((text, index, all) => text !== all[index - 1]);

group('a placement', () => {
  it('is deployed: home, decision, peer [P5.1] [P10.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    expect(world.decision).toMatchObject({ current: 'east', retained: [] });
    expect(world.works.east?.replicationState).toBe('primary');
    expect(world.works.west?.replicationState).toBe('secondary');
    expect(path(driver)).toEqual([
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

  it('fails over with the old home alive [P6.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.updates.length = 0;
    driver.ask({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.rest();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.works.east).toMatchObject({ replicationState: 'secondary', action: 'Failover' });
    expect(path(driver)).toEqual([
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

  it('fails over while the old home is dead, and cleans up when it returns [P6.1] [P11.1] [P11.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.clusters.east.alive = false;
    world.clusters.east.available = false;
    driver.ask({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east' });
    await driver.until('F8', () => driver.step() === 'F8');
    for (let n = 0; n < 60; n += 1) await driver.look();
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
    await driver.rest();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.violations).toEqual([]);
  });

  it('relocates without losing a line [P7.1] [P10.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    for (let n = 0; n < 5; n += 1) driver.meanwhile('');
    driver.updates.length = 0;
    driver.ask({ action: 'Relocate', preferredCluster: 'west' });
    await driver.rest();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(path(driver)).toEqual([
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

  it('tests a failover and reverts it: home stays primary [P8.1] [P8.3]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.ask({ action: 'Failover', failoverCluster: 'west', preferredCluster: 'east', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    await driver.look();
    expect(world.works.east?.replicationState).toBe('primary');
    expect(world.works.west).toMatchObject({ replicationState: 'primary', dryRun: true, test: 'true' });
    expect(driver.updates.at(-1)).toMatchObject({
      phase: 'FailedOver',
      progression: 'TestingFailover',
    });
    driver.ask({ preferredCluster: 'east' });
    await driver.rest();
    expect(world.decision).toMatchObject({ current: 'east', retained: [] });
    expect(world.works.west).toMatchObject({ replicationState: 'secondary', dryRun: false, test: 'false' });
    expect(driver.updates.at(-1)).toMatchObject({ phase: 'Deployed', progression: 'Completed' });
    expect(world.violations).toEqual([]);
  });

  it('keeps a test [P8.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    driver.ask({ action: 'Failover', failoverCluster: 'west', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    driver.ask({ action: 'Failover', failoverCluster: 'west' });
    await driver.rest();
    expect(world.decision).toMatchObject({ current: 'west', retained: [] });
    expect(world.works.west).toMatchObject({ replicationState: 'primary', dryRun: false, test: 'false' });
    expect(world.violations).toEqual([]);
  });

  it('refuses any other spec while it tests, naming both ways out [P8.3]', async () => {
    const driver = await deployed();
    driver.ask({ action: 'Failover', failoverCluster: 'west', dryRun: true });
    await driver.until('T1', () => driver.step() === 'T1');
    driver.ask({ action: 'Relocate', preferredCluster: 'west' });
    await driver.until('a refusal', () =>
      driver.events.some((event) => event.startsWith('DRPCRequestRefused')),
    );
    expect(driver.events.join()).toContain('dryRun: false');
    expect(driver.step()).toBe('T1');
  });

  it('is deleted, copy first, workload and decision stay [P12.1] [P12.2]', async () => {
    const driver = await deployed();
    const { world } = driver;
    world.deleting = true;
    await driver.until('the end', () => world.released);
    expect(world.works).toEqual({});
    expect(world.decision.current).toBe('east');
    const removed = driver.writes.filter((text) => text.includes('vrgWork'));
    expect(removed[0]).toContain('west');
    expect(removed[1]).toContain('east');
  });
});
