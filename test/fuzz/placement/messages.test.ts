/** What status tells a user during a wait. */
import { expect, it } from 'vitest';
import type { PlacementDriver } from './driver.js';
import { driverAfter, failoverSpec, relocateSpec } from './scenarios.js';

const conditionsOf = ({ updates }: PlacementDriver) => updates.at(-1)?.conditions ?? {};
const withoutTimes = (message = ''): string => message.replace(/\d{4}-\S+Z/g, 'TIME');

it('a Metro failover names the fence and its command before it is stuck [P10.7]', async () => {
  const driver = await driverAfter();
  driver.world.isMetro = true;
  driver.setSpec(failoverSpec('west'));
  await driver.until('the wait', () => driver.placement.waiting?.step === 'F3');
  const { Available, Progressing, Stuck } = conditionsOf(driver);
  const where = 'The application last ran on east and has not started on west';
  expect([Available?.message, Stuck?.status]).toEqual([where, 'False']);
  expect(withoutTimes(Progressing?.message)).toMatch(
    `The failover is waiting until east is fenced (step F3, since TIME); last seen: DRCluster east is not Fenced. ${where}. `,
  );
  expect(Progressing?.message).toContain(
    `kubectl patch drcluster east --type merge -p '{"spec":{"clusterFence":"Fenced"}}'`,
  );
});

it('a Metro failover does not ask again for a fence that has failed [P10.7]', async () => {
  const driver = await driverAfter();
  Object.assign(driver.world, { isMetro: true, pendingFence: 'spec.cidrs is empty' });
  driver.setSpec(failoverSpec('west'));
  await driver.until('the wait', () => driver.placement.waiting?.step === 'F3');
  const { message } = conditionsOf(driver).Progressing ?? {};
  expect(message).toMatch(/not Fenced yet: spec.cidrs is empty.*already requested.*"ManuallyFenced"/);
  expect(message).not.toMatch(/"Fenced"|lost/);
});

it('a relocation whose source is lost reports the outage, the risk and the way out [P10.7]', async () => {
  const driver = await driverAfter();
  driver.setSpec(relocateSpec('west'));
  await driver.until('R4', () => driver.step() === 'R4');
  driver.world.clusters.east.alive = false;
  await driver.until('Stuck', () => conditionsOf(driver).Stuck?.status === 'True');
  const { message } = conditionsOf(driver).Stuck ?? {};
  expect(withoutTimes(message)).toBe(
    'The relocation is waiting until east responds (step R4, since TIME); last seen: no answer (unavailable). ' +
      'The application is down: it has left east and has not started on west. Its last writes may exist only on east. ' +
      'To fix: restore east, and the operation resumes; if it is lost, `drover placement failover app west -n app` continues from the last sync',
  );
  expect(driver.events.at(-1)).toBe(`DRPCStuck: ${message}`);
});

it('a wait reports it when the primary cluster stops responding [P10.7]', async () => {
  const driver = await driverAfter();
  const { east, west } = driver.world.clusters;
  west.alive = false;
  driver.setSpec(failoverSpec('west'));
  for (let n = 0; n < 3; n += 1) await driver.reconcile();
  expect(conditionsOf(driver).Progressing?.message).toContain('The application runs on east');
  east.alive = false;
  await driver.reconcile();
  expect(conditionsOf(driver).Progressing?.message).toContain('placed on east, which does not respond');
});

it('a discovered application asks for its removal from R3 until it is demoted [P18.5]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  const { length } = driver.updates;
  // GitOps does not delete its claim.
  const { beforeEffect } = driver;
  driver.beforeEffect = (what) => {
    Object.assign(world.clusters.east, { pvc: 'there', workload: false });
    beforeEffect(what);
  };
  driver.setSpec({ ...relocateSpec('west'), isDiscovered: true });
  await driver.until('the wait', () => driver.placement.waiting?.reason === 'VolumesInUse');
  const shown = driver.updates.slice(length).map(({ progression }) => progression);
  expect([...new Set(shown)].slice(-2)).toEqual(['PreparingFinalSync', 'WaitOnUserToCleanUp']);
  expect(conditionsOf(driver).Progressing?.message).toMatch(
    /until you remove the application from east .*To fix: delete its workloads/,
  );
  world.clusters.east.isCleaningUp = true;
  await driver.reconcile();
  expect(driver.updates.at(-1)?.progression).toBe('CleanupReadiness');
});
