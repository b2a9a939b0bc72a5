/** Overloads the machine with executions. Nothing may be lost or repeated, and cancellation must stay fast. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { Action, DRPlanExecution, DRWorkflowSpec } from '../../api/plan/types.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { condition, http, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { readApiServerCounters, subtractCounters } from './api-server-counters.js';
import { cancelAndMeasure, createExecutions, createLoadPlans } from './load.js';
import type { LoadExecution } from './load.js';
import { readMemoryUsage, readMemoryLimit, formatMemory } from './memory.js';
import { SIZES, logResult } from './sizes.js';

/** The time for deferred work to finish after the load ends. */
const IDLE_MS = 20_000;
/** The maximum time to cancel a run on a machine with many minutes of backlog. */
const CANCEL_SECONDS = 30;
/** The factor by which the bridge's memory may grow. It allows for garbage that has not been collected yet. */
const MAX_MEMORY_GROWTH = 2;
/** The fractions of finished executions at which the test cancels a run. */
const CANCEL_POINTS = [0.1, 0.4, 0.7];

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  recorder = await startRecorder();
});
afterAll(() => recorder.close());

const endpoints = servers.endpoints;

/**
 * Every workflow makes an HTTP call, and some also create an object or a Job. Each effect carries the execution's name.
 */
function workflow(index: number): DRWorkflowSpec {
  const call = http('call', `${recorder.url}/burst/{{ .executionName }}`);
  const object: Action = {
    name: 'write',
    type: 'KubernetesResource',
    resource: {
      operation: 'Create',
      manifest:
        '{ apiVersion: v1, kind: ConfigMap, metadata: { name: "{{ .executionName }}", labels: { big: "yes" } } }',
    },
  };
  const job: Action = {
    name: 'job',
    type: 'Job',
    job: {
      namespace: stack.namespace,
      template: {
        metadata: { labels: { big: '{{ .executionName }}' } },
        spec: {
          backoffLimit: 0,
          template: {
            spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x.example/x' }] },
          },
        },
      },
    },
  };
  return { actions: [call, ...(hasObject(index) ? [object] : []), ...(hasJob(index) ? [job] : [])] };
}

const hasObject = (index: number): boolean => (index % SIZES.workflows) % 10 === 1;
const hasJob = (index: number): boolean => (index % SIZES.workflows) % 25 === 2;
const workflows = () =>
  Array.from({ length: SIZES.workflows }, (_, index) => ({ name: `w-${index}`, spec: workflow(index) }));

/** Returns the execution name of each ConfigMap or Job that the runs created, including duplicates. */
async function listCreated(kind: 'ConfigMap' | 'Job'): Promise<string[]> {
  const { items } = await stack.kube.list(
    { apiVersion: kind === 'Job' ? 'batch/v1' : 'v1', kind },
    { namespace: stack.namespace, labelSelector: 'big' },
  );
  return items.map(({ metadata }) => (kind === 'Job' ? (metadata.labels?.big ?? '') : metadata.name)).sort();
}

const isWaiting = (execution: DRPlanExecution | undefined): boolean =>
  execution?.status?.temporal === undefined && !isTerminalExecution(execution?.status?.phase);

/** Asserts that the given executions had each effect once, and that no other execution had any. */
async function expectEffects(ended: readonly (LoadExecution & { index: number })[]): Promise<void> {
  const names = ended.map(({ name }) => name);
  const called = new Map<string, Set<string | undefined>>();
  for (const { path, key } of recorder.requests.filter(({ path: at }) => at.startsWith('/burst/'))) {
    const name = path.slice('/burst/'.length);
    called.set(name, (called.get(name) ?? new Set()).add(key));
  }
  expect([...called.keys()].sort()).toEqual([...names].sort());
  expect([...called].filter(([, keys]) => keys.size !== 1)).toEqual([]);
  const withObject = ended.filter(({ index }) => hasObject(index)).map(({ name }) => name);
  const withJob = ended.filter(({ index }) => hasJob(index)).map(({ name }) => name);
  expect(await listCreated('ConfigMap')).toEqual(withObject.sort());
  expect(await listCreated('Job')).toEqual(withJob.sort());
}

describe('executions that share plans', () => {
  beforeAll(async () => {
    stack = await openStack('shared');
  });
  // Skip the cleanup: it would add load to the next test, and the servers are removed afterwards.
  afterAll(() => stack.temporal.connection.close());

  it('each run or are rejected because the plan is busy, with none lost and each effect once [S6.12]', async () => {
    const plans = Array.from({ length: Math.min(SIZES.plans, SIZES.executions) }, (_, index) => `p-${index}`);
    await createLoadPlans(stack, workflows(), plans);
    const load = Array.from({ length: SIZES.executions }, (_, index) => ({
      name: `e-${index}`,
      plan: `p-${index % plans.length}`,
      index: index % plans.length,
    }));
    const begun = performance.now();
    const running = await createExecutions(stack, load, { rerun: 'Allowed', startDeadlineSeconds: 86_400 });
    logResult(
      `${load.length} executions of ${plans.length} plans created in ${running.createdIn.toFixed(0)} s`,
    );
    await running.whenEnded(load.length - running.refused.size);
    logResult(`drained after ${((performance.now() - begun) / 1000).toFixed(0)} s`);
    const statusOf = (name: string): DRPlanExecution['status'] =>
      running.watch.objects.get(name)?.object.status;
    await running.close();
    const ran = load.filter(({ name }) => statusOf(name)?.phase === 'Succeeded');
    logResult(
      `${ran.length} ran, ${running.refused.size} were rejected by admission, ${load.length - ran.length - running.refused.size} found their plan busy`,
    );
    for (const { name, plan } of load) {
      const status = statusOf(name);
      if (status?.phase === 'Succeeded') continue;
      const message = running.refused.get(name) ?? status?.message;
      expect(message, name).toMatch(new RegExp(`plan "${plan}" is in use: .*"e-\\d+"`));
      if (status !== undefined) expect(condition({ status }, 'Succeeded')?.reason).toBe('PlanBusy');
    }
    // Each plan runs at least one execution, no matter how many arrive at once.
    expect(new Set(ran.map(({ plan }) => plan)).size).toBe(plans.length);
    await expectEffects(ran);
    for (const plan of [plans[0], plans.at(-1)]) {
      const { status } = await stack.getPlan(plan ?? '');
      expect(status?.currentExecution).toBeUndefined();
      expect(status?.phase).toBe('Executed');
    }
  });
});

