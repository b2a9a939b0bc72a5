/** Edits the spec while a plan runs (P9): every kind of edit before and after each step, and random edits. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { appendStatusUpdate } from '../../../workflows/placement/status/backlog.js';
import { WorkflowLostError, type PlacementDriver } from './driver.js';
import {
  driverAfter,
  DEPLOY_SPEC,
  failoverSpec,
  hasAllLines,
  interruptAtEachEffect,
  relocateSpec,
  PLACEMENT_SCENARIOS,
  runAcceptingReversals,
  runUntilStable,
  summarizePlacement,
  testFailoverSpec,
  healthyOn,
  type PartialPlacementSpec,
  sendRequest,
} from './scenarios.js';
import { CLUSTERS, type ModelClusterName, restoreHub } from './world.js';

const EDITS = CLUSTERS.flatMap((to) =>
  [failoverSpec(to), relocateSpec(to)].map((spec) => [spec.action, to, spec] as const),
);

describe.each(Object.entries(PLACEMENT_SCENARIOS))('before each effect of a %s', (name, { open }) => {
  it.each(EDITS)(
    'a %s to %s leaves the application healthy there (Ramen 398, 470, 1446, 2040) [P4.3] [P4.4] [P9.3]',
    async (action, to, spec) => {
      for await (const { driver, at } of interruptAtEachEffect(open, (target) => target.setSpec(spec))) {
        // Skip the cases where nothing was deployed yet or a test is still running. Different rules apply to them.
        if (driver.placement.state.home === undefined || driver.step() === 'T1') {
          expect(at).toMatch(/^(idle|T1), before effect [01]:/);
          continue;
        }
        expect(summarizePlacement(driver.world), at).toEqual(healthyOn(to));
        if (action === 'Relocate' && ['deploy', 'relocate', 'turn'].includes(name))
          expect(hasAllLines(driver.world, to), at).toBe(true);
      }
    },
  );

  it('a deletion finishes the plan first and leaves at most one workload [P9.3] [P12.1]', async () => {
    for await (const { driver, at } of interruptAtEachEffect(open, ({ world }) => (world.deleting = true))) {
      const { workloads, ...rest } = summarizePlacement(driver.world);
      expect(rest, at).toMatchObject({ manifests: [], primaries: [], claims: [], violations: [] });
      expect(name === 'deploy' ? [0, 1] : [1], at).toContain(workloads.length);
    }
  });
});

it('reverts a test failover before any of its effects [P8.3]', async () => {
  const open = async (): Promise<PlacementDriver> => {
    const driver = await driverAfter();
    driver.setSpec(testFailoverSpec('west'));
    return driver;
  };
  for await (const { driver, at } of interruptAtEachEffect(open, (target) => target.setSpec(DEPLOY_SPEC)))
    expect(summarizePlacement(driver.world), at).toEqual(healthyOn('east'));
});

it('recreates a missing MaintenanceMode claim [P14.3]', async () => {
  for await (const { driver, at } of interruptAtEachEffect(
    PLACEMENT_SCENARIOS.failover.open,
    ({ world }) => (world.claims = {}),
  ))
    expect(summarizePlacement(driver.world), at).toEqual(healthyOn('west'));
});

it.each(Object.entries(PLACEMENT_SCENARIOS))(
  'a %s waits for slow agents [P4.3] [P4.4]',
  async (_, { open, end }) => {
    const driver = await open();
    const { beforeEffect } = driver;
    let effects = 0;
    driver.beforeEffect = (what) => {
      effects += 1;
      for (const cluster of Object.values(driver.world.clusters)) cluster.lazy = effects % 12 !== 0;
      beforeEffect(what);
    };
    await runUntilStable(driver);
    expect(summarizePlacement(driver.world)).toEqual(healthyOn(end));
  },
);

it('keeps the retained decision until a fresh read shows that the target is Ready [P4.3]', async () => {
  const driver = await PLACEMENT_SCENARIOS.failover.open();
  await driver.until('F8', () => driver.step() === 'F8');
  // The hub has not noticed the outage, so the view of west still appears healthy.
  const { beforeEffect, world } = driver;
  world.clusters.west.alive = false;
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    world.clusters.west.available = true;
  };
  for (let reconciles = 0; reconciles < 30; reconciles += 1) await driver.reconcile();
  expect([driver.step(), world.decision.retained]).toEqual(['F9', ['east']]);
});

it('polls at most 300 times while the old primary is unavailable for a day (Ramen 175) [P11.1]', async () => {
  const driver = await PLACEMENT_SCENARIOS.failover.open();
  const { world } = driver;
  world.clusters.east.alive = false;
  await driver.until('F8', () => driver.step() === 'F8');
  const [began, updates] = [world.now, driver.updates.length];
  await driver.until('a day', () => world.now - began > 86_400_000, 300);
  expect(driver.updates.length - updates).toBe(1);
});

type RandomEvent = { after: number } & (
  | { ask: PartialPlacementSpec }
  | { toggle: ModelClusterName }
  | { isLost: true }
  | { isDeleted: true }
);
const cluster = fc.constantFrom(...CLUSTERS);
const later = fc.nat(25);
const randomEvent: fc.Arbitrary<RandomEvent> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      after: later,
      ask: fc.constantFrom(
        DEPLOY_SPEC,
        ...CLUSTERS.flatMap((to) => [failoverSpec(to), relocateSpec(to), testFailoverSpec(to)]),
      ),
    }),
  },
  { weight: 2, arbitrary: fc.record({ after: later, toggle: cluster }) },
  { weight: 1, arbitrary: fc.record({ after: later, isLost: fc.constant(true as const) }) },
);

async function play(randomEvents: readonly RandomEvent[]): Promise<PlacementDriver> {
  const driver = await driverAfter();
  const { beforeEffect, world } = driver;
  const left = [...randomEvents];
  let waited = 0;
  driver.beforeEffect = (what) => {
    beforeEffect(what);
    if (waited++ < (left[0]?.after ?? Infinity)) return;
    waited = 0;
    const next = left.shift();
    if (next === undefined) return;
    if ('ask' in next) driver.setSpec(next.ask);
    else if ('toggle' in next) world.clusters[next.toggle].alive = !world.clusters[next.toggle].alive;
    else if ('isDeleted' in next) world.deleting = true;
    else throw new WorkflowLostError();
  };
  await driver.until('all random events', () => left.length === 0);
  for (const name of CLUSTERS) world.clusters[name].alive = true;
  await runAcceptingReversals(driver);
  return driver;
}

function expectHealthyOn({ world }: PlacementDriver, name: ModelClusterName, at: string): void {
  const found = summarizePlacement(world);
  // A second failover before the first sync is allowed. The user is warned about the data loss.
  const violations = found.violations.filter((violation) => !violation.includes('while it copied'));
  expect({ ...found, violations }, at).toEqual(healthyOn(name));
}

it(
  'keeps all invariants and can still move after random edits, outages and lost workflows [P4.3] [P4.4] [P9.3]',
  { timeout: 1_800_000 },
  async () => {
    const property = fc.asyncProperty(
      fc.array(randomEvent, { minLength: 1, maxLength: 10 }),
      cluster,
      async (randomEvents, to) => {
        const driver = await play(randomEvents);
        if (driver.step() === 'T1') {
          driver.setSpec(failoverSpec(driver.placement.state.running?.record.target as ModelClusterName));
          await runAcceptingReversals(driver);
        }
        driver.setSpec(relocateSpec(to));
        await runAcceptingReversals(driver);
        expectHealthyOn(driver, to, driver.writes.slice(-30).join('\n'));
      },
    );
    const cases = process.env.DROVER_PLACEMENT_CASES;
    await fc.assert(property, cases === undefined ? { numRuns: 100, seed: 1 } : { numRuns: Number(cases) });
  },
);

it(
  'fails back at any point of a failover that has replaced a relocation [P9.3]',
  { timeout: 120_000 },
  async () => {
    for (const replaced of [1, 2, 4, 6, 8, 10, 12, 14, 16, 20])
      for (let back = 0; back < 16; back += 1)
        for (const loss of [[], [{ after: 4, isLost: true as const }]]) {
          const driver = await play([
            { after: 1, ask: relocateSpec('west') },
            { after: replaced, ask: failoverSpec('west') },
            { after: back, ask: failoverSpec('east') },
            ...loss,
          ]);
          expectHealthyOn(driver, 'east', `${replaced}, ${back}, ${loss.length}`);
        }
  },
);

it(
  'keeps the volumes if the workflow is lost between a failover and its withdrawal [P4.4] [P9.3]',
  { timeout: 120_000 },
  async () => {
    for (let replaced = 1; replaced < 14; replaced += 1)
      for (let lost = 0; lost < 6; lost += 1)
        for (const ask of [failoverSpec('east'), relocateSpec('east')]) {
          const driver = await play([
            { after: 1, ask: relocateSpec('west') },
            { after: replaced, ask: failoverSpec('west') },
            { after: lost, isLost: true },
            { after: 0, ask },
          ]);
          expectHealthyOn(driver, 'east', `${replaced}, ${lost}`);
        }
  },
);

it(
  'leaves a workload if the placement is deleted after such a loss [P9.3] [P12.1]',
  { timeout: 120_000 },
  async () => {
    for (let replaced = 1; replaced < 14; replaced += 1)
      for (let lost = 0; lost < 6; lost += 1) {
        const { world } = await play([
          { after: 1, ask: relocateSpec('west') },
          { after: replaced, ask: failoverSpec('west') },
          { after: lost, isLost: true },
          { after: 0, isDeleted: true },
        ]);
        const { workloads, manifests, violations } = summarizePlacement(world);
        expect([workloads.length, manifests, violations], `${replaced}, ${lost}`).toEqual([1, [], []]);
      }
  },
);

it('loses no step or Event when status updates are batched [P10.1]', async () => {
  const { updates } = await driverAfter(failoverSpec('west'), relocateSpec('east'));
  const summarize = (all: typeof updates) => [
    all.map((one) => `${one.phase} ${one.progression}`).filter((line, n, lines) => line !== lines[n - 1]),
    all.flatMap(({ events = [] }) => events),
  ];
  const backlog = updates.reduce<typeof updates>(
    (backlog, update) => appendStatusUpdate(backlog, update, ''),
    [],
  );
  expect(summarize(backlog)).toEqual(summarize(updates));
  expect(backlog.length).toBeLessThan(updates.length);
});

it.each(CLUSTERS)(
  'keeps a test copy while its primary is silent, and can then continue on %s [P8.3]',
  async (to) => {
    const driver = await PLACEMENT_SCENARIOS.revert.open();
    const { beforeEffect, world } = driver;
    world.clusters.east.alive = false;
    driver.beforeEffect = (what) => {
      beforeEffect(what);
      world.clusters.east.available = true;
    };
    await driver.until('Stuck', () => driver.updates.at(-1)?.conditions.Stuck?.status === 'True');
    expect([driver.step(), world.works.west?.replicationState]).toEqual(['T1', 'primary']);
    expect(driver.updates.at(-1)?.conditions.Progressing?.message).toContain('keep the test copy on west');
    if (to === 'west') {
      driver.setSpec(failoverSpec('west'));
      await driver.until('F8', () => driver.step() === 'F8');
    }
    world.clusters.east.alive = true;
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn(to));
  },
);

it('ends a test whose end was waiting when the hub was backed up [P8.3]', async () => {
  const driver = await PLACEMENT_SCENARIOS.revert.open();
  restoreHub(driver.world);
  driver.restart();
  await runUntilStable(driver);
  expect(summarizePlacement(driver.world)).toEqual(healthyOn('east'));
});

describe('the end of a test that waits for its primary [P8.3] [P13.3]', () => {
  const reconcile = async (driver: PlacementDriver) => {
    for (let count = 0; count < 30; count += 1) await driver.reconcile();
  };
  async function hold() {
    const driver = await PLACEMENT_SCENARIOS.revert.open();
    driver.world.clusters.east.alive = false;
    await reconcile(driver);
    return { driver, world: driver.world, ...driver.world.clusters };
  }

  it('is Stuck as soon as the hub reports the outage', async () => {
    const driver = await PLACEMENT_SCENARIOS.revert.open();
    Object.assign(driver.world.clusters.east, { alive: false, available: false });
    await driver.reconcile();
    expect(driver.updates.at(-1)?.conditions.Stuck?.message).toContain('To fix: restore east, or run');
  });

  it.each([{ uid: 'rebuilt' }, { claims: [] }])(
    'keeps the copy from a primary with %j until the user skips',
    async (loss) => {
      const { driver, world, east } = await hold();
      Object.assign(east.vrg!, loss);
      east.alive = true;
      await reconcile(driver);
      expect(world.works.west?.replicationState).toBe('primary');
      expect(driver.updates.at(-1)?.waits).toMatchObject([{ requests: ['2/V1/skip'] }]);
      sendRequest(driver, { verb: 'skip', plan: 2, step: 'V1' });
      await runUntilStable(driver);
      expect(summarizePlacement(world)).toEqual(healthyOn('east'));
    },
  );

  it.each([DEPLOY_SPEC, testFailoverSpec('west')])(
    'adopts a primary that returns to a restored hub, with %j',
    async (spec) => {
      const { driver, world, east } = await hold();
      driver.setSpec(spec);
      restoreHub(world);
      driver.restart();
      await reconcile(driver);
      east.alive = true;
      await reconcile(driver);
      expect(world.works.east?.replicationState).toBe('primary');
    },
  );

  it('keeps a silent copy from a primary without claims', async () => {
    const { driver, world, east, west } = await hold();
    east.vrg!.claims = [];
    [east.alive, west.alive, west.available] = [true, false, false];
    await reconcile(driver);
    expect(world.works.west?.replicationState).toBe('primary');
  });

  it('promotes a copy that joined a restored hub after its primary', async () => {
    const { driver, world, east, west } = await hold();
    driver.setSpec(testFailoverSpec('west'));
    restoreHub(world);
    driver.restart();
    [east.alive, west.alive] = [true, false];
    await reconcile(driver);
    [east.alive, west.alive] = [false, true];
    await reconcile(driver);
    driver.setSpec(failoverSpec('west'));
    await reconcile(driver);
    expect(west.vrg).toMatchObject({ replicationState: 'primary', dryRun: false });
    east.alive = true;
    await runUntilStable(driver);
    expect(summarizePlacement(world)).toEqual(healthyOn('west'));
  });

  it('pauses a restored hub while the copy, which may have been kept, is silent', async () => {
    const { driver, world, east, west } = await hold();
    const backup = structuredClone(world);
    driver.setSpec(failoverSpec('west'));
    await reconcile(driver);
    restoreHub(world, backup);
    driver.restart();
    [east.alive, west.alive] = [true, false];
    await reconcile(driver);
    expect(driver.placement.state.paused?.message).toContain('a move to west was recorded');
    west.alive = true;
    await reconcile(driver);
    expect([west.vrg?.replicationState, world.violations]).toEqual(['primary', []]);
  });
});

it.each([
  ['failover', 'west'],
  ['relocate', 'west'],
  ['failover', 'east'],
  ['deploy', 'west'],
] as const)('after a %s, adopts %s if it joins a restored hub late and alone [P13.3]', async (move, late) => {
  const driver = await PLACEMENT_SCENARIOS[move].open();
  await runUntilStable(driver);
  const { world } = driver;
  const before = world.works[late]!.replicationState;
  for (const cluster of Object.values(world.clusters)) cluster.alive = false;
  restoreHub(world);
  driver.restart();
  for (const alive of [false, true]) {
    world.clusters[late].alive = alive;
    for (let count = 0; count < 30; count += 1) await driver.reconcile();
  }
  expect(world.works[late]?.replicationState).toBe(before);
});
