/**
 * Generated histories of one placement. Each event is chosen among those that can happen at that moment, and is timed by
 * the steps of the running plan, so that few cases reach deep interleavings.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createPlacementDriver } from './driver.js';
import { PlacementHistory, type Script } from './history.js';
import {
  DEPLOY_SPEC,
  failoverSpec,
  healthyOn,
  relocateSpec,
  runUntilStable,
  summarizePlacement,
  testFailoverSpec,
} from './scenarios.js';
import { createVolSyncModel, type VolSyncModel } from './volsync-model.js';
import { CLUSTERS, createPlacementWorld, peerOf, type ModelClusterName } from './world.js';

const { DROVER_PLACEMENT_CASES: cases, DROVER_FUZZ_SEED: seed = '1' } = process.env;

type Choice = [weight: number, happen: () => void];

interface GeneratedEvent {
  /** Selects one of the weighted choices. */
  pick: number;
  /** The steps, and then the effects, that pass until the next event. */
  steps: number;
  /** Replaces `steps` after an event that found no plan running, so that the next one can hit any step. */
  stepsFromRest: number;
  effects: number;
  losesWorkflow: boolean;
}

const generateEvent = (steps: readonly number[], lostPercent: number): fc.Arbitrary<GeneratedEvent> =>
  fc.record({
    pick: fc.nat(999),
    steps: fc.constantFrom(...steps),
    stepsFromRest: fc.constantFrom(1, 1, 2, 2, 3, 3, 4, 4, 5, 6, 7, ...steps.filter((count) => count > 7)),
    effects: fc.nat(2),
    losesWorkflow: fc.nat(99).map((roll) => roll >= 100 - lostPercent),
  });

function choose(choices: readonly Choice[], pick: number): void {
  let left = (pick / 1000) * choices.reduce((sum, [weight]) => sum + weight, 0);
  choices.find(([weight]) => (left -= weight) < 0)?.[1]();
}

/** Edits that change what the spec requests, and the deletion. */
function listRequests(history: PlacementHistory): Choice[] {
  const { world, driver, primary } = history;
  const { action, failoverCluster, preferredCluster, dryRun } = world.spec;
  const isIdle = driver.step() === undefined;
  const weigh = (weight: number, to: string, isRequested: boolean): number =>
    isRequested ? 0 : weight / (isIdle && to === primary ? 10 : 1);
  return [
    ...CLUSTERS.flatMap((to): Choice[] => [
      [
        weigh(isIdle ? 6 : 4, to, action === 'Relocate' && preferredCluster === to) * (isIdle ? 2 : 1),
        () => history.request(relocateSpec(to)),
      ],
      [
        weigh(6, to, action === 'Failover' && failoverCluster === to && dryRun !== true),
        () => history.request(failoverSpec(to)),
      ],
    ]),
    [dryRun === true ? 0 : 1, () => history.request(testFailoverSpec(peerOf(primary)))],
    [dryRun === true ? 6 : 0.5, () => history.request(DEPLOY_SPEC)],
    [
      world.deleting ? 0 : isIdle ? 0.5 : driver.placement.state.running?.base ? 10 : 2,
      () => history.deleteObject(),
    ],
  ];
}

/** Commits, syncs of earlier ones, and the cancellation of a run. */
function listAutomationEvents(history: PlacementHistory): Choice[] {
  const { world, driver, commits, primary } = history;
  const peer = peerOf(primary);
  return [
    [6, () => history.sync(failoverSpec(peer))],
    [6, () => history.sync(relocateSpec(peer))],
    [4, () => history.sync(DEPLOY_SPEC)],
    ...commits.map((manifest): Choice => [12 / commits.length, () => history.sync(manifest)]),
    [driver.placement.state.handled < world.generation ? 20 : 0, () => history.cancel()],
  ];
}

