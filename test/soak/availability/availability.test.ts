/**
 * Kills two bridges and two workers at random under load. No run may be lost, repeat an effect, or be delayed for
 * longer than it takes to detect the failure (30 s for a Wait). Admission is disabled, because there is no Service that
 * would route the API server to the other bridge.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { renderTextTable } from '../../../client/cli/core/render/table.js';
import { startRecorder } from '../../support/recorder.js';
import type { Recorder } from '../../support/recorder.js';
import { openStack } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { logResult } from '../sizes.js';
import { expectEffectsOnce, runPlanInLoop, createLoopPlan, RUN_SHAPES } from './run-loops.js';
import type { RunShape, TimedRun } from './run-loops.js';
import { REPLICA_ROLES, startReplicas } from './replicas.js';
import type { Replicas, ReplicaRole } from './replicas.js';

const seconds = (name: string, fallback: number): number => Number(process.env[name] ?? fallback) * 1000;
/** The period without kills, which measures the usual duration of a run. */
const BASELINE_MS = seconds('DROVER_BIG_CALM_SECONDS', 40);
const KILLING_MS = seconds('DROVER_BIG_KILLING_SECONDS', 240);
/** Concurrent runs of each shape. */
const RUNS_PER_SHAPE = 2;
/**
 * The maximum delay that a kill may cause, by shape: 6 s for the heartbeat timeout, 0.5 s until the retry, 1.5 s each
 * until another worker can take over the stage and the run from the dead worker's sticky queue, and a margin for a busy
 * machine. A Wait heartbeats less often.
 */
const MAX_DELAY_MS: Record<RunShape, number> = { calls: 12_000, object: 12_000, job: 12_000, wait: 35_000 };
/** How long a killed process stays down, so that the other replica has to take over. */
const DOWNTIME_MS = { least: 6_000, most: 14_000 };
/** The pause after a restart, so that a run is affected by at most one kill. */
const COOLDOWN_MS = { least: 10_000, most: 16_000 };

interface Kill {
  role: ReplicaRole;
  name: string;
  at: number;
}

let replicas: Replicas;
let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  recorder = await startRecorder();
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-availability-'));
  replicas = await startReplicas({ dataDir, count: 2, log: logResult });
  stack = await openStack('availability', { at: replicas });
});
afterAll(async () => {
  await stack?.close();
  await replicas?.close();
  await recorder?.close();
});

const between = ({ least, most }: { least: number; most: number }): number =>
  least + Math.random() * (most - least);
const pick = <T>(list: readonly T[]): T => list[Math.floor(Math.random() * list.length)]!;

/** Kills one process at a time until the deadline. */
async function killAtRandom(until: number): Promise<Kill[]> {
  const kills: Kill[] = [];
  while (Date.now() < until) {
    const role = pick(REPLICA_ROLES);
    const victim = pick(replicas.of(role));
    victim.hold();
    kills.push({ role, name: victim.name, at: Date.now() });
    await victim.kill('SIGKILL');
    await sleep(between(DOWNTIME_MS));
    victim.release();
    await victim.whenReady();
    await sleep(between(COOLDOWN_MS));
  }
  return kills;
}

const durationOf = ({ from, to }: TimedRun): number => to - from;
const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
const inSeconds = (ms: number): string => (ms / 1000).toFixed(1);

/** How much longer than usual a run took. */
const delayOf = (run: TimedRun, usual: ReadonlyMap<RunShape, number>): number =>
  Math.max(0, durationOf(run) - (usual.get(run.shape) ?? 0));

describe('two bridges and two workers', () => {
  it('continue every run when killed at random, without long delays, lost runs or repeated effects [S5.53]', async () => {
    const runs: TimedRun[] = [];
    let isOver = false;
    const loops = RUN_SHAPES.flatMap((shape) =>
      Array.from({ length: RUNS_PER_SHAPE }, (_, index) => ({ shape, plan: `${shape}-${index}` })),
    );
    await Promise.all(loops.map(({ shape, plan }) => createLoopPlan(stack, recorder, shape, plan)));
    const driving = Promise.all(
      loops.map((loop) =>
        runPlanInLoop(stack, { ...loop, isOver: () => isOver, onEnd: (run) => void runs.push(run) }),
      ),
    );
    await Promise.race([driving, sleep(BASELINE_MS)]);
    const baseline = runs.splice(0);
    const usual = new Map(
      RUN_SHAPES.map((shape) => [
        shape,
        median(baseline.filter((run) => run.shape === shape).map(durationOf)),
      ]),
    );
    const kills = await killAtRandom(Date.now() + KILLING_MS);
    isOver = true;
    await driving;

    for (const line of formatDelayTable(runs, usual, kills)) logResult(line);
    expect(kills.length).toBeGreaterThanOrEqual(Math.floor(KILLING_MS / 40_000));
    for (const run of [...baseline, ...runs]) await expectEffectsOnce(stack, recorder, run);
    const late = runs
      .filter((run) => delayOf(run, usual) > MAX_DELAY_MS[run.shape])
      .map((run) => `${run.execution.metadata.name} (${run.shape}): ${inSeconds(delayOf(run, usual))} s`);
    expect(late).toEqual([]);
  });
});

/** Finds the first kill that affected a run. A Wait can also be affected by an earlier kill that is detected late. */
const findFirstKill = ({ shape, from, to }: TimedRun, kills: readonly Kill[]): Kill | undefined =>
  kills.find(({ at }) => from - (shape === 'wait' ? MAX_DELAY_MS.wait : 0) <= at && at <= to);

/** Formats the delays by killed role and run shape. */
function formatDelayTable(
  runs: readonly TimedRun[],
  usual: ReadonlyMap<RunShape, number>,
  kills: readonly Kill[],
): string[] {
  const rows = REPLICA_ROLES.flatMap((role) =>
    RUN_SHAPES.map((shape) => {
      const affected = runs.filter((run) => run.shape === shape && findFirstKill(run, kills)?.role === role);
      const waits = affected.map((run) => delayOf(run, usual));
      const of = kills.filter((kill) => kill.role === role).length;
      return [
        role,
        String(of),
        shape,
        inSeconds(usual.get(shape) ?? 0),
        String(affected.length),
        inSeconds(median(waits)),
        inSeconds(Math.max(0, ...waits)),
        String(MAX_DELAY_MS[shape] / 1000),
      ];
    }),
  );
  const header = ['KILLED', 'TIMES', 'SHAPE', 'USUAL s', 'AFFECTED', 'DELAY s', 'MAX DELAY s', 'LIMIT s'];
  return renderTextTable(header, rows);
}
