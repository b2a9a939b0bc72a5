/** Applications with VolSync claims, against the in-memory model. */
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WorkflowLostError, createPlacementDriver, type PlacementDriver } from './driver.js';
import {
  DEPLOY_SPEC,
  failoverSpec,
  healthyOn,
  interruptAtEachEffect,
  relocateSpec,
  runAcceptingReversals,
  runUntilStable,
  sendRequest,
  summarizePlacement,
  testFailoverSpec,
  type PartialPlacementSpec,
} from './scenarios.js';
import { createVolSyncModel, type VolSyncModel } from './volsync-model.js';
import { CLUSTERS, createPlacementWorld, restoreHub, type ModelClusterName } from './world.js';

type Driver = PlacementDriver & { volSync: VolSyncModel };

async function deploy(changes: Partial<VolSyncModel> = {}): Promise<Driver> {
  const volSync = { ...createVolSyncModel('app/files'), ...changes };
  const driver = Object.assign(createPlacementDriver({ ...createPlacementWorld(), volSync }), { volSync });
  await reconcileTimes(driver, 15);
  return driver;
}

async function reconcileTimes(driver: PlacementDriver, times: number): Promise<void> {
  for (let n = 0; n < times; n += 1) await driver.reconcile();
}

const requesting =
  (spec: PartialPlacementSpec, before?: PartialPlacementSpec) => async (): Promise<Driver> => {
    const driver = await deploy();
    if (before !== undefined) {
      driver.setSpec(before);
      await runUntilStable(driver);
    }
    driver.setSpec(spec);
    return driver;
  };

function skip(driver: PlacementDriver, step: string): void {
  const at = new Date(driver.world.now).toISOString();
  driver.words.push({
    verb: 'skip',
    plan: driver.placement.state.plan,
    step,
    id: `${step} ${at}`,
    at,
    seal: '',
  });
}

const stuckOf = ({ updates }: PlacementDriver) => updates.at(-1)?.conditions.Stuck;
const peerOf = (name: ModelClusterName): ModelClusterName => (name === 'east' ? 'west' : 'east');

/** Expects that the application runs on a cluster and is replicated, and that its claims have all lines or their first. */
function expectProtectedOn(
  { world }: PlacementDriver,
  name: ModelClusterName,
  keeps: 'all' | 'synced',
  at = '',
): void {
  const { wanted = [], written = {}, sites } = world.volSync ?? {};
  const found = summarizePlacement(world);
  // A second failover before the replicated volume has resynced is allowed.
  const violations = found.violations.filter((violation) => !violation.includes('while it copied'));
  expect({ ...found, violations }, at).toEqual(healthyOn(name));
  expect([world.works[name]?.rdSpec, world.works[peerOf(name)]?.rdSpec], at).toEqual([undefined, wanted]);
  const part = (lines: number[] = []): number[] => (keeps === 'all' ? lines : lines.slice(0, 1));
  for (const claim of wanted) {
    expect(part(sites?.[name].claims[claim]), at).toEqual(part(written[claim]));
    expect(sites?.[peerOf(name)].snapshots[claim], at).toEqual(sites?.[name].claims[claim]);
  }
}

/** Random runs need thousands of cases to find these. */
const RARE_HISTORIES = [
  [
    [
      [0, relocateSpec('west')],
      [6, DEPLOY_SPEC],
      [1, failoverSpec('west')],
      [2, 'lost'],
      [0, failoverSpec('east')],
    ],
    'east',
  ],
];

const loseWorkflow = (): never => {
  throw new WorkflowLostError();
};

describe.each([
  ['failover', requesting(failoverSpec('west')), 'west', 'synced'],
  ['relocation', requesting(relocateSpec('west')), 'west', 'all'],
  ['promoted test', requesting(failoverSpec('west'), testFailoverSpec('west')), 'west', 'synced'],
  ['reverted test', requesting(DEPLOY_SPEC, testFailoverSpec('west')), 'east', 'all'],
] as const)('a %s with VolSync', (_, open, end, keeps) => {
  it('keeps its data when the workflow is lost before any effect [P19.7] [P19.8] [P19.12] [P19.14]', async () => {
    for await (const { driver, at } of interruptAtEachEffect(open, loseWorkflow))
      expectProtectedOn(driver, end, keeps, at);
  });
});

