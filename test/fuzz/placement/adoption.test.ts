/** Loses the workflow or the hub before each effect of each action (P13). */
import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../workflows/placement/plan.js';
import { Lost, type Driver } from './driver.js';
import {
  after,
  DEPLOY,
  failover,
  hasAllLines,
  interrupted,
  relocate,
  SCENES,
  settle,
  standing,
  test,
  wholeOn,
  type Spec,
} from './scenes.js';
import { CLUSTERS, restoreHub, snapshotHub, tick, type Name } from './world.js';

const answerOf = ({ life }: Driver): string => life.state.paused?.answer ?? 'Continue';

describe.each(Object.entries(SCENES))('before each effect of a %s', (name, { open, end }) => {
  const isLossless = ['deploy', 'relocate', 'turn'].includes(name);

  it('the next epoch finishes the plan if the workflow is lost [P4.1] [P13.2] [P13.3]', async () => {
    const lose = (): never => {
      throw new Lost();
    };
    for await (const { driver, at } of interrupted(open, lose)) {
      expect(standing(driver.world), at).toEqual(wholeOn(end));
      if (isLossless) expect(hasAllLines(driver.world, end), at).toBe(true);
    }
  });

  it('a new hub finishes the recorded plan and starts no other if the hub is lost (Ramen 575, 724, 789, 912, 1165, 1179, 1440, 2038, 2141, 2146) [P13.3]', async () => {
    let wasRecorded = false;
    const lose = ({ world }: Driver): never => {
      wasRecorded = name === 'deploy' || world.plans.at(-1)?.generation === world.generation;
      restoreHub(world);
      throw new Lost();
    };
    for await (const { driver, at } of interrupted(open, lose)) {
      if (wasRecorded) expect(standing(driver.world), at).toEqual(wholeOn(end));
      else if (name === 'failover' || name === 'relocate')
        expect([answerOf(driver), standing(driver.world).workloads], at).toEqual(['AllowFailover', ['east']]);
      expect(driver.world.violations, at).toEqual([]);
      if (isLossless && wasRecorded) expect(hasAllLines(driver.world, end), at).toBe(true);
    }
  });
});

describe('a hub restored from a backup that predates the running plan', () => {
  it.each([DEPLOY, relocate('east'), failover('west')])(
    'does not lose volumes by reversing a relocate if the backup has spec %j [P4.4] [P13.3]',
    async (spec) => {
      const { annotations } = (await after()).world;
      const lose = ({ world }: Driver): never => {
        restoreHub(world, { annotations, spec: { digest: 'd', ...spec } });
        throw new Lost();
      };
      for await (const { driver, at } of interrupted(SCENES.relocate.open, lose)) {
        const [home = 'east'] = standing(driver.world).manifests;
        if (answerOf(driver) !== 'Continue') driver.ask(failover(home));
        await settle(driver);
        expect(standing(driver.world), at).toEqual(wholeOn(home));
        expect(hasAllLines(driver.world, home), at).toBe(true);
      }
    },
  );

  it('pauses on a test copy, and discards it when the user fails over to the primary cluster [P13.3]', async () => {
    const driver = await after(test('west'));
    restoreHub(driver.world, (await after()).world);
    driver.restart();
    await settle(driver);
    expect(answerOf(driver)).toBe('AllowFailover');
    driver.ask(failover('east'));
    await settle(driver);
    expect(standing(driver.world)).toEqual(wholeOn('east'));
  });
});

it('restores the decision of a failed-over Metro application on a new hub without fencing [P13.3]', async () => {
  const driver = await after(failover('west'));
  driver.world.isMetro = true;
  restoreHub(driver.world);
  driver.restart();
  await settle(driver);
  expect(standing(driver.world)).toEqual(wholeOn('west'));
});

it('cleans up an abandoned old primary when it returns [P12.3]', async () => {
  const driver = await after();
  const { world } = driver;
  world.clusters.east.alive = false;
  driver.ask(failover('west'));
  await driver.until('F8', () => driver.step() === 'F8');
  await driver.look();
  driver.words.push({
    verb: 'abandon',
    what: 'east',
    id: 'a',
    at: new Date(world.now).toISOString(),
    seal: '',
  });
  await settle(driver);
  expect(standing(world).decisions).toEqual(['west', 'east']);
  world.clusters.east.alive = true;
  await settle(driver);
  expect(standing(world)).toEqual(wholeOn('west'));
});

interface Case {
  spec?: Spec;
  silent?: Name[];
  empty?: Name[];
  store?: 'unknown' | 'none' | 'west';
  says?: Partial<Record<Name, 'primary' | 'secondary'>>;
}

/** An application that was deployed to east, on a new hub that has no recorded plan. */
async function withoutPlan({
  spec = DEPLOY,
  silent = [],
  empty = [],
  store,
  says = {},
}: Case): Promise<Driver> {
  const driver = await after();
  const { world } = driver;
  restoreHub(world, { annotations: { [ANNOTATIONS.lastCluster]: 'east' }, spec: { digest: 'd', ...spec } });
  for (const name of CLUSTERS) {
    const cluster = world.clusters[name];
    Object.assign(cluster, { alive: !silent.includes(name), lazy: true });
    if (empty.includes(name)) delete cluster.vrg;
    if (cluster.vrg !== undefined) cluster.vrg.replicationState = says[name] ?? cluster.vrg.replicationState;
  }
  if (store !== undefined)
    world.store = {
      known: store !== 'unknown',
      ...(store === 'west' && { primary: { cluster: store, at: '2100' } }),
    };
  driver.restart();
  await driver.look();
  return driver;
}