/** Outages, and what a user does during them. */
function listOutageEvents(history: PlacementHistory): Choice[] {
  const { world, driver } = history;
  const isCalm = CLUSTERS.every((name) => world.clusters[name].alive);
  const isMoving = driver.step() !== undefined;
  const isStopped = CLUSTERS.every((name) => !world.clusters[name].workload);
  return [
    ...CLUSTERS.flatMap((name): Choice[] =>
      world.clusters[name].alive
        ? [[isCalm ? (isMoving ? 20 : 6) : 1, () => history.stopCluster(name)]]
        : [
            [2, () => history.startCluster(name)],
            [4, () => history.startCluster(name, 10)],
            [name === history.primary || isMoving ? 10 : 0, () => void history.evacuate(name)],
            [isMoving || world.deleting ? 12 : 0, () => history.abandonCluster(name)],
            [world.deleting ? 0 : isStopped ? 20 : 3, () => history.deleteObject()],
          ],
    ),
    [world.deleting && isMoving ? (isStopped ? 60 : 8) : 0, () => history.abandonPlan()],
  ];
}

/** Outages of the storage link, and the skip that a held failover advises. */
function listLinkEvents(history: PlacementHistory): Choice[] {
  const { world, driver, primary } = history;
  const [{ state, request }, { clusters }] = [driver.placement, world];
  const isHeld = state.volSync?.held?.generation === world.generation && state.heldCopy === undefined;
  return [
    [world.isLinkDown ? 1 : 12, () => history.toggleLink()],
    // The worst time to lose the primary is while its peer has no whole copy.
    [
      clusters[peerOf(primary)].resyncing && clusters[primary].alive ? 40 : 0,
      () => history.stopCluster(primary),
    ],
    [isHeld && request !== undefined ? 60 : 0, () => history.skipClaims()],
  ];
}

function* playEvents(
  history: PlacementHistory,
  events: readonly GeneratedEvent[],
  listChoices: () => Choice[],
): Script {
  for (const { pick, steps, stepsFromRest, effects, losesWorkflow } of events) {
    const isAtRest = history.driver.step() === undefined;
    history.checkReportedMove();
    choose(listChoices(), pick);
    if (losesWorkflow) history.loseWorkflow();
    yield* history.waitForSteps(isAtRest ? stepsFromRest : steps);
    for (let n = 0; n <= effects; n += 1) yield;
  }
}

/** Lets the placement come to rest, and accepts each loss that it waits for. */
function* finishRequests(history: PlacementHistory): Script {
  const { driver, world } = history;
  for (let effects = 0, calm = 0; calm < 4; effects += 1) {
    if (effects > 600) return history.violate('the placement does not come to rest');
    history.acceptLoss();
    // The rules have had time to see a stale request begin.
    if (effects > 40) history.renew();
    yield;
    const { state, request } = driver.placement;
    const isAtRest = [undefined, 'T1'].includes(driver.step()) && state.observed === world.generation;
    calm = !world.deleting && isAtRest && request === undefined ? calm + 1 : 0;
  }
}

/** A cluster stays down. The commands for an outage must bring the application to rest on the other. */
function* leaveCluster(history: PlacementHistory, lost: ModelClusterName): Script {
  const { driver, world } = history;
  const peer = world.clusters[peerOf(lost)];
  if (world.clusters[lost].alive) history.stopCluster(lost);
  if (!peer.alive) history.startCluster(peer.name);
  yield* history.waitForSteps(Infinity);
  history.checkReportedMove();
  const { running } = driver.placement.state;
  const { home, target, sequence = 'failover' } = running?.record ?? {};
  const isMove = ['failover', 'relocate'].includes(sequence);
  if (history.primary !== lost && !(isMove && [home, target].includes(lost))) return;
  // The bulk command may leave tests, withdrawn actions, plans in place and the plans of a deletion to the user.
  const hasDroppedDeploy =
    world.deleting && world.plans.at(-1)?.sequence === 'deploy' && world.plans.at(-1)?.done === 'Dropped';
  const isPlain =
    isMove &&
    !hasDroppedDeploy &&
    !world.spec.dryRun &&
    (!running || (!world.deleting && !!world.spec.action));
  if (!isPlain) history.request(failoverSpec(peer.name));
  const isRefused = isPlain && history.evacuate(lost) !== undefined;
  // A primary that has no decision, or is being stopped, must go through Secondary, which needs its peer (P4.4c).
  const { state, dataProtected } = peer.vrg ?? {};
  const isUsable = state === 'Secondary' ? dataProtected : state === 'Primary' && peer.workload;
  yield* history.waitForSteps(Infinity);
  history.abandonCluster(lost);
  yield* history.waitForSteps(Infinity);
  // F10 cannot be abandoned, but the application is released by then.
  if (isUsable && (isRefused || !peer.workload || ![undefined, 'F10'].includes(driver.step()))) {
    history.violate(`P28: the application does not come to rest on ${peer.name} while ${lost} is lost`);
  }
}

