import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRPlanExecutionStatus } from '../../api/plan/types.js';
import { submitSteerRequest } from '../../client/shared/steering.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { withBenchTimeout } from '../lib/load.js';
import { watchObjects } from '../lib/object-watch.js';
import type { ObjectWatch } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';
import { median } from '../lib/statistics.js';

const PLAN = 'steered';
const LIMIT_MS = 60_000;
/** Lets the status updates of the previous step finish, so that they are not measured. */
const QUIET_MS = 1000;

/** A plan that calls the recorder. In every mode but Planned, it first waits for an hour. */
interface SteeredPlan {
  bench: Bench;
  namespace: string;
  runs: ObjectWatch<DRPlanExecution>;
}

export const steeringScenario: Scenario = {
  name: 'steering',
  summary: 'how soon a request takes effect, and how soon a real run starts during a drill',
  sizes: { runs: { value: 15, meaning: 'requests, and real runs with and without a drill' } },
  once: true,
  async run(bench) {
    const plan = await createPlan(bench);
    const times = { request: [] as number[], alone: [] as number[], beside: [] as number[] };
    const measure = async (): Promise<void> => {
      await measureStart(plan, 'warm-up');
      // Alternating keeps a drift of the machine out of the ratio.
      for (let index = 0; index < bench.size('runs'); index += 1) {
        times.alone.push(await measureStart(plan, `alone-${index}`));
        times.beside.push(await measureStartDuringDrill(plan, index));
        times.request.push(await measureRequest(plan, `skip-${index}`));
      }
    };
    try {
      await withProgressStep(
        bench.progress,
        'steering',
        measure,
        () => `${times.request.length}/${bench.size('runs')}`,
      );
    } finally {
      await plan.runs.close();
    }
    const [request, alone, beside] = [median(times.request), median(times.alone), median(times.beside)];
    return [
      { name: 'request to next action p50', value: request, unit: 'ms', better: 'lower' },
      { name: 'creation to first action p50', value: alone, unit: 'ms', better: 'lower' },
      { name: 'request against creation', value: request / alone, unit: 'times', better: 'lower' },
      {
        name: 'creation to first action, during a drill against alone',
        value: beside / alone,
        unit: 'times',
        better: 'lower',
      },
    ];
  },
};

async function createPlan(bench: Bench): Promise<SteeredPlan> {
  const {
    system: { kube },
    recorder,
  } = bench;
  const namespace = await bench.namespace();
  const create = (kind: string, spec: object): Promise<unknown> =>
    kube.create({ apiVersion: API_VERSION, kind, metadata: { name: PLAN, namespace }, spec });
  const plans = await watchObjects<DRPlan>(kube, { apiVersion: API_VERSION, kind: 'DRPlan' }, namespace);
  try {
    await create('DRWorkflow', {
      actions: [
        { name: 'wait', type: 'Wait', when: 'runMode != "Planned"', wait: { duration: '1h' } },
        { name: 'call', type: 'HTTP', http: { url: `${recorder.url}/{{ .executionName }}/call` } },
      ],
    });
    await create('DRPlan', {
      stages: [{ name: 's', workflows: [{ workflowRef: { name: PLAN } }] }],
      drill: { fence: {}, default: 'Skip' },
    });
    await withBenchTimeout(
      LIMIT_MS,
      () => 'the plan was not Ready',
      plans.until(PLAN, ({ status }) => status?.phase === 'Ready'),
    );
  } finally {
    await plans.close();
  }
  const runs = await watchObjects<DRPlanExecution>(
    kube,
    { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
    namespace,
  );
  return { bench, namespace, runs };
}

const startRun = ({ bench, namespace }: SteeredPlan, name: string, runMode: string): Promise<unknown> =>
  bench.system.kube.create({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: { name, namespace },
    spec: { planRef: PLAN, operationType: 'Execute', runMode, rerun: 'Allowed' },
  });

async function awaitStatus(
  { runs }: SteeredPlan,
  name: string,
  isDone: (status: DRPlanExecutionStatus) => boolean,
): Promise<void> {
  await withBenchTimeout(
    LIMIT_MS,
    () => `${name} made no progress`,
    runs.until(name, ({ status = {} }) => isDone(status)),
  );
  await sleep(QUIET_MS);
}

const hasEnded = ({ phase }: DRPlanExecutionStatus): boolean => isTerminalExecution(phase);
const isWaiting = ({ stageStatuses }: DRPlanExecutionStatus): boolean =>
  stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.[0]?.message?.startsWith('waiting') === true;

/** Returns the time from the start of `cause` until the run's call arrives, and waits for the run to end. */
async function measureUntilCall(
  plan: SteeredPlan,
  name: string,
  cause: () => Promise<unknown>,
): Promise<number> {
  const begun = performance.now();
  await cause();
  await awaitStatus(plan, name, hasEnded);
  const [call] = plan.bench.recorder.under(`/${name}/`);
  if (call === undefined) throw new Error(`${name} ended without its call`);
  return call.at - begun;
}

const measureStart = (plan: SteeredPlan, name: string): Promise<number> =>
  measureUntilCall(plan, name, () => startRun(plan, name, 'Planned'));

async function measureStartDuringDrill(plan: SteeredPlan, index: number): Promise<number> {
  const drill = `drill-${index}`;
  await startRun(plan, drill, 'Drill');
  await awaitStatus(plan, drill, isWaiting);
  const ms = await measureStart(plan, `beside-${index}`);
  await awaitStatus(plan, drill, hasEnded);
  return ms;
}

async function measureRequest(plan: SteeredPlan, name: string): Promise<number> {
  const { bench, namespace } = plan;
  await startRun(plan, name, 'Emergency');
  await awaitStatus(plan, name, isWaiting);
  return measureUntilCall(plan, name, () =>
    submitSteerRequest(bench.system.kube, { namespace, name }, 'skip', { at: '0/0/0', reason: 'benchmark' }),
  );
}
