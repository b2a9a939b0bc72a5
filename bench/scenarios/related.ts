import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION } from '../../api/core/group.js';
import { isOpenRun } from '../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { pollUntil } from '../../runtime/poll.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { prepareRuns } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { withProgressStep } from '../lib/progress.js';
import type { PlannedRun } from '../peers/peer.js';
import { copies, listAll, waitForWatchCache } from './retained.js';

const FEW = 50;
const WARM_UP = 15;
const SETTLE_MS = 10_000;

export const relatedScenario: Scenario = {
  name: 'related',
  summary:
    "the bridge's CPU for a run and its revert, among 50 and 5,000 finished executions of the same plan",
  sizes: {
    executions: { value: 5000, meaning: 'finished executions' },
    runs: { value: 40, meaning: 'runs to measure' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { embedded } = bench.system;
    const [plan] = await prepareRuns(bench, { shape: { stages: 1, actions: 1 }, count: 1 });
    if (embedded === undefined || plan === undefined)
      throw new Error('writing to etcd requires the local environment');
    await runAndRevert(bench, plan, 'original', 1);
    await sleep(SETTLE_MS);
    const finished = [...copies(await listAll(bench, 'DRPlanExecution'), bench.size('executions') / 2)];
    const measureAmong = (label: string, added: typeof finished): Promise<number> =>
      withProgressStep(bench.progress, `measuring among ${label}`, async () => {
        await embedded.stop('bridge');
        await embedded.seedEtcd(added);
        await waitForWatchCache(bench);
        await embedded.restore();
        await runAndRevert(bench, plan, `warm-${label}`, WARM_UP);
        await sleep(SETTLE_MS);
        const runs = bench.size('runs');
        const { figures } = await measureCosts(bench, { prefix: '', runs, ownWrites: 2 * runs }, () =>
          runAndRevert(bench, plan, label, runs),
        );
        return figures.find(({ name, unit }) => unit === 'CPU s' && name.endsWith(', bridge'))?.value ?? NaN;
      });
    const few = await measureAmong('few', finished.slice(0, FEW));
    const many = await measureAmong('many', finished.slice(FEW));
    return [
      { name: 'among few', value: few, unit: 'CPU s', better: 'lower' },
      { name: 'among many', value: many, unit: 'CPU s', better: 'lower' },
      { name: 'many against few', value: many / few, unit: 'times', better: 'lower' },
    ];
  },
};

async function runAndRevert(
  { system: { kube } }: Bench,
  { namespace, name: planRef }: PlannedRun,
  prefix: string,
  count: number,
): Promise<void> {
  const type = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
  async function run(name: string, spec: object): Promise<void> {
    await kube.create({ ...type, metadata: { namespace, name }, spec: { planRef, ...spec } });
    const ended = await pollUntil(
      () => kube.get<DRPlanExecution>({ ...type, namespace, name }),
      (one) => one === undefined || !isOpenRun(one),
      { timeoutMs: 60_000, everyMs: 50 },
    );
    if (ended?.status?.phase !== 'Succeeded')
      throw new Error(`execution ${name} did not succeed: ${ended?.status?.message}`);
  }
  for (let index = 0; index < count; index += 1) {
    const name = `${prefix}-${index}`;
    await run(name, { operationType: 'Execute' });
    await run(`${name}-back`, { operationType: 'Revert', revertExecutionRef: name });
  }
}
