import { API_VERSION } from '../../api/core/group.js';
import { REPORT_STORED, REPORT_TYPE } from '../../api/plan/report/names.js';
import { reportNameOf, unpackReport } from '../../api/plan/report/stored.js';
import type { DRReport } from '../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { createRun, prepareRuns, watchRuns, whenEnded, withBenchTimeout } from '../lib/load.js';
import { withProgressStep } from '../lib/progress.js';
import type { PlannedRun } from '../peers/peer.js';

const ACTIONS_PER_WORKFLOW = 20;

const findStored = (object: KubeObject) =>
  (object as unknown as DRPlanExecution).status?.conditions?.find(({ type }) => type === REPORT_STORED);

export const reportScenario: Scenario = {
  name: 'report',
  summary: 'the signed report of a run of 2,000 actions',
  sizes: {
    workflows: { value: 100, meaning: `parallel workflows, each with ${ACTIONS_PER_WORKFLOW} calls` },
  },
  fresh: true,
  async run(bench) {
    const shape = { stages: 1, workflows: bench.size('workflows'), actions: ACTIONS_PER_WORKFLOW };
    const [run] = await prepareRuns(bench, { shape, count: 1 });
    if (run === undefined) throw new Error('no run was prepared');
    await enableReports(bench, run);
    const actions = shape.workflows * shape.actions;
    const { object, ms } = await withProgressStep(bench.progress, `${actions} actions and their report`, () =>
      withBenchTimeout(
        120_000 + actions * 500,
        () => 'the run or its report did not finish',
        runAndAwaitReport(bench, run),
      ),
    );
    const stored = findStored(object);
    if (stored?.status !== 'True') throw new Error(`the report was not stored: ${stored?.message}`);
    return [
      { name: 'stored after the run', value: ms / 1000, unit: 's', better: 'lower' },
      ...(await measureSizes(bench, object)),
    ];
  },
};

async function enableReports({ peer, system }: Bench, run: PlannedRun): Promise<void> {
  for (const { kind = '', metadata } of peer.plan(run).filter((object) => object.kind === 'DRPlan')) {
    const key = { apiVersion: API_VERSION, kind, namespace: run.namespace, name: metadata.name };
    await system.kube.patch(key, { spec: { report: {} } }, { kind: 'merge' });
  }
}

/** Measures from the terminal status to the final `ReportStored` condition, both as a watch receives them. */
async function runAndAwaitReport(bench: Bench, run: PlannedRun): Promise<{ object: KubeObject; ms: number }> {
  const watch = await watchRuns(bench, run.namespace);
  try {
    await createRun(bench, run);
    const ended = await whenEnded(bench, watch, run);
    if (bench.peer.phase(ended.object) !== 'succeeded') throw new Error(`run ${run.name} did not succeed`);
    const { object, at } = await watch.until(run.name, (now) => findStored(now)?.status !== 'Unknown');
    return { object, ms: at - ended.at };
  } finally {
    await watch.close();
  }
}

async function measureSizes({ system }: Bench, { metadata }: KubeObject): Promise<Figure[]> {
  const key = { ...REPORT_TYPE, namespace: metadata.namespace ?? '', name: reportNameOf(metadata) };
  const report = await system.kube.get<DRReport>(key);
  const files = report && unpackReport(report);
  if (report === undefined || files === undefined) throw new Error(`DRReport ${key.name} cannot be read`);
  const sizes = {
    'report.html': files.html.content.length,
    'report.json': files.json.content.length,
    DRReport: JSON.stringify(report.spec).length,
  };
  return Object.entries(sizes).map(([name, bytes]) => ({
    name: `${name} size`,
    value: bytes / 1024,
    unit: 'KiB',
    better: 'lower',
  }));
}
