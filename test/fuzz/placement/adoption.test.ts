/** Loses the workflow or the hub before each effect of each action (P13). */
import { describe, expect, it } from 'vitest';
import { RECORDED_ANNOTATIONS } from '../../../workflows/placement/moves/plan.js';
import { WorkflowLostError, type PlacementDriver } from './driver.js';
import {
  driverAfter,
  DEPLOY_SPEC,
  failoverSpec,
  hasAllLines,
  interruptAtEachEffect,
  relocateSpec,
  PLACEMENT_SCENARIOS,
  runUntilStable,
  summarizePlacement,
  testFailoverSpec,
  healthyOn,
  type PartialPlacementSpec,
} from './scenarios.js';
import { CLUSTERS, restoreHub, snapshotHub, tick, type ModelClusterName } from './world.js';

const adoptionResultOf = ({ placement }: PlacementDriver): string =>
  placement.state.paused?.answer ?? 'Continue';

describe.each(Object.entries(PLACEMENT_SCENARIOS))('before each effect of a %s', (name, { open, end }) => {
  const isLossless = ['deploy', 'relocate', 'turn'].includes(name);

  it('the next epoch finishes the plan if the workflow is lost [P4.1] [P13.2] [P13.3]', async () => {
    const lose = (): never => {
      throw new WorkflowLostError();
    };
    for await (const { driver, at } of interruptAtEachEffect(open, lose)) {
      expect(summarizePlacement(driver.world), at).toEqual(healthyOn(end));
      if (isLossless) expect(hasAllLines(driver.world, end), at).toBe(true);
    }
  });

  it('a new hub finishes the recorded plan and starts no other if the hub is lost (Ramen 575, 724, 789, 912, 1165, 1179, 1440, 2038, 2141, 2146) [P13.3]', async () => {
    let wasRecorded = false;
    const lose = ({ world }: PlacementDriver): never => {
      wasRecorded = name === 'deploy' || world.plans.at(-1)?.generation === world.generation;
      restoreHub(world);
      throw new WorkflowLostError();
    };
    for await (const { driver, at } of interruptAtEachEffect(open, lose)) {
      if (wasRecorded) expect(summarizePlacement(driver.world), at).toEqual(healthyOn(end));
      else if (name === 'failover' || name === 'relocate')
        expect([adoptionResultOf(driver), summarizePlacement(driver.world).workloads], at).toEqual([
          'AllowFailover',
          ['east'],
        ]);
      expect(driver.world.violations, at).toEqual([]);
      if (isLossless && wasRecorded) expect(hasAllLines(driver.world, end), at).toBe(true);
    }
  });
});

describe('a hub restored from a backup that predates the running plan', () => {
  it.each([DEPLOY_SPEC, relocateSpec('east'), failoverSpec('west')])(
    'does not lose volumes by reversing a relocate if the backup has spec %j [P4.4] [P13.3]',
    async (spec) => {
      const { annotations } = (await driverAfter()).world;
      const lose = ({ world }: PlacementDriver): never => {
        restoreHub(world, { annotations, spec: { digest: 'd', ...spec } });
        throw new WorkflowLostError();
      };
      for await (const { driver, at } of interruptAtEachEffect(PLACEMENT_SCENARIOS.relocate.open, lose)) {
        const [primary = 'east'] = summarizePlacement(driver.world).manifests;
        if (adoptionResultOf(driver) !== 'Continue') driver.setSpec(failoverSpec(primary));
        await runUntilStable(driver);
        expect(summarizePlacement(driver.world), at).toEqual(healthyOn(primary));
        expect(hasAllLines(driver.world, primary), at).toBe(true);
      }
    },
  );

  it('pauses on a test copy, and discards it when the user fails over to the primary cluster [P13.3]', async () => {
    const driver = await driverAfter(testFailoverSpec('west'));
    restoreHub(driver.world, (await driverAfter()).world);
    driver.restart();
    await runUntilStable(driver);
    expect(adoptionResultOf(driver)).toBe('AllowFailover');
    driver.setSpec(failoverSpec('east'));
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
  });
});

it('restores the decision of a failed-over Metro application on a new hub without fencing [P13.3]', async () => {
  const driver = await driverAfter(failoverSpec('west'));
  driver.world.isMetro = true;
  restoreHub(driver.world);
  driver.restart();
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toEqual(healthyOn('west'));
});

it('cleans up an abandoned old primary when it returns [P12.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  world.clusters.east.alive = false;
  driver.setSpec(failoverSpec('west'));
  await driver.until('F8', () => driver.step() === 'F8');
  await driver.reconcile();
  driver.words.push({
    verb: 'abandon',
    what: 'east',
    id: 'a',
    at: new Date(world.now).toISOString(),
    seal: '',
  });
  await runUntilStable(driver);
  expect(summarizePlacement(world).decisions).toEqual(['west', 'east']);
  world.clusters.east.alive = true;
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('west'));
});

