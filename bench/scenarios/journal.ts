import { existsSync } from 'node:fs';
import { mkdtemp, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { readJournalState } from '../../shared/records/journal-state.js';
import { systemNamespace } from '../../local/control-plane/system-namespace.js';
import { startJournalBucket, type JournalBucket } from '../../local/journal-bucket.js';
import { destroyEnvironment } from '../../local/lose-site.js';
import { pollUntil } from '../../runtime/poll.js';
import { stripServerFields } from '../../restore/restorable.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { installCommands } from '../lib/command.js';
import type { Figure } from '../lib/figures.js';
import {
  createRun,
  executeRuns,
  expectSuccess,
  forEachConcurrently,
  latencies,
  prepareRuns,
} from '../lib/load.js';
import { withProgressStep } from '../lib/progress.js';
import { median } from '../lib/statistics.js';
import type { PlannedRun } from '../peers/peer.js';
import { listAll, seedFinishedExecutions } from './retained.js';

const WARM_UP = 10;
const LIMIT_MS = 900_000;

export const journalScenario: Scenario = {
  name: 'journal',
  summary: '3x3 runs without a journal and with one in a bucket on loopback',
  sizes: { runs: { value: 20, meaning: 'runs in each of four rounds' } },
  needs: 'embedded',
  fresh: true,
  once: true,
  run: (bench) =>
    withBucket(async ({ env }) => {
      const times = { with: [] as number[], without: [] as number[] };
      // This order cancels a machine that slows down or warms up.
      for (const round of ['without', 'with', 'with', 'without'] as const) {
        await bench.system.embedded?.useJournal(
          round === 'with' ? { ...env, DROVER_JOURNAL_MODE: 'Required' } : { DROVER_JOURNAL_URL: '' },
        );
        const runs = await prepareRuns(bench, {
          shape: { stages: 3, actions: 3 },
          count: WARM_UP + bench.size('runs'),
        });
        const ended = await executeRuns(bench, runs, {
          parallel: 1,
          limitMs: LIMIT_MS,
          text: `${round} a journal`,
        });
        expectSuccess(bench, ended);
        times[round].push(...latencies(ended.slice(WARM_UP)));
      }
      return [
        { name: '3x3 without', value: median(times.without), unit: 'ms', better: 'lower' },
        { name: '3x3 with', value: median(times.with), unit: 'ms', better: 'lower' },
        {
          name: 'with against without',
          value: median(times.with) / median(times.without),
          unit: 'times',
          better: 'lower',
        },
      ];
    }),
};

export const takeoverScenario: Scenario = {
  name: 'takeover',
  summary: 'a standby takes over 500 plans and 5,000 finished runs, and continues an interrupted one',
  sizes: {
    plans: { value: 500, meaning: 'plans; one is run, the others are copies of it' },
    each: { value: 10, meaning: 'finished executions per plan' },
    applied: { value: 100, meaning: 'percent of the plans that the standby has already' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  run: (bench) =>
    withBucket(async (bucket) => {
      const env = { ...bucket.env, DROVER_JOURNAL_MODE: 'Required' };
      await seedFinishedExecutions(bench);
      await bench.system.embedded?.useJournal(env);
      await waitFor(bench, 'the first copy', async () =>
        (await readdir(bucket.folder)).some((claim) => existsSync(join(bucket.folder, claim, 'complete'))),
      );
      const run = await interruptRun(bench);
      const [workflows, plans] = [await listAll(bench, 'DRWorkflow'), await listAll(bench, 'DRPlan')];

      const standby = await bench.withFreshSystem();
      const { kube, embedded } = standby.system;
      await embedded?.useJournal({ ...env, DROVER_STANDBY: 'true' });
      for (const name of new Set(plans.map(({ metadata }) => metadata.namespace ?? '')))
        await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
      for (const objects of [workflows, plans.slice(0, (plans.length * bench.size('applied')) / 100)])
        await forEachConcurrently(objects, (object) => kube.create(stripServerFields(object)));
      await waitFor(standby, 'the standby', async () =>
        (await listAll(standby, 'DRPlan')).every(({ status }) => status !== undefined),
      );
      return measureTakeover(standby, run);
    }),
};

async function withBucket(measure: (bucket: JournalBucket) => Promise<Figure[]>): Promise<Figure[]> {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-bench-bucket-'));
  try {
    return await measure(await startJournalBucket(dataDir));
  } finally {
    await destroyEnvironment(dataDir);
  }
}

export async function waitFor(
  { progress }: Bench,
  what: string,
  isDone: () => boolean | Promise<boolean>,
): Promise<void> {
  const poll = (): Promise<boolean> => pollUntil(isDone, Boolean, { timeoutMs: LIMIT_MS, everyMs: 200 });
  if (!(await withProgressStep(progress, `waiting for ${what}`, poll)))
    throw new Error(`timed out waiting for ${what}`);
}

async function interruptRun(bench: Bench): Promise<PlannedRun> {
  const [run] = await prepareRuns(bench, {
    shape: { stages: 1, actions: 2, delay: 5000 },
    count: 1,
    prefix: 'interrupted',
  });
  if (run === undefined) throw new Error('no run was prepared');
  bench.recorder.clear();
  await createRun(bench, run);
  await waitFor(bench, 'the first action', () => bench.recorder.calls.length > 0);
  for (const name of ['worker', 'bridge'] as const) await bench.system.embedded?.kill(name);
  bench.recorder.clear();
  return run;
}

async function measureTakeover(bench: Bench, { name, namespace }: PlannedRun): Promise<Figure[]> {
  const { system, recorder } = bench;
  const commands = await installCommands();
  const common = ['--yes', '--data-dir', dirname(system.kubeconfig)];
  const begun = performance.now();
  const continueRun = async (): Promise<number> => {
    await waitFor(bench, 'the site to be active', async () =>
      ['Restoring', 'Active'].includes(
        (await readJournalState(system.kube, systemNamespace)).site.phase ?? '',
      ),
    );
    await commands.run([
      'continue',
      name,
      '-n',
      namespace,
      '--skip',
      '0/0/0',
      '--reason',
      'it has arrived',
      ...common,
    ]);
    await waitFor(bench, 'the next action', () => recorder.calls.length > 0);
    return (recorder.calls[0]?.at ?? NaN) - begun;
  };
  const [takeover, nextMs] = await withProgressStep(bench.progress, 'taking over', () =>
    Promise.all([commands.run(['takeover', ...common]), continueRun()]),
  );
  await commands.close();
  return [
    { name: 'takeover to the next action', value: nextMs / 1000, unit: 's', better: 'lower' },
    { name: 'whole takeover', value: takeover.ms / 1000, unit: 's', better: 'lower' },
    { name: 'takeover memory peak', value: takeover.peakMiB, unit: 'MiB', better: 'lower' },
    { name: 'executions afterwards', value: (await listAll(bench, 'DRPlanExecution')).length, unit: 'runs' },
  ];
}