describe('executions that each have their own plan', () => {
  beforeAll(async () => {
    stack = await openStack('burst');
    recorder.requests.length = 0;
  });
  afterAll(() => stack.temporal.connection.close());

  it('all run with each effect once and within the memory limits, and can be cancelled within seconds [S6.13]', async () => {
    const load = Array.from({ length: SIZES.executions }, (_, index) => ({
      name: `e-${index}`,
      plan: `p-${index}`,
      index,
    }));
    const long = CANCEL_POINTS.map((_, index) => ({ name: `long-${index}`, plan: `long-${index}` }));
    const endless = http('call', `${recorder.url}/long/{{ .executionName }}?delay=86400000`, {
      timeout: '24h',
    });
    await createLoadPlans(
      stack,
      workflows(),
      load.map(({ plan }) => plan),
    );
    await createLoadPlans(
      stack,
      [{ name: 'endless', spec: { actions: [endless] } }],
      long.map(({ plan }) => plan),
    );
    for (const { name, plan } of long) await stack.execute(plan, {}, name);
    await expect
      .poll(() => recorder.requests.filter(({ path }) => path.startsWith('/long/')).length, {
        timeout: 120_000,
      })
      .toBe(long.length);
    await sleep(IDLE_MS);

    const [limits, countersBefore] = [
      { bridge: await readMemoryLimit('bridge'), worker: await readMemoryLimit('worker') },
      await readApiServerCounters(stack.kube),
    ];
    const before = await readMemoryUsage(endpoints);
    logResult(`before: ${formatMemory(before)}`);
    const begun = performance.now();
    const running = await createExecutions(stack, load, { startDeadlineSeconds: 86_400 });
    const rate = load.length / running.createdIn;
    logResult(
      `${load.length} executions created in ${running.createdIn.toFixed(0)} s (${rate.toFixed(0)}/s); ${running.unfinishedAfterCreation} unfinished at that point, ${running.retries} requests retried`,
    );

    const waits: { what: string; seconds: number }[] = [];
    const withdrawn = new Set<string>();
    for (const [index, fraction] of CANCEL_POINTS.entries()) {
      await running.whenEnded(Math.floor(load.length * fraction));
      const last = [...load].reverse().find(({ name }) => isWaiting(running.watch.objects.get(name)?.object));
      const cancelled = [
        { what: 'runs', name: `long-${index}` },
        ...(last === undefined ? [] : [{ what: 'waits', name: last.name }]),
      ];
      if (last !== undefined) withdrawn.add(last.name);
      await Promise.all(
        cancelled.map(async ({ what, name }) => {
          const seconds = await cancelAndMeasure(stack, running.watch, name);
          const { status } = running.watch.objects.get(name)?.object ?? {};
          logResult(
            `after ${fraction * 100}%: cancelled an execution that ${what} in ${seconds.toFixed(1)} s`,
          );
          expect(status?.phase).toBe('Cancelled');
          waits.push({ what, seconds });
        }),
      );
    }
    await running.whenEnded(load.length);
    const seconds = (performance.now() - begun) / 1000;
    const peak = await readMemoryUsage(endpoints);
    logResult(`drained after ${seconds.toFixed(0)} s: ${formatMemory(peak)}`);
    await sleep(IDLE_MS);
    const after = await readMemoryUsage(endpoints);
    logResult(`idle: ${formatMemory(after)}`);
    const counters = subtractCounters(await readApiServerCounters(stack.kube), countersBefore);
    logResult(`API server responses: ${JSON.stringify(counters)}`);
    await running.close();

    const phases = load.map(({ name }) => [name, running.watch.objects.get(name)?.object.status?.phase]);
    expect(phases).toEqual(load.map(({ name }) => [name, withdrawn.has(name) ? 'Cancelled' : 'Succeeded']));
    await expectEffects(load.filter(({ name }) => !withdrawn.has(name)));
    expect(recorder.requests.filter(({ path, aborted }) => path.startsWith('/long/') && !aborted)).toEqual(
      [],
    );
    // The load exceeded the capacity, so some executions had to wait.
    expect(running.unfinishedAfterCreation).toBeGreaterThan(load.length / 2);
    expect(waits.filter(({ what }) => what === 'waits')).not.toEqual([]);
    for (const wait of waits)
      expect(wait.seconds, `cancellation of an execution that ${wait.what}`).toBeLessThan(CANCEL_SECONDS);
    for (const component of ['bridge', 'worker'] as const) {
      expect(peak[component]?.peakMiB ?? 0, `peak memory of the ${component}`).toBeLessThan(
        limits[component],
      );
    }
    expect(after.bridge?.rssMiB ?? 0).toBeLessThan((before.bridge?.rssMiB ?? 1) * MAX_MEMORY_GROWTH);
    expect((counters.refused ?? 0) / (counters.all ?? 1), 'fraction of 429 responses').toBeLessThan(0.01);
  });
});