it('repairs nothing on an abandoned cluster that is detached [P12.3]', async () => {
  const driver = await driverAfter();
  const { world } = driver;
  world.clusters.east.alive = false;
  driver.setSpec(failoverSpec('west'));
  await driver.until('F8', () => driver.step() === 'F8');
  await driver.reconcile();
  driver.words.push({
    verb: 'abandon',
    what: 'east',
    id: 'a',
    at: new Date(world.now).toISOString(),
    seal: '',
  });
  await runUntilStable(driver);
  delete world.works.east;
  for (let n = 0; n < 20; n += 1) await driver.reconcile();
  expect(world.works.east).toBeUndefined();
  expect(driver.placement.state.stuck).toBeUndefined();
});

interface Case {
  spec?: PartialPlacementSpec;
  unreachable?: ModelClusterName[];
  empty?: ModelClusterName[];
  store?: 'unknown' | 'none' | 'one down' | 'west';
  /** The new hub has no sign of the earlier deployment either. */
  isNew?: boolean;
  roles?: Partial<Record<ModelClusterName, 'primary' | 'secondary'>>;
}

/** An application that was deployed to east, on a new hub that has no recorded plan. */
async function withoutPlan({
  spec = DEPLOY_SPEC,
  unreachable = [],
  empty = [],
  store,
  isNew = false,
  roles = {},
}: Case): Promise<PlacementDriver> {
  const driver = await driverAfter();
  const { world } = driver;
  restoreHub(world, {
    annotations: isNew ? {} : { [RECORDED_ANNOTATIONS.lastCluster]: 'east' },
    spec: { digest: 'd', ...spec },
  });
  for (const name of CLUSTERS) {
    const cluster = world.clusters[name];
    Object.assign(cluster, { alive: !unreachable.includes(name), lazy: true });
    if (empty.includes(name)) delete cluster.vrg;
    if (cluster.vrg !== undefined) cluster.vrg.replicationState = roles[name] ?? cluster.vrg.replicationState;
    if (cluster.vrg !== undefined && roles[name] === 'primary') {
      cluster.pvc = 'there';
      cluster.vrg.claims = [...world.store.claims];
    }
  }
  if (store !== undefined)
    world.store = {
      known: store !== 'unknown',
      isOneDown: store === 'one down',
      ...(store === 'west' && { primary: { cluster: store, at: '2100' } }),
    };
  driver.restart();
  await driver.reconcile();
  return driver;
}

it.each<[string, Case]>([
  ['Stop', { unreachable: ['east', 'west'] }],
  ['Continue', { empty: ['east', 'west'] }],
  ['AllowFailover', { empty: ['east', 'west'], spec: failoverSpec('west') }],
  ['Stop', { unreachable: ['east'], empty: ['west'], store: 'unknown' }],
  ['Stop', { unreachable: ['east'], empty: ['west'], store: 'none' }],
  ['Continue', { unreachable: ['west'], empty: ['east'], store: 'one down', isNew: true }],
  ['Stop', { unreachable: ['west'], empty: ['east'], store: 'one down' }],
  ['Stop', { unreachable: ['west'], empty: ['east'], store: 'unknown', isNew: true }],
  ['Stop', { unreachable: ['east'], empty: ['west'], store: 'one down', isNew: true }],
  [
    'Stop',
    { unreachable: ['east'], empty: ['west'], store: 'one down', isNew: true, spec: failoverSpec('west') },
  ],
  ['AllowFailover', { unreachable: ['east'], empty: ['west'] }],
  ['AllowFailover', { unreachable: ['east'], empty: ['west'], spec: failoverSpec('west') }],
  ['Continue', { unreachable: ['west'], empty: ['east'] }],
  ['Continue', { unreachable: ['west'] }],
  ['Stop', { unreachable: ['west'], store: 'west' }],
  ['Stop', { unreachable: ['west'], spec: relocateSpec('east') }],
  ['AllowFailover', { unreachable: ['east'] }],
  ['Stop', { roles: { east: 'secondary' } }],
  ['Stop', { roles: { west: 'primary' } }],
  ['Continue', {}],
  ['AllowFailover', { spec: failoverSpec('west') }],
])('adoption without a recorded plan returns %s for %j [P13.3]', async (answer, given) => {
  expect(adoptionResultOf(await withoutPlan(given))).toBe(answer);
});

it.each(['edit', 'retry'])(
  'does not start an old Failover from a backup until the user confirms it by %s [P13.4]',
  async (how) => {
    const driver = await driverAfter(failoverSpec('west'));
    const { world } = driver;
    const backup = structuredClone(world);
    driver.setSpec(relocateSpec('east'));
    await runUntilStable(driver);
    restoreHub(world, backup);
    driver.restart();
    for (let reconciles = 0; reconciles < 20; reconciles += 1) await driver.reconcile();
    expect([adoptionResultOf(driver), summarizePlacement(world).manifests]).toEqual([
      'AllowFailover',
      ['east'],
    ]);
    if (how === 'edit') driver.setSpec(failoverSpec('west'));
    else
      driver.words.push({
        verb: 'retry',
        plan: driver.placement.state.plan,
        step: 'pause',
        id: 'a',
        at: new Date(world.now).toISOString(),
        seal: '',
      });
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('west'));
  },
);