/** Every cluster returns. Unless it is deleted, the application must then relocate. */
function* recover(history: PlacementHistory, to: ModelClusterName): Script {
  const { driver, world } = history;
  for (const name of CLUSTERS) if (!world.clusters[name].alive) history.startCluster(name, 10);
  if (world.isLinkDown) history.toggleLink();
  yield* finishRequests(history);
  if (driver.step() === 'T1') {
    history.request(failoverSpec(peerOf(history.primary)));
    yield* finishRequests(history);
  }
  history.request(relocateSpec(to));
  yield* finishRequests(history);
}

function expectSafeEnd(history: PlacementHistory, to: ModelClusterName): void {
  const { world, rescue, log } = history;
  const found = summarizePlacement(world);
  const violations = history.listViolations();
  const at = `\n${log.join('\n')}\n`;
  expect(violations, at).toEqual([]);
  if (!world.deleting) return expect({ ...found, violations }, at).toEqual(healthyOn(to));
  if (history.hasAbandonedPlan || history.abandoned.size === CLUSTERS.length) return;
  expect(found.decisions, at).toEqual([expect.any(String)]);
  const hasBegun = world.plans.some(
    ({ generation, home, target }) =>
      generation === rescue?.generation && target === rescue.to && home !== target,
  );
  if (hasBegun) expect(found.decisions, at).toEqual([rescue?.to]);
}

async function expectSafeHistory(
  to: ModelClusterName,
  script: (history: PlacementHistory) => Script,
  volSync?: VolSyncModel,
): Promise<void> {
  const driver = createPlacementDriver({ ...createPlacementWorld(), volSync });
  await runUntilStable(driver);
  const history = new PlacementHistory(driver);
  await history.play(
    (function* () {
      yield* script(history);
      yield* recover(history, to);
    })(),
  );
  expectSafeEnd(history, to);
}

/** A new epoch resumes a deploy, both clusters stop, and the placement is deleted. */
const DELETED_IN_RESUMED_DEPLOY: GeneratedEvent[] = [
  { pick: 903, steps: 0, stepsFromRest: Infinity, effects: 1, losesWorkflow: true },
  { pick: 527, steps: 2, stepsFromRest: 5, effects: 0, losesWorkflow: true },
  { pick: 906, steps: 0, stepsFromRest: 7, effects: 2, losesWorkflow: false },
  { pick: 557, steps: 0, stepsFromRest: 2, effects: 1, losesWorkflow: false },
  { pick: 100, steps: Infinity, stepsFromRest: Infinity, effects: 2, losesWorkflow: false },
  { pick: 993, steps: Infinity, stepsFromRest: 3, effects: 0, losesWorkflow: false },
];