it('runs S1 after the application is placed, and gives the former primary its entries last [P19.8] [P25.1]', async () => {
  const driver = await requesting(failoverSpec('west'))();
  driver.writes.length = 0;
  await runUntilStable(driver);
  expect(driver.placement.state.past[0]?.steps.map(({ step }) => step).join(' ')).toBe(
    'F2 F3 F4 F5 F6 F7 S1 F8 F9 F10',
  );
  expect(driver.writes.filter((write) => write.includes('"volSync"'))).toEqual([
    'S1 {"kind":"volSync","cluster":"west","remove":["app/files"]} Written',
    'F10 {"kind":"volSync","cluster":"east"} Written',
  ]);
});

it('does not start a failover after the outage that it was meant for, unless the loss is accepted [P9.5]', async () => {
  const driver = await requesting(relocateSpec('west'))();
  await driver.until('R5', () => driver.step() === 'R5');
  driver.world.clusters.west.alive = false;
  driver.setSpec(failoverSpec('east'));
  await reconcileTimes(driver, 30);
  driver.world.clusters.west.alive = true;
  await reconcileTimes(driver, 90);
  expect(stuckOf(driver)).toMatchObject({ reason: 'SourceRecovered' });
  expectProtectedOn(driver, 'west', 'all');
  sendRequest(driver, { verb: 'acceptLoss', generation: driver.world.generation });
  await runUntilStable(driver);
  expectProtectedOn(driver, 'east', 'synced');
});

describe('claims that change', () => {
  it('are added and removed at rest, without a drift Event [P19.4] [P19.5]', async () => {
    const driver = await deploy();
    for (const wanted of [['app/files', 'app/logs'], ['app/logs']]) {
      driver.volSync.wanted = wanted;
      await reconcileTimes(driver, 5);
      expectProtectedOn(driver, 'east', 'all');
    }
    expect(driver.events.filter((event) => event.startsWith('DRPCDriftRepaired'))).toEqual([]);
  });

  it('keep their replica while the primary does not respond [P19.5]', async () => {
    const driver = await deploy();
    const { beforeEffect, world } = driver;
    driver.volSync.wanted = [];
    for (let n = 0; n < 2; n += 1) beforeEffect('tick');
    world.clusters.east.alive = false;
    await reconcileTimes(driver, 5);
    expect(driver.volSync.sites.west.snapshots).toHaveProperty(['app/files']);
  });

  it.each([[['app/files', 'app/logs']], [[]]])(
    'to %j before any effect of a relocation lose nothing [P19.10]',
    async (wanted) => {
      const change = ({ world }: PlacementDriver): void =>
        void Object.assign(world.volSync ?? {}, { wanted });
      for await (const { driver, at } of interruptAtEachEffect(requesting(relocateSpec('west')), change)) {
        if (wanted.length > 0) expectProtectedOn(driver, 'west', 'all', at);
        else expect(summarizePlacement(driver.world), at).toEqual(healthyOn('west'));
      }
    },
  );
});