it.each(CLUSTERS)('keeps %s when a failover resolves two primaries on a new hub [P13.4]', async (to) => {
  const driver = await withoutPlan({ roles: { west: 'primary' } });
  const { world } = driver;
  for (const name of CLUSTERS)
    Object.assign(world.clusters[name], { lazy: false, workload: true, pvc: 'there' });
  world.violations = [];
  driver.setSpec(failoverSpec(to));
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn(to));
});

describe("when the hub's etcd is rolled back", () => {
  it('promotes nothing after a rollback to any point of a failover while the agents run [P3.8] [P13.3]', async () => {
    let rollBack = (): void => undefined;
    for await (const { driver, at } of interruptAtEachEffect(
      PLACEMENT_SCENARIOS.failover.open,
      ({ world }) => (rollBack = snapshotHub(world)),
    )) {
      driver.setSpec(relocateSpec('east'));
      await runUntilStable(driver);
      rollBack();
      tick(driver.world);
      const { manifests } = summarizePlacement(driver.world);
      for (let reconciles = 0; reconciles < 20; reconciles += 1) await driver.reconcile();
      expect(summarizePlacement(driver.world).manifests, at).toEqual(manifests);
      expect(driver.events.join(), at).toContain('HubPutBack');
    }
  });

  it('rewrites the newer manifests and ignores the old spec if the agents have not seen the rollback [P13.3]', async () => {
    const driver = await driverAfter(failoverSpec('west'));
    const { world, beforeEffect } = driver;
    const rollBack = snapshotHub(world);
    driver.setSpec(relocateSpec('east'));
    await runUntilStable(driver);
    rollBack();
    driver.beforeEffect = () => undefined;
    await runUntilStable(driver);
    driver.beforeEffect = beforeEffect;
    await runUntilStable(driver);
    expect([adoptionResultOf(driver), summarizePlacement(world)]).toEqual([
      'AllowFailover',
      healthyOn('east'),
    ]);
  });
});

it.each(['failover', 'relocate'] as const)(
  'finishes a %s that was in progress when Ramen was stopped [P1.4] [P13.3]',
  async (name) => {
    const handOver = ({ world, updates }: PlacementDriver): void => {
      const { phase = '', progression = '' } = updates.at(-1) ?? {};
      if (phase === 'Deployed' || phase === 'Initiating') return;
      world.status = { phase, progression };
      delete world.annotations[RECORDED_ANNOTATIONS.plan];
      for (const marked of [
        world.decision,
        ...CLUSTERS.flatMap((each) => [world.works[each], world.clusters[each].vrg]),
      ])
        if (marked !== undefined) marked.token = '';
      throw new WorkflowLostError();
    };
    for await (const { driver, at } of interruptAtEachEffect(PLACEMENT_SCENARIOS[name].open, handOver))
      expect(summarizePlacement(driver.world), at).toEqual(healthyOn('west'));
  },
);

it.each<[string, (plan: object) => string | undefined]>([
  ['missing', () => undefined],
  ['truncated', (plan) => JSON.stringify(plan).slice(0, 80)],
  ['older', (plan) => JSON.stringify({ ...plan, plan: 1, home: 'west', target: 'east', done: undefined })],
  [
    'for other clusters',
    (plan) => JSON.stringify({ ...plan, clusters: ['west', 'north'], home: 'west', target: 'north' }),
  ],
  ['beyond the maximum fence number', (plan) => JSON.stringify({ ...plan, fence: 2 ** 40 })],
  ['at the maximum fence number', (plan) => JSON.stringify({ ...plan, fence: 2 ** 31 })],
  [
    'for a future generation',
    (plan) => JSON.stringify({ ...plan, generation: 99, home: 'west', target: 'east', done: undefined }),
  ],
])('neither moves nor blocks the application if the recorded plan is %s [P4.1]', async (_how, corrupt) => {
  const driver = await driverAfter(failoverSpec('west'));
  const { world } = driver;
  Object.assign(world.annotations, { [RECORDED_ANNOTATIONS.plan]: corrupt(world.plans.at(-1) ?? {}) });
  driver.restart();
  await runUntilStable(driver);
  expect([adoptionResultOf(driver), summarizePlacement(world)]).toEqual(['Continue', healthyOn('west')]);
  driver.setSpec(relocateSpec('east'));
  await runUntilStable(driver);
  expect(summarizePlacement(world)).toEqual(healthyOn('east'));
});
