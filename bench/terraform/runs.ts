/** Measures the time and CPU that Drover adds to those of the engine. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Figure, Unit } from '../lib/figures.js';
import { readProcessUsage } from '../lib/processes.js';
import { median, sum } from '../lib/statistics.js';
import { watchRunners, type RunnerWatch } from './runners.js';
import type { TerraformBench } from './terraform-bench.js';

const POLL_MS = 10;
/** Work done just after a run has finished still counts toward it. */
const TAIL_MS = 500;

const THREE_RESOURCES = 'resource "terraform_data" "thing" { count = 3 }';
const lastEngineAt = ({ engines }: RunnerWatch): number =>
  Math.max(...[...engines.values()].map(({ to }) => to));

/** Measures several runs, one after the other. */
async function repeat<T>(
  site: TerraformBench,
  measure: (n: number, watch: RunnerWatch) => Promise<T>,
): Promise<T[]> {
  const all: T[] = [];
  for (let n = 0; n < site.bench.size('runs'); n += 1) {
    const watch = watchRunners(site.pids.worker, POLL_MS);
    all.push(await measure(n, watch).finally(() => watch.stop()));
  }
  return all;
}

async function planAndApply(site: TerraformBench, name: string, watch: RunnerWatch) {
  await site.workspace(name, THREE_RESOURCES);
  const [createdAt, cpuBefore] = [performance.now(), site.cpuSeconds()];
  await site.start(name);
  const pending = await site.reaches(name, 'apply_pending');
  const engineMs = sum([...watch.engines.values()].map(({ from, to }) => to - from));
  await sleep(TAIL_MS);
  watch.engines.clear();
  const approvedAt = performance.now();
  await site.request(name, 'approve', pending.object.status?.planDigest ?? '');
  const applied = await site.reaches(name, 'applied');
  await sleep(TAIL_MS);
  const runners = [...watch.runners.values()];
  const runnersCpu = sum(runners.map(({ cpuSeconds }) => cpuSeconds));
  return {
    toPending: pending.at - createdAt - engineMs,
    toEngine: Math.min(...[...watch.engines.values()].map(({ from }) => from)) - approvedAt,
    toApplied: applied.at - lastEngineAt(watch),
    cpu: site.cpuSeconds() - cpuBefore + runnersCpu,
    runnersCpu,
    runnerMiB: Math.max(...runners.map(({ peakMiB }) => peakMiB)),
  };
}

/** Measures runs that plan, approve and apply three resources. */
export async function measureTerraformRuns(site: TerraformBench): Promise<Figure[]> {
  const all = await repeat(site, (n, watch) => planAndApply(site, `apply-${n}`, watch));
  const figure = (name: string, key: keyof (typeof all)[number], unit: Unit): Figure => ({
    name,
    value: median(all.map((each) => each[key])),
    unit,
    better: 'lower',
  });
  return [
    figure('create to apply_pending beyond the engine', 'toPending', 'ms'),
    figure('approve to first engine', 'toEngine', 'ms'),
    figure('end of engine to applied', 'toApplied', 'ms'),
    figure('our CPU per run', 'cpu', 'CPU s'),
    figure('our CPU per run, both runners', 'runnersCpu', 'CPU s'),
    figure('runner memory peak', 'runnerMiB', 'MiB'),
    {
      name: 'server memory',
      value: (await readProcessUsage(site.pids.server))?.rssMiB ?? NaN,
      unit: 'MiB',
      better: 'lower',
    },
  ];
}

/** A chain of resources that each take the engine a while to plan, so that it can stop between any two. */
const SLOW_PLAN = Array.from(
  { length: 200 },
  (_, n) => `resource "terraform_data" "link${n}" {
    count      = 1
    input      = length(setproduct(range(150 + count.index), range(150)))
    depends_on = [${n === 0 ? '' : `terraform_data.link${n - 1}`}]
  }`,
).join('\n');

/** Measures runs that are cancelled while their engine is planning. */
export async function measureTerraformCancel(site: TerraformBench): Promise<Figure[]> {
  const times = await repeat(site, async (n, watch) => {
    const name = `cancel-${n}`;
    await site.workspace(name, SLOW_PLAN);
    await site.start(name);
    await site.reaches(name, 'planning');
    const cancelledAt = performance.now();
    await site.request(name, 'cancel', 'true');
    const { stage } = (await site.reaches(name, 'cancelled')).object.status ?? {};
    if (stage !== 'planning')
      site.bench.note(`${name} was at the stage ${stage} when the cancel request arrived`);
    return lastEngineAt(watch) - cancelledAt;
  });
  return [{ name: 'cancel to engine gone', value: median(times), unit: 'ms', better: 'lower' }];
}
