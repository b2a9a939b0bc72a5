import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeObject } from '../../kube/object.js';
import type { Bench, Scenario } from '../lib/bench.js';
import {
  executeRuns,
  expectSuccess,
  forEachConcurrently,
  latencies,
  prepareRuns,
  withBenchTimeout,
} from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { watchObjects } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';
import { median } from '../lib/statistics.js';

const API_VERSION = 'dr.bkbcs.tencent.com/v1alpha1';
/** The number of Wait actions per run. */
const WIDTH = 100;
const AWAITED = 'comes-late';
const CALM_MS = 5000;

export const waitsScenario: Scenario = {
  name: 'waits',
  summary: 'one run at a time while 1,000 actions wait for an object',
  sizes: {
    waits: { value: 1000, meaning: 'waiting actions, 100 per run' },
    runs: { value: 30, meaning: 'sequential runs, with and without the waiting actions' },
    seconds: { value: 20, meaning: 'seconds to measure while nothing else happens' },
  },
  async run(bench) {
    const alone = await measureLatency(bench, 'alone');
    const namespace = await bench.namespace();
    await withProgressStep(bench.progress, 'starting the waits', () => beginWaiting(bench, namespace));
    const beside = await measureLatency(bench, 'beside');
    const seconds = bench.size('seconds');
    const { figures } = await withProgressStep(bench.progress, 'measuring while waiting', async () => {
      await sleep(CALM_MS);
      return measureCosts(bench, { prefix: 'waiting,', runs: seconds, per: 'a second', ownWrites: 0 }, () =>
        sleep(seconds * 1000),
      );
    });
    const released = await withProgressStep(bench.progress, 'ending all waits', () =>
      endWaiting(bench, namespace),
    );
    return [
      { name: '1x1 p50 alone', value: alone, unit: 'ms', better: 'lower' },
      { name: '1x1 p50 beside waits', value: beside, unit: 'ms', better: 'lower' },
      { name: 'all ended after the object came', value: released, unit: 's', better: 'lower' },
      ...figures,
    ];
  },
};

/** @returns the median milliseconds of sequential one-action runs */
export async function measureLatency(bench: Bench, prefix: string): Promise<number> {
  const count = bench.size('runs');
  const planned = await prepareRuns(bench, { shape: { stages: 1, actions: 1 }, count, prefix });
  const ended = await executeRuns(bench, planned, {
    parallel: 1,
    limitMs: 60_000 + count * 10_000,
    text: `${count} runs, one at a time, ${prefix}`,
  });
  expectSuccess(bench, ended);
  return median(latencies(ended));
}

const planNames = (bench: Bench): string[] =>
  Array.from({ length: Math.ceil(bench.size('waits') / WIDTH) }, (_, index) => `waits-${index}`);

async function beginWaiting(bench: Bench, namespace: string): Promise<void> {
  const { kube } = bench.system;
  const object = (kind: string, name: string, spec: object): KubeObject => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace },
    spec,
  });
  const start = { name: 'start', type: 'Wait', wait: { duration: '1s' } };
  const waiting = Array.from({ length: WIDTH }, (_, index) => ({
    name: `wait-${index}`,
    type: 'Wait',
    timeout: '1h',
    dependsOn: ['start'],
    wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: AWAITED }, condition: 'object != null' },
  }));
  await kube.create(object('DRWorkflow', 'waits', { actions: [start, ...waiting] }));
  const stages = [{ name: 's', workflows: [{ workflowRef: { name: 'waits' } }] }];
  await forEachConcurrently(planNames(bench), (name) => kube.create(object('DRPlan', name, { stages })));
  await sleep(CALM_MS);
  await forEachConcurrently(planNames(bench), (name) =>
    kube.create(object('DRPlanExecution', name, { planRef: name, operationType: 'Execute' })),
  );
  const watch = await watchObjects<KubeObject>(kube, bench.peer.runType, namespace);
  const countRunning = (found: KubeObject): number =>
    JSON.stringify((found as { status?: unknown }).status ?? {}).split('"phase":"Running"').length - 1;
  try {
    await withBenchTimeout(
      300_000,
      () => 'not all actions started waiting',
      // The run, its stage and its workflow report Running too.
      Promise.all(planNames(bench).map((name) => watch.until(name, (found) => countRunning(found) >= WIDTH))),
    );
  } finally {
    await watch.close();
  }
}

/** @returns seconds until the last run has ended */
async function endWaiting(bench: Bench, namespace: string): Promise<number> {
  const { kube } = bench.system;
  const watch = await watchObjects<KubeObject>(kube, bench.peer.runType, namespace);
  try {
    const begun = performance.now();
    await kube.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: AWAITED, namespace } });
    const hasSucceeded = (found: KubeObject): boolean =>
      (found as { status?: { phase?: string } }).status?.phase === 'Succeeded';
    await withBenchTimeout(
      300_000,
      () => 'not all waits ended',
      Promise.all(planNames(bench).map((name) => watch.until(name, hasSucceeded))),
    );
    return (performance.now() - begun) / 1000;
  } finally {
    await watch.close();
  }
}