describe('a failover', () => {
  it('waits for a claim without a copy, and after a skip drops only that claim [P19.9]', async () => {
    const driver = await deploy();
    Object.assign(driver.volSync, { isInterrupted: true, wanted: ['app/files', 'app/logs'] });
    await reconcileTimes(driver, 5);
    driver.world.clusters.east.alive = false;
    driver.setSpec(failoverSpec('west'));
    await reconcileTimes(driver, 3);
    expect(stuckOf(driver)?.reason).toBe('TargetNotSecondary');
    expect(stuckOf(driver)?.message).toMatch(/VolSync claims app\/logs\. .*resolve app 1\/F1\/skip -n app/);
    expect(driver.world.decision.current).toBe('east');
    skip(driver, 'F1');
    await driver.until('F8', () => driver.step() === 'F8');
    expect(driver.events).toContainEqual(
      expect.stringMatching(/^ClaimsNotRestored: app\/logs had no snapshot/),
    );
    expect(driver.volSync.sites.west.claims['app/files']?.[0]).toBe(driver.volSync.written['app/files']?.[0]);
  });

  it('waits for a new sync after a test, which has used up the snapshot [P19.9] [P19.12]', async () => {
    const driver = await requesting(DEPLOY_SPEC, testFailoverSpec('west'))();
    driver.volSync.isInterrupted = true;
    await driver.until('the end of the test', () => driver.placement.state.last?.sequence === 'revert');
    await driver.reconcile();
    expect(driver.lastObserved?.pace).toBe('fast');
    driver.setSpec(failoverSpec('west'));
    await reconcileTimes(driver, 3);
    expect(stuckOf(driver)?.message).toContain('F1/skip');
    driver.volSync.isInterrupted = false;
    await runUntilStable(driver);
    expectProtectedOn(driver, 'west', 'synced');
  });

  it('stops at the restore if a snapshot is gone that the hub knew of [P19.9]', async () => {
    const driver = await requesting(failoverSpec('west'))();
    driver.world.clusters.east.alive = false;
    driver.volSync.sites.west.snapshots = {};
    await driver.until('Stuck', () => stuckOf(driver)?.reason === 'SnapshotMissing', 20);
    expect(driver.world.decision).toMatchObject({ retained: ['east'] });
    skip(driver, 'F6');
    await driver.until('F8', () => driver.step() === 'F8');
  });

  it('on a restored hub learns the claims of the lost cluster from the S3 stores [P19.9] [P19.14]', async () => {
    const driver = await deploy();
    const { world } = driver;
    driver.volSync.wanted = ['app/files', 'app/logs'];
    for (let n = 0; n < 2; n += 1) driver.beforeEffect('tick');
    Object.assign(world.clusters.east, { alive: false, available: false });
    restoreHub(world, { annotations: {}, spec: world.spec });
    driver.restart();
    await reconcileTimes(driver, 2);
    driver.setSpec(failoverSpec('west'));
    await reconcileTimes(driver, 3);
    expect(driver.updates.at(-1)?.conditions.Progressing?.message).toMatch(/claims app\/logs.*0\/F1\/skip/);
    skip(driver, 'F1');
    await driver.until('F8', () => driver.step() === 'F8');
    expect(driver.volSync.sites.west.claims['app/files']?.[0]).toBe(driver.volSync.written['app/files']?.[0]);
  });
});

describe('a relocation', () => {
  it('that is withdrawn before any effect finishes first, and then returns without loss [P19.11]', async () => {
    const withdraw = (driver: PlacementDriver): void => driver.setSpec(relocateSpec('east'));
    for await (const { driver, at } of interruptAtEachEffect(requesting(relocateSpec('west')), withdraw))
      expectProtectedOn(driver, 'east', 'all', at);
  });

  it('that a Failover drops reports the stopped schedule until a sync completes [P19.11]', async () => {
    const driver = await requesting(relocateSpec('west'))();
    await driver.until('the flag', () => driver.volSync.sites.east.isStopped);
    driver.world.clusters.west.alive = false;
    driver.setSpec(failoverSpec('east'));
    await reconcileTimes(driver, 3);
    driver.world.clusters.west.alive = true;
    await driver.until('Stuck', () => stuckOf(driver)?.reason === 'SyncStopped', 30);
    expect(stuckOf(driver)?.message).toContain('kubectl delete replicationsource');
    driver.volSync.sites.east.isStopped = false;
    await runUntilStable(driver);
    expect(stuckOf(driver)?.status).toBe('False');
  });

  it('cannot skip its final sync [P19.10]', async () => {
    const driver = await requesting(relocateSpec('west'))();
    driver.volSync.isInterrupted = true;
    await driver.until('Stuck', () => stuckOf(driver)?.reason === 'FinalSyncPending');
    expect(stuckOf(driver)?.message).not.toContain('R4/skip');
    skip(driver, 'R4');
    await reconcileTimes(driver, 3);
    expect([driver.step(), driver.events]).toEqual([
      'R4',
      expect.arrayContaining([expect.stringContaining('R4 cannot be skipped')]),
    ]);
  });

  it('of an unknown plan pauses the adoption until the spec finishes it [P19.11]', async () => {
    const driver = await deploy();
    const backup = structuredClone({ annotations: driver.world.annotations, spec: driver.world.spec });
    driver.volSync.isInterrupted = true;
    driver.setSpec(relocateSpec('west'));
    await driver.until('R4', () => driver.world.clusters.east.vrg?.runFinalSync === true);
    restoreHub(driver.world, backup);
    driver.restart();
    driver.volSync.isInterrupted = false;
    await reconcileTimes(driver, 3);
    expect(driver.placement.state.paused?.message).toContain(
      'set action: Relocate and preferredCluster: west',
    );
    driver.setSpec(relocateSpec('west'));
    await driver.until('the relocation', () => driver.placement.state.running !== undefined);
    await runUntilStable(driver);
    expectProtectedOn(driver, 'west', 'all');
  });
});

