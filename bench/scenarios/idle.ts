import { setTimeout as sleep } from 'node:timers/promises';
import type { Scenario } from '../lib/bench.js';
import { executeRuns, expectSuccess, prepareRuns } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { withProgressStep } from '../lib/progress.js';

/** Time for deferred work to finish after the last run. */
const CALM_MS = 15_000;

export const idleScenario: Scenario = {
  name: 'idle',
  summary: 'idle cost with 5,000 finished executions retained',
  sizes: {
    executions: { value: 5000, meaning: 'finished executions' },
    seconds: { value: 60, meaning: 'seconds to measure' },
  },
  fresh: true,
  once: true,
  async run(bench) {
    const count = bench.size('executions');
    const seconds = bench.size('seconds');
    const planned = await prepareRuns(bench, {
      shape: { stages: 1, actions: 1 },
      count,
      variants: Math.min(count, 500),
    });
    expectSuccess(
      bench,
      await executeRuns(bench, planned, {
        parallel: 24,
        limitMs: 120_000 + count * 1000,
        text: `running ${count} executions first`,
      }),
    );
    const { figures } = await withProgressStep(bench.progress, 'measuring while idle', async () => {
      await sleep(CALM_MS);
      return measureCosts(
        bench,
        { prefix: 'at rest,', runs: seconds / 60, per: 'a minute', ownWrites: 0, memory: true },
        () => sleep(seconds * 1000),
      );
    });
    return figures;
  },
};
