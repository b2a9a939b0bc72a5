/** Plans that are interrupted more than once, by requests, outages and lost workflows. */
import { expect, it } from 'vitest';
import { WorkflowLostError, type PlacementDriver } from './driver.js';
import {
  driverAfter,
  failoverSpec,
  healthyOn,
  relocateSpec,
  runUntilStable,
  sendRequest,
  summarizePlacement,
} from './scenarios.js';

/** Loses the workflow before the first effect for which `test` passes. */
function loseWorkflowWhen(driver: PlacementDriver, test: () => boolean, then?: () => void): void {
  const { beforeEffect } = driver;
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    if (!test()) return;
    driver.beforeEffect = beforeEffect;
    then?.();
    throw new WorkflowLostError();
  };
}

it('does not drop an adopted failover that has retained the decision of its source [P9.3]', async () => {
  const driver = await driverAfter();
  driver.setSpec(failoverSpec('west'));
  loseWorkflowWhen(
    driver,
    () => driver.world.decision.current === undefined,
    () => (driver.world.deleting = true),
  );
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toMatchObject({ decisions: ['west'], violations: [] });
});

it('resumes a relocation whose workflow is lost again while it is adopted [P13.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  driver.setSpec(relocateSpec('west'));
  await driver.until('R5', () => world.works.east?.replicationState === 'secondary');
  const { token } = world.decision;
  driver.restart();
  loseWorkflowWhen(driver, () => world.decision.token !== token);
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('west'));
});

it('finishes an adopted failover that has replaced R6 before it deletes the placement [P9.3] [P12.1]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  driver.setSpec(relocateSpec('west'));
  await driver.until('R6', () => world.works.west?.replicationState === 'primary');
  driver.setSpec(failoverSpec('east'));
  loseWorkflowWhen(
    driver,
    () => world.plans.at(-1)?.sequence === 'failover',
    () => (world.deleting = true),
  );
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toMatchObject({ workloads: ['east'], violations: [] });
});

it('resumes a relocation that was reversed at R3 when the failover that replaced it is dropped [P9.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  driver.setSpec(relocateSpec('west'));
  loseWorkflowWhen(
    driver,
    () => world.decision.current === undefined,
    () => driver.setSpec(relocateSpec('east')),
  );
  await driver.until('the loss', () => world.spec.preferredCluster === 'east');
  const { beforeEffect } = driver;
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    if (driver.step() !== 'R3' || world.plans.at(-1)?.target !== 'east') return;
    driver.beforeEffect = beforeEffect;
    driver.setSpec(failoverSpec('west'));
  };
  world.activated = false;
  await driver.until('F3', () => driver.step() === 'F3');
  driver.setSpec(relocateSpec('east'));
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('east'));
});

async function failOverFromLostEast(): Promise<PlacementDriver> {
  const driver = await driverAfter();
  driver.world.clusters.east.alive = false;
  driver.setSpec(failoverSpec('west'));
  await driver.until('F8', () => driver.world.works.east?.replicationState === 'secondary');
  return driver;
}

it('cleans up an abandoned cluster before a relocation to the primary [P12.3]', async () => {
  const driver = await failOverFromLostEast();
  sendRequest(driver, { verb: 'abandon', what: 'east' });
  driver.setSpec(relocateSpec('west'));
  for (let n = 0; n < 20; n += 1) await driver.reconcile();
  driver.world.clusters.east.alive = true;
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
  expect(driver.placement.state.shown.phase).toBe('Relocated');
});

it('cleans up a cluster that was abandoned while a failback waited for it [P12.3]', async () => {
  const driver = await failOverFromLostEast();
  driver.setSpec(failoverSpec('east'));
  await driver.until('the reversal', () => driver.world.works.east?.replicationState === 'primary');
  sendRequest(driver, { verb: 'abandon', what: 'east' });
  driver.setSpec(failoverSpec('west'));
  await driver.reconcile();
  driver.world.clusters.east.alive = true;
  for (let n = 0; n < 60; n += 1) await driver.reconcile();
  expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
});

it('counts no sync from before F8 of a failover whose source was already Secondary [P29.1] [P29.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  const { east, west } = world.clusters;
  driver.setSpec(relocateSpec('west'));
  await driver.until('R5', () => world.works.east?.replicationState === 'secondary');
  driver.setSpec(failoverSpec('west'));
  await driver.until('a sync', () => west.view?.vrg?.syncedAt !== undefined);
  world.isLinkDown = true;
  await runUntilStable(driver);
  expect(east.resyncing).toBe(true);
  driver.setSpec(failoverSpec('east'));
  for (let n = 0; n < 60; n += 1) await driver.reconcile();
  expect([driver.placement.state.stuck?.reason, world.overwritten]).toEqual(['CopyIncomplete', []]);
});

it.each([relocateSpec, failoverSpec])(
  'leaves the VRGs of a stopped application whose spec names the cluster that it has left (%#) [P12.7]',
  async (toSpec) => {
    const driver = await driverAfter();
    const { world } = driver;
    driver.setSpec(relocateSpec('west'));
    await driver.until('R4', () => driver.step() === 'R4' && !world.clusters.east.workload);
    world.clusters.east.alive = false;
    world.deleting = true;
    sendRequest(driver, { verb: 'abandon', what: 'plan' });
    driver.setSpec(toSpec('east'));
    await driver.until('the refusal', () => driver.placement.state.refused !== undefined);
    world.clusters.east.alive = true;
    await runUntilStable(driver);
    expect(world).toMatchObject({ released: true, violations: [], works: { east: { deleting: false } } });
  },
);

it('does not stop an application whose cluster still shows the flag of a dropped relocation [P4.4]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  const { east } = world.clusters;
  driver.setSpec(relocateSpec('west'));
  loseWorkflowWhen(driver, () => {
    if (!east.lazy && east.view?.vrg?.prepareForFinalSync === true) {
      east.lazy = true;
      driver.setSpec(relocateSpec('east'));
    }
    return driver.placement.state.running?.sequence === 'relocateHome';
  });
  for (let n = 0; n < 30; n += 1) await driver.reconcile();
  east.lazy = false;
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('east'));
});

it('drops no failover from a silent primary for a deletion that arrives during a read [P12.6]', async () => {
  const driver = await driverAfter();
  const { world, beforeEffect } = driver;
  world.clusters.east.alive = false;
  world.activated = false;
  driver.setSpec(failoverSpec('west'));
  await driver.until('F3', () => driver.step() === 'F3');
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    world.deleting ||= what === 'observe';
  };
  for (let n = 0; n < 5; n += 1) await driver.reconcile();
  expect(driver.step()).toBe('F3');
});
