import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION } from '../../api/core/group.js';
import type { ActionStatus, DRPlanExecution, DRPlanExecutionStatus } from '../../api/plan/types.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay, type Relay } from '../../local/network/relay.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { costFigure, type Figure } from '../lib/figures.js';
import { withBenchTimeout } from '../lib/load.js';
import { watchObjects } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';
import { measureLatency } from './waits.js';

const LIMIT_SECONDS = 5;
/** The number of hanging actions per run. */
const WIDTH = 100;
const CALM_MS = 5000;
const target = { kubeconfigSecretRef: { name: 'site' } };
const emergency = { timeout: `${LIMIT_SECONDS}s`, retryLimit: 0, tolerateFailure: true };

const apply = (name: string): object => ({
  name,
  type: 'KubernetesResource',
  target,
  timeout: '1h',
  resource: {
    operation: 'Apply',
    manifest: `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`,
  },
});
const JOB = {
  name: 'job',
  type: 'Job',
  target,
  job: {
    template: {
      spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox' }] } } },
    },
  },
};
const WAIT = {
  name: 'wait',
  type: 'Wait',
  target,
  wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'never' }, ready: true },
};

interface Site {
  relay: Relay;
  start: (name: string, actions: object[], spec?: object) => Promise<void>;
  create: (kind: string, name: string, spec: object) => Promise<unknown>;
  until: (name: string, isDone: (status: DRPlanExecutionStatus) => boolean) => Promise<DRPlanExecutionStatus>;
}

export const outageScenario: Scenario = {
  name: 'outage',
  summary: 'emergency steps on a silent site, and one run at a time while 500 actions hang on it',
  sizes: {
    hanging: { value: 500, meaning: 'actions that hang, 100 per run' },
    runs: { value: 30, meaning: 'sequential runs, with and without the hanging actions' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { kube, kubeconfig } = bench.system;
    const namespace = await bench.namespace();
    const relay = await startRelay(parseKubeconfig(await readFile(kubeconfig, 'utf8')));
    await kube.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'site', namespace },
      stringData: { kubeconfig: relay.kubeconfig },
    });
    const watch = await watchObjects<DRPlanExecution>(kube, bench.peer.runType, namespace);
    const create: Site['create'] = (kind, name, spec) =>
      kube.create({ apiVersion: API_VERSION, kind, metadata: { name, namespace }, spec });
    const site: Site = {
      relay,
      create,
      async start(name, actions, spec) {
        await create('DRWorkflow', name, { actions });
        await create('DRPlan', name, { stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }] });
        await create('DRPlanExecution', name, { planRef: name, operationType: 'Execute', ...spec });
      },
      async until(name, isDone) {
        const seen = watch.until(name, ({ status = {} }) => isDone(status));
        return (
          (await withBenchTimeout(300_000, () => `${name} did not get further`, seen)).object.status ?? {}
        );
      },
    };
    try {
      return await measureAll(bench, site);
    } finally {
      relay.close();
      await watch.close();
    }
  },
};

async function measureAll(bench: Bench, site: Site): Promise<Figure[]> {
  await measureLatency(bench, 'warm-up');
  const alone = await measureLatency(bench, 'alone');
  const overrun = await withProgressStep(bench.progress, 'emergency steps', () => measureOverrun(site));
  const { noticed, preempted } = await withProgressStep(bench.progress, 'preempting', () =>
    measurePreemption(site),
  );
  await withProgressStep(bench.progress, 'starting the hanging actions', () =>
    beginHanging(site, bench.size('hanging')),
  );
  const beside = await measureLatency(bench, 'beside');
  return [
    costFigure('slowest emergency step beyond its limit', overrun, 's'),
    costFigure('start to the target named in status', noticed, 's'),
    costFigure('preemption to start', preempted, 's'),
    costFigure('1x1 p50 alone', alone, 'ms'),
    costFigure('1x1 p50 beside hanging actions', beside, 'ms'),
    costFigure('beside against alone', beside / alone, ''),
  ];
}

const actionsOf = ({ stageStatuses }: DRPlanExecutionStatus): ActionStatus[] =>
  stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses ?? [];

/** The site goes silent at the first write, which the Job makes. The later steps find it dead. */
async function measureOverrun({ relay, start, until }: Site): Promise<number> {
  const http = { name: 'http', type: 'HTTP', http: { url: relay.url, method: 'POST' } };
  const steps = [
    JOB,
    { ...JOB, name: 'late-job' },
    apply('apply'),
    WAIT,
    http,
    { ...apply('no-worker'), site: { name: 'gone' } },
  ];
  relay.failAt(({ method }) => method === 'POST', 'silent');
  await start(
    'emergency',
    steps.map((step) => ({ ...step, emergency })),
    { runMode: 'Emergency' },
  );
  const actions = actionsOf(await until('emergency', ({ completionTime }) => completionTime !== undefined));
  const other = actions.find(({ unreachable }) => unreachable === undefined);
  if (other !== undefined)
    throw new Error(`${other.name} did not end because of its target: ${other.message}`);
  return (
    Math.max(
      ...actions.map(
        ({ startTime = '', completionTime = '' }) => Date.parse(completionTime) - Date.parse(startTime),
      ),
    ) /
      1000 -
    LIMIT_SECONDS
  );
}

async function measurePreemption({
  start,
  create,
  until,
}: Site): Promise<{ noticed: number; preempted: number }> {
  await start('old', [{ ...JOB, emergency }]);
  const startedAt = performance.now();
  await until('old', ({ unreachable }) => unreachable !== undefined);
  const noticedAt = performance.now();
  await create('DRPlanExecution', 'new', {
    planRef: 'old',
    operationType: 'Execute',
    runMode: 'Emergency',
    preempt: true,
    reason: 'benchmark',
  });
  await until('new', ({ phase }) => phase === 'Running');
  return { noticed: (noticedAt - startedAt) / 1000, preempted: (performance.now() - noticedAt) / 1000 };
}

async function beginHanging({ start, until }: Site, count: number): Promise<void> {
  const names = Array.from({ length: Math.ceil(count / WIDTH) }, (_, index) => `hanging-${index}`);
  // An Apply hangs while it records prior state, and a Job in its effect. These use different task queues.
  const hanging = Array.from({ length: WIDTH }, (_, index) => ({
    ...(index % 2 === 0 ? apply('map') : JOB),
    name: `a${index}`,
    dependsOn: ['start'],
    retryPolicy: { limit: 100 },
  }));
  for (const name of names)
    await start(name, [{ name: 'start', type: 'Wait', wait: { duration: '1s' } }, ...hanging]);
  for (const name of names)
    await until(
      name,
      (status) =>
        actionsOf(status).filter(({ phase, unreachable }) => phase === 'Running' && unreachable).length ===
        WIDTH,
    );
  await sleep(CALM_MS);
}
