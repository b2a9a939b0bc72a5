/**
 * Replaces the components one at a time during 50 runs of all shapes, as an upgrade and as a downgrade. Every run must
 * reach its expected phase without repeating an effect. Uses two builds of the current sources, and the last release.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { forEachConcurrently } from '../../../bench/lib/load.js';
import { createRuns } from '../../../temporal/runs.js';
import { startRecorder } from '../../support/recorder.js';
import type { Recorder } from '../../support/recorder.js';
import { kill, repairStack } from '../../support/stack-processes.js';
import { openStack } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { logResult } from '../../soak/sizes.js';
import { buildNextRelease, buildLastRelease, memoizeBuild, thisBuild } from './builds.js';
import type { Build } from './builds.js';
import { createFleet } from './fleet.js';
import type { Fleet } from './fleet.js';
import { checkUpgradeRun, prepareUpgradeRun, SHAPE_NAMES, formatOutcomeTable } from './shapes.js';
import type { UpgradeRun, UpgradeRunOutcome, PreparedUpgradeRun } from './shapes.js';

/** A run takes 15 s on an idle machine. */
const RUN_TIMEOUT_MS = 240_000;
const PARALLEL = 6;
/** The points of the rollout at which runs start, named after what has been replaced so far. */
const ROLLOUT_POINTS = ['none', 'one worker', 'workers', 'one bridge', 'all'] as const;

let stack: Stack;
let recorder: Recorder;
let fleet: Fleet;
const current = await thisBuild();
const next = memoizeBuild(buildNextRelease);
const older = memoizeBuild(buildLastRelease);

beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('rolling', { admission: 'disabled' }), startRecorder()]);
  await kill('bridge', 'worker');
});
afterAll(async () => {
  await repairStack();
  await recorder.close();
  await stack.temporal.connection.close();
});

/** Replaces all components one at a time while runs are active. */
async function rollOut(from: Build, to: Build): Promise<UpgradeRunOutcome[]> {
  fleet = createFleet();
  try {
    for (const component of ['bridge', 'worker', 'bridge', 'worker'] as const)
      await fleet.start(component, from);
    const ready: PreparedUpgradeRun[] = [];
    const wanted = ROLLOUT_POINTS.flatMap((moment) => SHAPE_NAMES.map((shape) => ({ moment, shape })));
    await forEachConcurrently(
      wanted,
      async ({ moment, shape }) => {
        const id = `${from.version}-${to.version}-${moment}-${shape}`.replaceAll(/[^a-z0-9-]+/g, '-');
        ready.push(await prepareUpgradeRun({ stack, recorder }, { moment, shape, id }));
      },
      PARALLEL,
    );
    const upgradeRuns: UpgradeRun[] = [];
    const begin = async (moment: string): Promise<void> => {
      const due = ready.filter((one) => one.moment === moment);
      await forEachConcurrently(due, async (one) => void upgradeRuns.push(await one.begin()), PARALLEL);
    };
    await begin('none');
    await fleet.replaceOne('worker', to);
    await begin('one worker');
    await fleet.replaceOne('worker', to);
    await begin('workers');
    await fleet.replaceOne('bridge', to);
    await begin('one bridge');
    await fleet.replaceOne('bridge', to);
    await begin('all');
    expect(upgradeRuns).toHaveLength(ROLLOUT_POINTS.length * SHAPE_NAMES.length);
    const outcomes = await Promise.all(
      upgradeRuns.map((run) => checkUpgradeRun({ stack, recorder }, run, RUN_TIMEOUT_MS)),
    );
    logResult(`from ${from.label} to ${to.label}\n${formatOutcomeTable(outcomes, ROLLOUT_POINTS)}`);
    await expectRunsChangedBuild(upgradeRuns, to);
    return outcomes;
  } finally {
    await fleet.close();
  }
}

/** Asserts that some of the earliest runs finished on the new build. Otherwise the test would prove nothing. */
async function expectRunsChangedBuild(upgradeRuns: readonly UpgradeRun[], to: Build): Promise<void> {
  const runs = createRuns(stack.temporal);
  const early = upgradeRuns.filter(({ moment }) => moment === 'none');
  const builds = await Promise.all(
    early.map(async ({ execution }) => {
      const { status } = await stack.get(execution);
      return (await runs.describe(status?.temporal?.workflowId ?? ''))?.build?.buildId ?? '';
    }),
  );
  const continued = builds.filter((build) => build.startsWith(`${to.version}-`));
  logResult(
    `${continued.length} of ${early.length} runs that started on the previous build finished on ${to.version}`,
  );
  expect(continued.length).toBeGreaterThan(0);
}

function expectNoProblems(outcomes: readonly UpgradeRunOutcome[]): void {
  const bad = outcomes.filter(
    ({ lost, repeated, stuck }) => lost.length + repeated.length + stuck.length > 0,
  );
  expect(bad).toEqual([]);
}

describe('a rolling update of all components during 50 runs', () => {
  it('loses, repeats and stalls nothing in a downgrade from the next release', async () => {
    expectNoProblems(await rollOut(await next(), current));
  });

  it('loses, repeats and stalls nothing in an upgrade from the last release', async () => {
    const from = await older();
    expectNoProblems(await rollOut(from, current));
  });

  it('loses, repeats and stalls nothing in a downgrade to the last release', async () => {
    const to = await older();
    expectNoProblems(await rollOut(current, to));
  });
});
