/**
 * Upgrades from the last release by replacing the components one at a time, during 50 runs of all shapes. Every run must
 * reach its expected phase without repeating an effect, and no old process may take a task of a new run.
 */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { forEachConcurrently } from '../../../bench/lib/load.js';
import { createRuns } from '../../../temporal/runs.js';
import { startRecorder } from '../../support/recorder.js';
import type { Recorder } from '../../support/recorder.js';
import { kill, repairStack } from '../../support/stack-processes.js';
import { condition, http, openStack } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { logResult } from '../../soak/sizes.js';
import { buildLastRelease, thisBuild } from './builds.js';
import type { Build } from './builds.js';
import { createFleet } from './fleet.js';
import type { Fleet } from './fleet.js';
import { checkUpgradeRun, prepareUpgradeRun, SHAPE_NAMES, formatOutcomeTable } from './shapes.js';
import type { UpgradeRun, PreparedUpgradeRun } from './shapes.js';

/** A run takes 15 s on an idle machine. */
const RUN_TIMEOUT_MS = 240_000;
const PARALLEL = 6;

let stack: Stack;
let recorder: Recorder;
let fleet: Fleet;
const current = await thisBuild();
const older = await buildLastRelease();

beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('rolling', { admission: 'disabled' }), startRecorder()]);
  await kill('bridge', 'worker');
});
afterEach(() => fleet.close());
afterAll(async () => {
  await repairStack();
  await recorder.close();
  await stack.temporal.connection.close();
});

/** Returns the release that started a run, and the builds whose processes took the tasks of the run and its stages. */
async function traceRun(execution: DRPlanExecution): Promise<{ release?: string; takenBy: Build[] }> {
  const workflowId = (await stack.get(execution)).status?.temporal?.workflowId ?? '';
  const pids = new Set<number>();
  const workflows: { workflowId: string; runId?: string }[] = [{ workflowId }];
  for (const one of workflows) {
    const { events } = await stack.temporal.workflow.getHandle(one.workflowId, one.runId).fetchHistory();
    for (const event of events ?? []) {
      const task = event.activityTaskStartedEventAttributes ?? event.workflowTaskStartedEventAttributes;
      // The identity of a process is PID@HOST.
      if (task) pids.add(parseInt(task.identity));
      const child = event.childWorkflowExecutionStartedEventAttributes?.workflowExecution;
      if (child) workflows.push(child);
    }
  }
  return {
    release: (await createRuns(stack.temporal).describe(workflowId))?.memo?.release,
    takenBy: [older, current].filter((build) => fleet.pidsOf(build).some((pid) => pids.has(pid))),
  };
}

it('keeps a new run waiting with NoWorker while only old workers are running [S8.21]', async () => {
  fleet = createFleet();
  await Promise.all([fleet.start('worker', older), fleet.start('bridge', current)]);
  await stack.simplePlan('waits', [http('call', `${recorder.url}/waits`)]);
  const execution = await stack.execute('waits');
  await stack.until(execution, (now) => condition(now, 'Progressing')?.reason === 'NoWorker', RUN_TIMEOUT_MS);
  expect(recorder.effects('/waits')).toBe(0);

  await fleet.start('worker', current);
  expect((await stack.ended(execution)).status?.phase).toBe('Succeeded');
  expect(recorder.effects('/waits')).toBe(1);
  expect(await traceRun(execution)).toEqual({ release: current.version, takenBy: [current] });
});

it.each([
  ['bridge', 'bridge', 'worker', 'worker'],
  ['worker', 'bridge', 'bridge', 'worker'],
] as const)(
  'loses, repeats and mixes nothing while it replaces %s, %s, %s and %s [S8.21]',
  async (...order) => {
    fleet = createFleet();
    for (const component of order) await fleet.start(component, older);
    const moments = ['before', ...order.map((component, index) => `${index + 1} ${component}`)];
    const ready: PreparedUpgradeRun[] = [];
    await forEachConcurrently(
      moments.flatMap((moment) => SHAPE_NAMES.map((shape) => ({ moment, shape }))),
      async ({ moment, shape }) => {
        const id = `${order[0]}s-${moment}-${shape}`.replaceAll(' ', '-');
        ready.push(await prepareUpgradeRun({ stack, recorder }, { moment, shape, id }));
      },
      PARALLEL,
    );
    const runs: UpgradeRun[] = [];
    for (const [index, moment] of moments.entries()) {
      if (index > 0) await fleet.replaceOne(order[index - 1], current);
      const due = ready.filter((one) => one.moment === moment);
      await forEachConcurrently(due, async (one) => void runs.push(await one.begin()), PARALLEL);
    }
    expect(runs).toHaveLength(moments.length * SHAPE_NAMES.length);

    const outcomes = await Promise.all(
      runs.map((run) => checkUpgradeRun({ stack, recorder }, run, RUN_TIMEOUT_MS)),
    );
    logResult(`from ${older.label}\n${formatOutcomeTable(outcomes, moments)}`);
    expect(
      outcomes.filter(({ lost, repeated, stuck }) => [...lost, ...repeated, ...stuck].length > 0),
    ).toEqual([]);

    const traces = await Promise.all(runs.map(({ execution }) => traceRun(execution)));
    const newRuns = traces.filter(({ release }) => release === current.version);
    expect(newRuns.length).toBeGreaterThanOrEqual(2 * SHAPE_NAMES.length);
    expect(newRuns.map(({ takenBy }) => takenBy)).toEqual(newRuns.map(() => [current]));
    // Otherwise no run has spanned the upgrade.
    expect(traces).toContainEqual({ release: older.version, takenBy: [older, current] });
  },
);