it('reports a key that cannot be delivered, replaces a lost one, and deletes it last [P19.3] [P19.13] [P19.14]', async () => {
  const driver = await deploy({ keyError: 'the hub has no CRD for Policy' });
  expect(stuckOf(driver)).toMatchObject({
    status: 'True',
    message: expect.stringContaining('no CRD for Policy'),
  });
  delete driver.volSync.keyError;
  await runUntilStable(driver);
  expectProtectedOn(driver, 'east', 'all');
  driver.volSync.hasKey = false;
  await reconcileTimes(driver, 2);
  expect(driver.volSync.hasKey).toBe(true);
  expect(driver.events.at(-1)).toMatch(/^DRPCDriftRepaired: the VolSync key/);
  driver.world.deleting = true;
  await runUntilStable(driver);
  expect([driver.world.released, driver.volSync.hasKey]).toEqual([true, false]);
});

it(
  'never starts on an empty claim after random edits, outages and lost workflows [P19.7] [P19.9] [P19.11]',
  { timeout: 1_800_000 },
  async () => {
    const cluster = fc.constantFrom(...CLUSTERS);
    const specs = CLUSTERS.flatMap((to) => [failoverSpec(to), relocateSpec(to), testFailoverSpec(to)]);
    const event = fc.oneof(
      { weight: 6, arbitrary: fc.constantFrom(DEPLOY_SPEC, ...specs) },
      { weight: 2, arbitrary: cluster },
      fc.constant('lost' as const),
    );
    const property = fc.asyncProperty(
      fc.array(fc.tuple(fc.nat(25), event), { maxLength: 8 }),
      cluster,
      async (events, to) => {
        const driver = await deploy();
        const { beforeEffect, world } = driver;
        const left = [...events];
        let waited = 0;
        driver.beforeEffect = (what) => {
          beforeEffect(what);
          if (waited++ < (left[0]?.[0] ?? Infinity)) return;
          waited = 0;
          const next = left.shift()?.[1];
          if (next === 'lost') loseWorkflow();
          else if (typeof next === 'string') world.clusters[next].alive = !world.clusters[next].alive;
          else if (next !== undefined) driver.setSpec(next);
        };
        await driver.until('all random events', () => left.length === 0);
        for (const name of CLUSTERS) world.clusters[name].alive = true;
        // The user restarts a stopped schedule, as SyncStopped advises.
        driver.beforeEffect = (what) => {
          beforeEffect(what);
          for (const name of CLUSTERS)
            driver.volSync.sites[name].isStopped &&= world.works[name]?.prepareForFinalSync === true;
        };
        await runAcceptingReversals(driver, () => {
          // A workflow that was lost does not know that a test has used up the snapshot. The user goes back.
          const { stuck, running } = driver.placement.state;
          const back = failoverSpec(running?.record.home as ModelClusterName);
          if (stuck?.reason === 'SnapshotMissing' && world.spec.failoverCluster !== back.failoverCluster)
            driver.setSpec(back);
        });
        if (driver.step() === 'T1') {
          driver.setSpec(failoverSpec(driver.placement.state.running?.record.target as ModelClusterName));
          await runAcceptingReversals(driver);
        }
        driver.setSpec(relocateSpec(to));
        await runAcceptingReversals(driver);
        expectProtectedOn(driver, to, 'synced', driver.writes.slice(-30).join('\n'));
      },
    );
    const cases = process.env.DROVER_PLACEMENT_CASES;
    const size = cases === undefined ? { numRuns: 100, seed: 1 } : { numRuns: Number(cases) };
    await fc.assert(property, { ...size, examples: RARE_HISTORIES });
  },
);
