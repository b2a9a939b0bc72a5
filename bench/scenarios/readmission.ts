import { setTimeout as sleep } from 'node:timers/promises';
import { request } from 'undici';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { executeRuns, expectSuccess, prepareRuns } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { processAgeSeconds } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import type { LocalEnvironmentControl } from '../lib/system.js';
import type { PlannedRun } from '../peers/peer.js';

/** A bridge reconciles existing objects immediately. Any deferred work happens within this time. */
const SETTLE_MS = 15_000;
/** The same as the readiness timeout of `up`. */
const READY_MS = 150_000;

export const readmissionScenario: Scenario = {
  name: 'readmission',
  summary: 'the bridge starts with 500 plans and 1,400 finished executions',
  sizes: {
    plans: { value: 500, meaning: 'plans' },
    executions: { value: 1400, meaning: 'finished executions of those plans' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { embedded } = bench.system;
    if (embedded === undefined) throw new Error('restarting the bridge requires the local environment');
    await createFinishedExecutions(bench, {
      plans: bench.size('plans'),
      executions: bench.size('executions'),
    });
    await embedded.stop('bridge');
    return measureBridgeStart(bench, embedded);
  },
};

/** Starts a stopped bridge, and measures its time to readiness, its writes and their cost. */
export async function measureBridgeStart(
  bench: Bench,
  embedded: LocalEnvironmentControl,
  bridgeSettings?: Parameters<LocalEnvironmentControl['restore']>[0],
): Promise<Figure[]> {
  const { value: seconds, figures } = await withProgressStep(bench.progress, 'starting the bridge', () =>
    measureCosts(bench, { prefix: '', runs: 1, per: '', ownWrites: 0, memory: true }, async () => {
      const [at] = await Promise.all([
        whenReady(await embedded.readyUrl('bridge')),
        embedded.restore(bridgeSettings),
      ]);
      const { bridge = 0 } = await bench.system.pids();
      const age = (await processAgeSeconds(bridge)) ?? 0;
      const ready = age - (performance.now() - at) / 1000;
      await sleep(SETTLE_MS);
      return ready;
    }),
  );
  return [
    { name: 'bridge ready after', value: seconds, unit: 's', better: 'lower' },
    { name: 'writes of objects', value: objectWrites(figures), unit: 'requests', better: 'lower' },
    ...figures,
  ];
}

/**
 * Counts the writes to objects that the bridge manages. CRDs, RBAC and webhooks are excluded, because every start
 * reapplies them regardless of the number of objects.
 */
function objectWrites(figures: readonly Figure[]): number {
  return figures
    .filter(({ name }) =>
      /^API (POST|PUT|PATCH|APPLY|DELETE) (dr\w+|controllerrevisions|events)\b/.test(name),
    )
    .reduce((sum, { value }) => sum + value, 0);
}

/** Runs the plans repeatedly until there are enough executions. */
export async function createFinishedExecutions(
  bench: Bench,
  { plans, executions }: { plans: number; executions: number },
): Promise<void> {
  const planned = await prepareRuns(bench, { shape: { stages: 1, actions: 1 }, count: plans });
  let left = executions;
  for (let round = 0; left > 0; round += 1) {
    const inTurn = planned
      .slice(0, left)
      .map((run): PlannedRun => ({ ...run, name: `${run.name}-r${round}`, plan: run.name }));
    const ended = await executeRuns(bench, inTurn, {
      parallel: 24,
      limitMs: 120_000 + plans * 2000,
      text: `round ${round + 1}, ${left} executions remaining`,
    });
    expectSuccess(bench, ended);
    left -= ended.length;
  }
}

async function whenReady(url: string): Promise<number> {
  for (const end = Date.now() + READY_MS; Date.now() < end;) {
    const status = await request(url).then(
      async ({ statusCode, body }) => {
        await body.dump();
        return statusCode;
      },
      () => 0,
    );
    if (status === 200) return performance.now();
    await sleep(20);
  }
  throw new Error('the bridge did not become ready');
}