it.each<[string, Case]>([
  ['Stop', { silent: ['east', 'west'] }],
  ['Continue', { empty: ['east', 'west'] }],
  ['AllowFailover', { empty: ['east', 'west'], spec: failover('west') }],
  ['Stop', { silent: ['east'], empty: ['west'], store: 'unknown' }],
  ['Stop', { silent: ['east'], empty: ['west'], store: 'none' }],
  ['AllowFailover', { silent: ['east'], empty: ['west'] }],
  ['AllowFailover', { silent: ['east'], empty: ['west'], spec: failover('west') }],
  ['Continue', { silent: ['west'], empty: ['east'] }],
  ['Continue', { silent: ['west'] }],
  ['Stop', { silent: ['west'], store: 'west' }],
  ['Stop', { silent: ['west'], spec: relocate('east') }],
  ['AllowFailover', { silent: ['east'] }],
  ['Stop', { says: { east: 'secondary' } }],
  ['Stop', { says: { west: 'primary' } }],
  ['Continue', {}],
  ['AllowFailover', { spec: failover('west') }],
])('adoption without a recorded plan returns %s for %j [P13.3]', async (answer, given) => {
  expect(answerOf(await withoutPlan(given))).toBe(answer);
});

it.each(['edit', 'retry'])(
  'does not start an old Failover from a backup until the user confirms it by %s [P13.4]',
  async (how) => {
    const driver = await after(failover('west'));
    const { world } = driver;
    const backup = structuredClone(world);
    driver.ask(relocate('east'));
    await settle(driver);
    restoreHub(world, backup);
    driver.restart();
    for (let looks = 0; looks < 20; looks += 1) await driver.look();
    expect([answerOf(driver), standing(world).manifests]).toEqual(['AllowFailover', ['east']]);
    if (how === 'edit') driver.ask(failover('west'));
    else
      driver.words.push({
        verb: 'retry',
        plan: driver.life.state.plan,
        step: 'pause',
        id: 'a',
        at: new Date(world.now).toISOString(),
        seal: '',
      });
    await settle(driver);
    expect(standing(world)).toEqual(wholeOn('west'));
  },
);

it.each(CLUSTERS)('keeps %s when a failover resolves two primaries on a new hub [P13.4]', async (to) => {
  const driver = await withoutPlan({ says: { west: 'primary' } });
  const { world } = driver;
  for (const name of CLUSTERS)
    Object.assign(world.clusters[name], { lazy: false, workload: true, pvc: 'there' });
  world.violations = [];
  driver.ask(failover(to));
  await settle(driver);
  expect(standing(world)).toEqual(wholeOn(to));
});

describe("when the hub's etcd is rolled back", () => {
  it('promotes nothing after a rollback to any point of a failover while the agents run [P3.8] [P13.3]', async () => {
    let putBack = (): void => undefined;
    for await (const { driver, at } of interrupted(
      SCENES.failover.open,
      ({ world }) => (putBack = snapshotHub(world)),
    )) {
      driver.ask(relocate('east'));
      await settle(driver);
      putBack();
      tick(driver.world);
      const { manifests } = standing(driver.world);
      for (let looks = 0; looks < 20; looks += 1) await driver.look();
      expect(standing(driver.world).manifests, at).toEqual(manifests);
      expect(driver.events.join(), at).toContain('HubPutBack');
    }
  });

  it('rewrites the newer manifests and ignores the old spec if the agents have not seen the rollback [P13.3]', async () => {
    const driver = await after(failover('west'));
    const { world, meanwhile } = driver;
    const putBack = snapshotHub(world);
    driver.ask(relocate('east'));
    await settle(driver);
    putBack();
    driver.meanwhile = () => undefined;
    await settle(driver);
    driver.meanwhile = meanwhile;
    await settle(driver);
    expect([answerOf(driver), standing(world)]).toEqual(['AllowFailover', wholeOn('east')]);
  });
});

it.each(['failover', 'relocate'] as const)(
  'finishes a %s that was in progress when Ramen was stopped [P1.4] [P13.3]',
  async (name) => {
    const handOver = ({ world, updates }: Driver): void => {
      const { phase = '', progression = '' } = updates.at(-1) ?? {};
      if (phase === 'Deployed' || phase === 'Initiating') return;
      world.status = { phase, progression };
      delete world.annotations[ANNOTATIONS.plan];
      for (const marked of [
        world.decision,
        ...CLUSTERS.flatMap((each) => [world.works[each], world.clusters[each].vrg]),
      ])
        if (marked !== undefined) marked.token = '';
      throw new Lost();
    };
    for await (const { driver, at } of interrupted(SCENES[name].open, handOver))
      expect(standing(driver.world), at).toEqual(wholeOn('west'));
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
])('neither moves nor blocks the application if the recorded plan is %s [P4.1]', async (_how, spoil) => {
  const driver = await after(failover('west'));
  const { world } = driver;
  Object.assign(world.annotations, { [ANNOTATIONS.plan]: spoil(world.plans.at(-1) ?? {}) });
  driver.restart();
  await settle(driver);
  expect([answerOf(driver), standing(world)]).toEqual(['Continue', wholeOn('west')]);
  driver.ask(relocate('east'));
  await settle(driver);
  expect(standing(world)).toEqual(wholeOn('east'));
});
