/** A failover and its failback are created together, and two bridges start them. `DROVER_MODEL_CASES` is the number of pairs. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { hasStarted, isOpenRun } from '../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import { startReplica, type Replica } from '../bridge/replica.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { http, openStack, poll, type Stack } from '../support/stack.js';

const PAIRS = Number(process.env.DROVER_MODEL_CASES ?? 12);
const AT_ONCE = 25;
const SITES = ['a', 'b'] as const;
type Site = (typeof SITES)[number];

let stack: Stack;
let recorder: Recorder;
let replica: Replica;
beforeAll(async () => {
  [stack, recorder, replica] = await Promise.all([
    openStack('opposite'),
    startRecorder(),
    startReplica({ flags: ['--silence=60s'] }),
  ]);
});
afterAll(() => Promise.all([replica.stop(), recorder.close(), stack.close()]));

/** The periods have no common factor, so the properties vary independently. */
function describePair(index: number) {
  const modeOf = (bit: number) => (((index % 4) & bit) === 0 ? 'Planned' : 'Emergency');
  return {
    id: `pair${index}`,
    modes: { a: modeOf(1), b: modeOf(2) } as const,
    naming: [['a', 'b'], ['a'], ['b']][index % 3],
    isNested: index % 5 === 4,
    /** Each run waits between its stop and its start, so two that are both admitted leave both sites running. */
    isGated: index % 7 < 4,
  };
}
type Pair = ReturnType<typeof describePair>;

async function createPlans({ id, naming, isNested, isGated }: Pair, site: Site): Promise<void> {
  const other = site === 'a' ? 'b' : 'a';
  const name = `${id}-to-${site}`;
  const stop = http('stop', `${recorder.url}/${id}/stop/${other}${isGated ? '?held' : ''}`, {
    timeout: '5m',
  });
  await stack.simplePlan(name, [stop, http('start', `${recorder.url}/${id}/start/${site}`)], {
    plan: { reversedBy: naming.includes(site) ? [`${id}-to-${other}`] : undefined },
  });
  if (isNested) await stack.simplePlan(`${name}-outer`, [{ name: 'move', type: 'Plan', plan: { name } }]);
}

/** @returns false if admission has refused it for the opposite run */
const create = ({ id, modes, isNested }: Pair, site: Site): Promise<boolean> =>
  stack.execute(`${id}-to-${site}${isNested ? '-outer' : ''}`, { runMode: modes[site] }).then(
    () => true,
    (error: unknown) => {
      expect(String(error)).toContain('moves the other way');
      return false;
    },
  );

const list = async <T>(kind: string): Promise<T[]> =>
  (await stack.kube.list<T>({ apiVersion: API_VERSION, kind }, { namespace: stack.namespace })).items;

const movesOf = (runs: DRPlanExecution[], { id }: Pair): DRPlanExecution[] =>
  runs.filter(({ spec }) => SITES.some((site) => spec.planRef === `${id}-to-${site}`));

function listRunningSites({ id }: Pair): string[] {
  const running = new Set<string>();
  for (const { path } of recorder.requests) {
    const [, pair, verb, site] = path.split('/');
    if (pair === id && verb === 'start') running.add(site);
    if (pair === id && verb === 'stop') running.delete(site);
  }
  return [...running];
}

async function playTogether(pairs: Pair[]): Promise<void> {
  // Only the executions must arrive together. A burst of definitions makes admission time out on a busy machine.
  for (const pair of pairs) await Promise.all(SITES.map((site) => createPlans(pair, site)));
  const admitted = await Promise.all(
    pairs.map((pair) => Promise.all(SITES.map((site) => create(pair, site)))),
  );
  const runs = await poll(
    () => list<DRPlanExecution>('DRPlanExecution'),
    (all) => {
      for (const [index, pair] of pairs.entries()) {
        const decided = movesOf(all, pair).filter((run) => hasStarted(run) || !isOpenRun(run));
        if (decided.length === admitted[index].filter(Boolean).length)
          for (const site of SITES) recorder.release(`/${pair.id}/stop/${site}`);
      }
      return !all.some(isOpenRun);
    },
  );
  for (const pair of pairs) {
    const moves = movesOf(runs, pair);
    const ends = moves.map(({ spec, status }) => [spec.planRef, status.phase, status.reason, status.message]);
    const context = JSON.stringify({ pair, ends });
    const succeeded = moves.filter(({ status }) => status.phase === 'Succeeded');
    const running = listRunningSites(pair);
    expect(running, context).toHaveLength(1);
    expect(
      succeeded.map(({ spec }) => spec.planRef),
      context,
    ).toContain(`${pair.id}-to-${running[0]}`);
    for (const { status } of moves)
      expect(['Succeeded', 'PlanBusy', 'Preempted'], context).toContain(
        status.phase === 'Succeeded' ? status.phase : status.reason,
      );
    // A Planned run may end before the signal reaches it. The Emergency run waits for that end, and has the last word.
    if (pair.isGated && succeeded.length > 1)
      expect(
        SITES.map((site) => pair.modes[site] === (site === running[0] ? 'Emergency' : 'Planned')),
        context,
      ).toEqual([true, true]);
    if (Object.values(pair.modes).includes('Emergency'))
      expect(
        succeeded.map(({ spec }) => spec.runMode),
        context,
      ).toContain('Emergency');
  }
}

it(
  `leaves one site running for each of ${PAIRS} pairs, and no lock [S5.67]`,
  { timeout: 300_000 + PAIRS * 5_000 },
  async () => {
    const pairs = Array.from({ length: PAIRS }, (_, index) => describePair(index));
    for (let first = 0; first < PAIRS; first += AT_ONCE)
      await playTogether(pairs.slice(first, first + AT_ONCE));
    await poll(
      () => list<DRPlan>('DRPlan'),
      (plans) => plans.every(({ status }) => (status.currentExecution ?? status.oppositeRuns) === undefined),
    );
    expect(await replica.writes()).toBeGreaterThan(0);
  },
);
