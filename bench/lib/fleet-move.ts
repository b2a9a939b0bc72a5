/** Moves all applications of a fleet with one command, and measures that. */
import { isTerminalExecution } from '../../api/core/phase.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { EXECUTION_TYPE } from '../../client/shared/executions.js';
import type { Bench } from './bench.js';
import { costFigure, type Figure } from './figures.js';
import type { Fleet, SiteName } from './fleet.js';
import { countTaskTimeouts, historyFigures } from './history.js';
import { withBenchTimeout } from './load.js';
import { measureCosts } from './measure.js';
import { watchObjects, type ObjectWatch } from './object-watch.js';
import { readProcessUsage } from './processes.js';
import { timeProgressStep, withProgressStep } from './progress.js';

export interface FleetMove {
  name: string;
  from: SiteName;
  isEmergency?: true;
  /** A second bridge and worker share the moves, and the first worker is killed when half of them have ended. */
  losesWorker?: true;
}

/** The time ends when the workloads are ready. The costs include the rest of the runs, all of which must succeed. */
export async function measureFleetMove(bench: Bench, fleet: Fleet, move: FleetMove): Promise<Figure[]> {
  const { name, from, isEmergency, losesWorker } = move;
  const { progress, system } = bench;
  const runs = fleet.applications.length;
  const stopReplica = losesWorker && (await system.embedded?.addReplicas(1));
  const watch = await watchObjects<DRPlanExecution>(system.kube, EXECUTION_TYPE, undefined);
  const earlier = new Set(watch.objects.keys());
  const command = [
    'failover',
    '--from',
    from,
    '-A',
    '--yes',
    ...(isEmergency ? ['--run-mode', 'Emergency', '--reason', 'benchmark'] : []),
  ];

  async function run(): Promise<{ own: Figure[]; ended: DRPlanExecution[] }> {
    const began = performance.now();
    const [commandSeconds, readyAt, ended, share] = await Promise.all([
      timeProgressStep(progress, `${name}: drover failover`, () => fleet.drover(...command)),
      fleet.awaitReplicas(from === 'site-a' ? 'site-b' : 'site-a', 1).then(() => performance.now()),
      awaitSuccesses(watch, earlier, runs),
      losesWorker && killWorkerAfter(bench, awaitSuccesses(watch, earlier, runs / 2)),
    ]);
    const own = [
      costFigure(name, (readyAt - began) / 1000, 's'),
      costFigure(`${name} until all runs have ended`, (performance.now() - began) / 1000, 's'),
      costFigure(`${name} drover failover`, commandSeconds, 's'),
      ...(share === undefined ? [] : [costFigure(`${name} share of the busier one`, share, '')]),
    ];
    return { own, ended };
  }

  try {
    const options = { prefix: name, runs, per: 'per move', ownWrites: runs, memory: true };
    const { value, figures } = await measureCosts(bench, options, () =>
      withProgressStep(progress, `${name}: moving ${runs} applications`, () =>
        withBenchTimeout(fleet.limitMs, () => 'the runs did not end', run()),
      ),
    );
    // The costs of a killed worker can no longer be read.
    if (losesWorker) return value.own;
    const timeouts = costFigure(
      `${name} workflow task timeouts`,
      await countTaskTimeouts(bench, value.ended),
      '',
    );
    return [...value.own, ...figures, ...(await historyFigures(bench, name, value.ended)), timeouts];
  } finally {
    await Promise.all([watch.close(), stopReplica?.()]);
  }
}

function awaitSuccesses(
  watch: ObjectWatch<DRPlanExecution>,
  earlier: ReadonlySet<string>,
  count: number,
): Promise<DRPlanExecution[]> {
  const ended = new Map<string, DRPlanExecution>();
  return new Promise((resolve, reject) => {
    watch.onChange(({ object }) => {
      const { metadata, status } = object;
      if (earlier.has(metadata.name) || !isTerminalExecution(status?.phase)) return;
      if (status?.phase !== 'Succeeded') reject(new Error(`${metadata.name}: ${status?.message}`));
      if (ended.set(metadata.name, object).size >= count) resolve([...ended.values()]);
    });
  });
}

/** @returns the busier worker's share of the CPU time of both until then */
async function killWorkerAfter({ system }: Bench, moment: Promise<unknown>): Promise<number> {
  const pids = await system.pids();
  const readSeconds = async (name: string): Promise<number> =>
    (await readProcessUsage(pids[name] ?? 0))?.cpuSeconds ?? Number.NaN;
  const readBoth = (): Promise<[number, number]> =>
    Promise.all([readSeconds('worker'), readSeconds('worker-2')]);
  const [before] = await Promise.all([readBoth(), moment]);
  const after = await readBoth();
  await system.embedded?.kill('worker');
  const [first, second] = [after[0] - before[0], after[1] - before[1]];
  return Math.max(first, second) / (first + second);
}