/** A relocation is abandoned during a deletion while both clusters are down, and a new epoch adopts it. */
const ADOPTED_AFTER_ABANDON: GeneratedEvent[] = [
  { pick: 393, steps: Infinity, stepsFromRest: 4, effects: 0, losesWorkflow: false },
  { pick: 973, steps: 2, stepsFromRest: 7, effects: 0, losesWorkflow: false },
  { pick: 211, steps: Infinity, stepsFromRest: 3, effects: 1, losesWorkflow: false },
  { pick: 101, steps: 4, stepsFromRest: Infinity, effects: 1, losesWorkflow: true },
  { pick: 269, steps: 1, stepsFromRest: 7, effects: 2, losesWorkflow: false },
  { pick: 154, steps: 4, stepsFromRest: Infinity, effects: 1, losesWorkflow: false },
  { pick: 791, steps: 2, stepsFromRest: 5, effects: 0, losesWorkflow: false },
  { pick: 602, steps: 2, stepsFromRest: Infinity, effects: 2, losesWorkflow: true },
];

const cluster = fc.constantFrom(...CLUSTERS);
const sized = (numRuns: number) => ({
  numRuns: Number(cases ?? numRuns),
  seed: Number(seed),
  // A bias toward small numbers would distort the weights.
  unbiased: true,
  endOnFailure: process.env.DROVER_MODEL_SHRINK_SECONDS === '0',
});

it(
  'keeps the volumes and one workload when requests, a deletion and lost workflows interrupt each other [P4.4] [P9.3] [P12.1]',
  { timeout: 1_800_000 },
  async () => {
    const events = fc.array(generateEvent([0, 1, 1, 1, 2, 3, 4, 5], 35), { minLength: 3, maxLength: 6 });
    const property = fc.asyncProperty(events, cluster, (generated, to) =>
      expectSafeHistory(to, (history) => playEvents(history, generated, () => listRequests(history))),
    );
    await fc.assert(property, sized(800));
  },
);

it(
  'keeps the last copy through outages, abandons and deletions, and can leave a lost cluster [P9.4] [P12.6] [P12.7] [P29.3]',
  { timeout: 1_800_000 },
  async () => {
    const events = fc.array(generateEvent([1, 2, 4, 6, Infinity, Infinity], 5), {
      minLength: 1,
      maxLength: 8,
    });
    const property = fc.asyncProperty(
      events,
      fc.option(cluster, { freq: 2 }),
      cluster,
      (generated, lost, to) =>
        expectSafeHistory(to, function* (history) {
          yield* playEvents(history, generated, () => [
            ...listRequests(history),
            ...listOutageEvents(history),
          ]);
          if (lost !== null && !history.hasAbandonedPlan) yield* leaveCluster(history, lost);
        }),
    );
    await fc.assert(property, { ...sized(500), examples: [[ADOPTED_AFTER_ABANDON, null, 'east']] });
  },
);

it(
  'starts no request that was cancelled, or that a sync repeats [P9.5] [P9.6] [P15.3]',
  { timeout: 1_800_000 },
  async () => {
    const events = fc.array(generateEvent([0, 2, Infinity, Infinity, Infinity], 10), {
      minLength: 4,
      maxLength: 9,
    });
    const property = fc.asyncProperty(events, cluster, (generated, to) =>
      expectSafeHistory(to, (history) =>
        playEvents(history, generated, () =>
          [listRequests, listAutomationEvents, listOutageEvents].flatMap((list) => list(history)),
        ),
      ),
    );
    await fc.assert(property, { ...sized(200), examples: [[DELETED_IN_RESUMED_DEPLOY, 'west']] });
  },
);

it(
  'loses only what the user has accepted when an application has VolSync claims [P9.5] [P19.9] [P29.3]',
  { timeout: 1_800_000 },
  async () => {
    const events = fc.array(generateEvent([2, 4, Infinity, Infinity, Infinity], 0), {
      minLength: 4,
      maxLength: 8,
    });
    const property = fc.asyncProperty(events, cluster, (generated, to) =>
      expectSafeHistory(
        to,
        (history) =>
          playEvents(history, generated, () =>
            [listRequests, listOutageEvents, listLinkEvents].flatMap((list) => list(history)),
          ),
        createVolSyncModel('app/files'),
      ),
    );
    await fc.assert(property, sized(300));
  },
);
