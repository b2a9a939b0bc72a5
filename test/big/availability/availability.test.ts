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
import { table } from '../../../client/cli/core/render/table.js';
import { startRecorder } from '../../support/recorder.js';
import type { Recorder } from '../../support/recorder.js';
import { openStack } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { tell } from '../sizes.js';
import { checkOnce, drive, prepareLane, SHAPES } from './lanes.js';
import type { Shape, Timed } from './lanes.js';
import { ROLES, startReplicas } from './replicas.js';
import type { Replicas, Role } from './replicas.js';

const seconds = (name: string, fallback: number): number => Number(process.env[name] ?? fallback) * 1000;
/** The period without kills, which measures the usual duration of a run. */
const CALM_MS = seconds('DROVER_BIG_CALM_SECONDS', 40);
const KILLING_MS = seconds('DROVER_BIG_KILLING_SECONDS', 240);
/** Concurrent runs of each shape. */
const LANES = 2;
/**
 * The maximum delay that a kill may cause, by shape: 6 s for the heartbeat timeout, 0.5 s until the retry, 1.5 s each
 * until another worker can take over the stage and the run from the dead worker's sticky queue, and a margin for a busy
 * machine. A Wait heartbeats less often.
 */
const BOUND_MS: Record<Shape, number> = { calls: 12_000, object: 12_000, job: 12_000, wait: 35_000 };
/** How long a killed process stays down, so that the other replica has to take over. */
const AWAY_MS = { least: 6_000, most: 14_000 };
/** The pause after a restart, so that a run is affected by at most one kill. */
const REST_MS = { least: 10_000, most: 16_000 };

interface Kill {
  role: Role;
  name: string;
  at: number;
}

let replicas: Replicas;
let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  recorder = await startRecorder();
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-availability-'));
  replicas = await startReplicas({ dataDir, count: 2, log: tell });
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
    const role = pick(ROLES);
    const victim = pick(replicas.of(role));
    victim.hold();
    kills.push({ role, name: victim.name, at: Date.now() });
    await victim.kill('SIGKILL');
    await sleep(between(AWAY_MS));
    victim.release();
    await victim.whenReady();
    await sleep(between(REST_MS));
  }
  return kills;
}

const took = ({ from, to }: Timed): number => to - from;
const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
const inSeconds = (ms: number): string => (ms / 1000).toFixed(1);

/** How much longer than usual a run took. */
const waited = (run: Timed, usual: ReadonlyMap<Shape, number>): number =>
  Math.max(0, took(run) - (usual.get(run.shape) ?? 0));

describe('two bridges and two workers', () => {
  it('continue every run when killed at random, without long delays, lost runs or repeated effects [S5.53]', async () => {
    const runs: Timed[] = [];
    let isOver = false;
    const lanes = SHAPES.flatMap((shape) =>
      Array.from({ length: LANES }, (_, index) => ({ shape, plan: `${shape}-${index}` })),
    );
    await Promise.all(lanes.map(({ shape, plan }) => prepareLane(stack, recorder, shape, plan)));
    const driving = Promise.all(
      lanes.map((lane) =>
        drive(stack, { ...lane, isOver: () => isOver, onEnd: (run) => void runs.push(run) }),
      ),
    );
    await Promise.race([driving, sleep(CALM_MS)]);
    const calm = runs.splice(0);
    const usual = new Map(
      SHAPES.map((shape) => [shape, median(calm.filter((run) => run.shape === shape).map(took))]),
    );
    const kills = await killAtRandom(Date.now() + KILLING_MS);
    isOver = true;
    await driving;

    for (const line of tableOf(runs, usual, kills)) tell(line);
    expect(kills.length).toBeGreaterThanOrEqual(Math.floor(KILLING_MS / 40_000));
    for (const run of [...calm, ...runs]) await checkOnce(stack, recorder, run);
    const late = runs
      .filter((run) => waited(run, usual) > BOUND_MS[run.shape])
      .map((run) => `${run.execution.metadata.name} (${run.shape}): ${inSeconds(waited(run, usual))} s`);
    expect(late).toEqual([]);
  });
});

/** Finds the first kill that affected a run. A Wait can also be affected by an earlier kill that is detected late. */
const metBy = ({ shape, from, to }: Timed, kills: readonly Kill[]): Kill | undefined =>
  kills.find(({ at }) => from - (shape === 'wait' ? BOUND_MS.wait : 0) <= at && at <= to);

/** Formats the delays by killed role and run shape. */
function tableOf(
  runs: readonly Timed[],
  usual: ReadonlyMap<Shape, number>,
  kills: readonly Kill[],
): string[] {
  const rows = ROLES.flatMap((role) =>
    SHAPES.map((shape) => {
      const met = runs.filter((run) => run.shape === shape && metBy(run, kills)?.role === role);
      const waits = met.map((run) => waited(run, usual));
      const of = kills.filter((kill) => kill.role === role).length;
      return [
        role,
        String(of),
        shape,
        inSeconds(usual.get(shape) ?? 0),
        String(met.length),
        inSeconds(median(waits)),
        inSeconds(Math.max(0, ...waits)),
        String(BOUND_MS[shape] / 1000),
      ];
    }),
  );
  const header = ['KILLED', 'TIMES', 'SHAPE', 'USUAL s', 'AFFECTED', 'DELAY s', 'MAX DELAY s', 'LIMIT s'];
  return table(header, rows);
}
