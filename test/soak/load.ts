/** Creates many executions at once and tracks their results. */
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachConcurrently, withBenchTimeout } from '../../bench/lib/load.js';
import { watchObjects } from '../../bench/lib/object-watch.js';
import type { ObjectWatch } from '../../bench/lib/object-watch.js';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRWorkflowSpec } from '../../api/plan/types.js';
import { KubeError, isAlreadyExists } from '../../kube/error.js';
import type { Stack } from '../support/stack.js';
import { logResult } from './sizes.js';

/** Concurrent requests, as from many users and pipelines. */
const PARALLEL = 24;
const PROGRESS_MS = 30_000;

const dr = (stack: Stack, kind: string, name: string, spec: unknown) => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name, namespace: stack.namespace },
  spec,
});

/** An execution to create. Its plan may be shared with other executions. */
export interface LoadExecution {
  name: string;
  plan: string;
}

interface CreationStats {
  /** The number of retried requests. */
  retries: number;
  /** Admission errors, by the name of the rejected object. */
  refused: Map<string, string>;
}

const emptyCreationStats = (): CreationStats => ({ retries: 0, refused: new Map() });

/** Creates an object, and retries the transient errors of an overloaded API server. */
async function create(stack: Stack, object: ReturnType<typeof dr>, stats: CreationStats): Promise<void> {
  for (;;) {
    try {
      await stack.create(object);
      return;
    } catch (error) {
      // An earlier request that timed out may have created the object.
      if (isAlreadyExists(error) && stats.retries > 0) return;
      if (!(error instanceof KubeError)) throw error;
      if (error.code >= 400 && error.code < 500 && error.code !== 429) {
        stats.refused.set(object.metadata.name, error.message);
        return;
      }
      stats.retries += 1;
      logResult(`retrying after: ${error.message}`);
      await sleep(error.retryAfterMs ?? 1000);
    }
  }
}

/** Creates the workflows, and plans that use them round-robin. Waits until all plans are Ready. */
export async function createLoadPlans(
  stack: Stack,
  workflows: readonly { name: string; spec: DRWorkflowSpec }[],
  plans: readonly string[],
): Promise<void> {
  const stats = emptyCreationStats();
  await forEachConcurrently(
    workflows,
    ({ name, spec }) => create(stack, dr(stack, 'DRWorkflow', name, spec), stats),
    PARALLEL,
  );
  const watch = await watchObjects<DRPlan>(
    stack.kube,
    { apiVersion: API_VERSION, kind: 'DRPlan' },
    stack.namespace,
  );
  const ready = Promise.all(
    plans.map((name) => watch.until(name, ({ status }) => status?.phase === 'Ready')),
  );
  ready.catch(() => undefined);
  await forEachConcurrently(
    [...plans.entries()],
    ([index, name]) => {
      const workflow = workflows[index % workflows.length]?.name ?? '';
      const spec = { stages: [{ name: 'only', workflows: [{ workflowRef: { name: workflow } }] }] };
      return create(stack, dr(stack, 'DRPlan', name, spec), stats);
    },
    PARALLEL,
  );
  if (stats.refused.size > 0) throw new Error([...stats.refused.values()][0]);
  await withBenchTimeout(300_000 + plans.length * 500, () => 'not all plans were Ready', ready);
  await watch.close();
}

/** The created executions and their watch. */
export interface RunningLoad {
  watch: ObjectWatch<DRPlanExecution>;
  /** The time taken to create them, in seconds. */
  createdIn: number;
  /** How many were unfinished when the last one was created. */
  unfinishedAfterCreation: number;
  /** The number of retried create requests. */
  retries: number;
  /** Admission errors, by the name of the rejected execution. */
  refused: ReadonlyMap<string, string>;
  /** Resolves when `count` executions have finished. */
  whenEnded(count: number): Promise<void>;
  close(): Promise<void>;
}

/** Creates executions as fast as the API server accepts them. */
export async function createExecutions(
  stack: Stack,
  load: readonly LoadExecution[],
  spec: Partial<DRPlanExecution['spec']>,
): Promise<RunningLoad> {
  const watch = await watchObjects<DRPlanExecution>(
    stack.kube,
    { apiVersion: API_VERSION, kind: 'DRPlanExecution' },
    stack.namespace,
  );
  const names = new Set(load.map(({ name }) => name));
  const ended = new Set<string>();
  const waiting = new Set<{ count: number; resolve: () => void }>();
  watch.onChange(({ object }) => {
    if (!names.has(object.metadata.name) || !isTerminalExecution(object.status?.phase)) return;
    ended.add(object.metadata.name);
    for (const waiter of waiting) {
      if (ended.size < waiter.count) continue;
      waiting.delete(waiter);
      waiter.resolve();
    }
  });
  const progress = setInterval(() => {
    logResult(`${ended.size} of ${load.length} have finished`);
  }, PROGRESS_MS).unref();
  const stats = emptyCreationStats();
  const begun = performance.now();
  await forEachConcurrently(
    load,
    ({ name, plan }) =>
      create(
        stack,
        dr(stack, 'DRPlanExecution', name, { planRef: plan, operationType: 'Execute', ...spec }),
        stats,
      ),
    PARALLEL,
  );
  return {
    watch,
    createdIn: (performance.now() - begun) / 1000,
    unfinishedAfterCreation: load.length - stats.refused.size - ended.size,
    retries: stats.retries,
    refused: stats.refused,
    whenEnded: (count) =>
      withBenchTimeout(
        600_000 + load.length * 1000,
        () => `${load.length - ended.size} of ${load.length} executions have not finished`,
        new Promise<void>((resolve) => {
          if (ended.size >= count) resolve();
          else waiting.add({ count, resolve });
        }),
      ),
    async close() {
      clearInterval(progress);
      await watch.close();
    },
  };
}

/** Cancels an execution. @returns seconds from the request to the terminal phase */
export async function cancelAndMeasure(
  stack: Stack,
  watch: ObjectWatch<DRPlanExecution>,
  name: string,
): Promise<number> {
  const begun = performance.now();
  await stack.kube.patch(
    { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace: stack.namespace, name },
    { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
    { kind: 'merge' },
  );
  const seen = watch.until(name, ({ status }) => isTerminalExecution(status?.phase));
  const { at } = await withBenchTimeout(600_000, () => `${name} was not cancelled`, seen);
  return (at - begun) / 1000;
}
