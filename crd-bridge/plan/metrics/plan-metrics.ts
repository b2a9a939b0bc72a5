/** The bridge's metrics for plans and their runs. They share a registry with the metrics of all other kinds. */
import { Counter, Gauge } from 'prom-client';
import type { Histogram, Registry } from 'prom-client';
import { isActionType } from '../../../api/plan/actions/table.js';
import type { DRPlan, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import { createHistogram } from '../../../runtime/metrics/histogram.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';
import type { CachedExecution } from '../types.js';
import type { CompletedItems } from './completed-items.js';
import { countLiveExecutions, countPlans, trackLiveExecutions } from './live-runs.js';

export interface PlanMetrics {
  /** Records the items that finished in a status write. */
  ended: (operation: DRPlanExecutionSpec['operationType'], ended: CompletedItems) => void;
  retention: RetentionMetrics;
  /** Registers gauges that are computed from the caches on each scrape. */
  watch: (caches: { executions: Informer<CachedExecution>; plans: Informer<DRPlan> }) => void;
}

/** Metrics for the deletion of finished executions. */
export interface RetentionMetrics {
  /** Records a completed sweep over all plans, and how many executions it found due for deletion. */
  passed: (due: number) => void;
  removed: () => void;
}

/** From one second to 12 hours, because runs can wait for users. */
const RUN_BUCKETS = [1, 3, 10, 30, 100, 300, 1000, 3600, 10_800, 43_200];
const ACTION_BUCKETS = [0.1, 0.3, 1, 3, 10, 30, 100, 300, 1000, 3600];

export const createPlanMetrics = (registry: Registry): PlanMetrics => ({
  ended: endedMetrics(registry),
  retention: retentionMetrics(registry),
  watch: stateMetrics(registry),
});

function endedMetrics(registry: Registry): PlanMetrics['ended'] {
  const registers = [registry];
  const counter = <L extends string>(name: string, help: string, labelNames: readonly L[]): Counter<L> =>
    new Counter({ name, help, labelNames, registers });
  const histogram = <L extends string>(
    name: string,
    help: string,
    { labelNames, buckets }: { labelNames: readonly L[]; buckets: number[] },
  ): Histogram<L> => createHistogram(registry, { name, help, labelNames, buckets });

  const runs = counter(
    'drover_bridge_runs_ended_total',
    'Finished executions by operation and outcome (Succeeded, Failed, Cancelled, or NotStarted if there was no run).',
    ['operation', 'outcome'],
  );
  const runTime = histogram('drover_bridge_run_seconds', 'Duration of a run from start to completion.', {
    labelNames: ['operation', 'outcome'],
    buckets: RUN_BUCKETS,
  });
  const stages = counter(
    'drover_bridge_stages_ended_total',
    'Finished stages by operation and phase (Succeeded, Failed, Skipped).',
    ['operation', 'phase'],
  );
  const stageTime = histogram(
    'drover_bridge_stage_seconds',
    'Duration of a stage from start to completion.',
    {
      labelNames: ['operation', 'phase'],
      buckets: RUN_BUCKETS,
    },
  );
  const actions = counter(
    'drover_bridge_actions_ended_total',
    'Finished actions by type and phase (Succeeded, Failed, Skipped). An action that a user retries counts once per round.',
    ['type', 'phase'],
  );
  const actionTime = histogram(
    'drover_bridge_action_seconds',
    'Duration of an action from start to completion, including all attempts and waits, by type.',
    { labelNames: ['type'], buckets: ACTION_BUCKETS },
  );
  return (operation, ended) => {
    const { run } = ended;
    if (run !== undefined) {
      runs.inc({ operation, outcome: run.phase });
      if (run.seconds !== undefined) runTime.observe({ operation, outcome: run.phase }, run.seconds);
    }
    for (const { phase, seconds } of ended.stages) {
      stages.inc({ operation, phase });
      if (seconds !== undefined) stageTime.observe({ operation, phase }, seconds);
    }
    for (const { type: given, phase, seconds } of ended.actions) {
      const type = isActionType(given) ? given : 'unknown';
      actions.inc({ type, phase });
      if (seconds !== undefined) actionTime.observe({ type }, seconds);
    }
  };
}

function retentionMetrics(registry: Registry): RetentionMetrics {
  const registers = [registry];
  const due = new Gauge({
    name: 'drover_bridge_retention_due',
    help: 'Executions that were due for deletion in the last retention sweep. Every replica sweeps, so another replica may have deleted some of them.',
    registers,
  });
  const lastPass = new Gauge({
    name: 'drover_bridge_retention_last_pass_timestamp_seconds',
    help: 'Time at which the last retention sweep completed, or 0 before the first.',
    registers,
  });
  const removed = new Counter({
    name: 'drover_bridge_retention_removed_total',
    help: 'Executions deleted because of historyLimit or ttlSecondsAfterFinished.',
    registers,
  });
  return {
    passed: (count) => {
      due.set(count);
      lastPass.setToCurrentTime();
    },
    removed: () => {
      removed.inc();
    },
  };
}

/** All replicas see the same objects, so each reports the total. Aggregate with max, not sum. */
function stateMetrics(registry: Registry): PlanMetrics['watch'] {
  const runs = createCallbackGauge(registry, {
    name: 'drover_bridge_runs',
    help: 'Unfinished executions by phase: Pending, Running, AwaitingApproval, Paused, Cancelling, or Stalled if the run cannot progress. Each replica reports the total.',
    labelNames: ['phase'],
  });
  const stalled = createCallbackGauge(registry, {
    name: 'drover_bridge_runs_stalled',
    help: 'Executions that cannot progress or start, by reason of the Progressing condition. Excludes those waiting for a user. Each replica reports the total.',
    labelNames: ['reason'],
  });
  const running = createCallbackGauge(registry, {
    name: 'drover_bridge_actions_running',
    help: 'Running actions by type. Wait waits for an object, Approval for a user, Plan for another run. Each replica reports the total.',
    labelNames: ['type'],
  });
  const plans = createCallbackGauge(registry, {
    name: 'drover_bridge_plans',
    help: 'Plans by phase (Ready, Executed, Invalid, or Unchecked if not reconciled yet). Each replica reports the total.',
    labelNames: ['phase'],
  });
  const held = createCallbackGauge(registry, {
    name: 'drover_bridge_plans_held',
    help: 'Locked plans, on which no other execution can start, by holder: an active execution (run), or a finished or deleted one (nobody). Each replica reports the total.',
    labelNames: ['by'],
  });
  return (caches) => {
    const live = trackLiveExecutions(caches.executions);
    const counted = memoizePerScrape(() => countLiveExecutions(live()));
    runs.add(() => [...counted().states].map(([phase, count]) => [{ phase }, count] as const));
    stalled.add(() => [...counted().stalls].map(([reason, count]) => [{ reason }, count] as const));
    running.add(() => [...counted().running].map(([type, count]) => [{ type }, count] as const));
    const planCounts = memoizePerScrape(() => countPlans(caches.plans.list(), caches.executions));
    plans.add(() => [...planCounts().phases].map(([phase, count]) => [{ phase }, count] as const));
    held.add(() => [...planCounts().held].map(([by, count]) => [{ by }, count] as const));
  };
}

/** Memoizes a computation so that all gauges of one scrape share it. */
function memoizePerScrape<T>(read: () => T): () => T {
  let known: { value: T } | undefined;
  return () => {
    if (known === undefined) {
      known = { value: read() };
      // All gauges of a scrape are read before the next turn of the event loop.
      setImmediate(() => {
        known = undefined;
      });
    }
    return known.value;
  };
}
