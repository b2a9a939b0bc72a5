/**
 * Runs per-cluster actions. Consecutive per-cluster actions form a batch. Each cluster runs the batch in order,
 * independently of the other clusters, and the actions after the batch wait for all clusters. The clusters are resolved
 * once, before any of them is changed. Each action runs as a separate activity in each cluster, so finished work is
 * never repeated.
 */
import { CancellationScope } from '@temporalio/workflow';
import { MAX_ACTIONS } from '../../../api/plan/snapshot/parts.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, ClusterActionStatus } from '../../../api/plan/types.js';
import { forEachConcurrently } from '../../core/concurrency.js';
import { markSkipped } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { executeAction } from './action.js';
import {
  addOutputs,
  applyInCluster,
  beginInCluster,
  concludeClusters,
  describeClusters,
  reopenInCluster,
  skipRemovedCluster,
} from './cluster-outcome.js';
import { inputInCluster, MAX_CLUSTERS_AT_ONCE, taskInCluster } from './cluster-part.js';
import type { RunBounds } from '../contract.js';
import type { ActionOutcome, ActionTask } from '../contract/tasks.js';
import { helperActivities } from '../options.js';
import { failedOnItsOwn } from './outcome.js';
import { prepareEffect } from './preparation.js';
import type { SealStore } from '../seals/seal-store.js';
import type { ActionControls } from './series.js';
import type { StartGate } from '../../core/concurrency.js';

export interface BatchAction {
  input: ActionInput;
  /** Mutated in place. Call `changed` after every change. */
  status: ActionStatus;
  /** The task without its cluster-specific fields. */
  task: ActionTask;
  changed: () => void;
  /** Called when the action has ended in all its clusters. */
  ended: (outcome: ActionOutcome) => void;
}

export interface ClusterBatch {
  /** The actions in the order in which each cluster runs them. */
  actions: BatchAction[];
  bounds: RunBounds;
  controls: ActionControls;
  vouchers: SealStore;
  /** How many more actions the run can gain from clusters that are not resolved yet. */
  clustersLeft: () => number;
  /** Whether a failure in one cluster prevents others from starting. */
  failFast: boolean;
  /** Returns the cause once the current scope is cancelled. */
  interruption: () => Cause;
  /** While it is closed, no action starts in a further cluster. */
  gate?: StartGate;
}

const FAIL_FAST: Cause = { reason: 'FailFast', message: 'another cluster failed before it' };

/** Runs a batch until every action has ended. Call it in a cancellable scope. */
export async function runClusterBatch(batch: ClusterBatch): Promise<void> {
  const scope = CancellationScope.current();
  const state = { failed: false };
  const ready: BatchAction[] = [];
  for (const action of batch.actions) {
    if (state.failed && batch.failFast) {
      endAction(action, {
        phase: 'Skipped',
        ...FAIL_FAST,
        message: 'an action of the workflow failed before it',
      });
      continue;
    }
    const outcome = await resolveClusters(action, batch);
    if (outcome === undefined) ready.push(action);
    else {
      endAction(action, outcome);
      state.failed ||= outcome.phase === 'Failed';
    }
  }

  const open = new Map(ready.map((action) => [action, statusesOf(action).filter(isPending).length]));
  const closed = (action: BatchAction): void => {
    const left = (open.get(action) ?? 0) - 1;
    open.set(action, left);
    if (left > 0) action.status.message = describeClusters(statusesOf(action));
    action.changed();
    if (left === 0) endAction(action, concludeAction(action));
  };
  for (const action of ready) if (open.get(action) === 0) endAction(action, concludeAction(action));

  /** Returns the reason why an action must not start in any more clusters, if any. */
  const findStopCause = (action: BatchAction): Cause | undefined => {
    if (scope.consideredCancelled) return batch.interruption();
    return state.failed && batch.failFast && action.input.perCluster?.independent !== true
      ? FAIL_FAST
      : undefined;
  };

  const runOne = async (cluster: string): Promise<void> => {
    let broken: Cause | undefined;
    for (const action of ready) {
      const status = statusesOf(action).find((one) => one.cluster === cluster);
      if (status === undefined) continue;
      if (!isPending(status)) {
        if (status.phase === 'Failed') broken = failedBefore(action);
        continue;
      }
      while (batch.gate?.isClosed() === true && broken === undefined) await batch.gate.opened();
      const cause = broken ?? findStopCause(action);
      if (cause !== undefined) {
        markSkipped(status, cause);
        closed(action);
        continue;
      }
      await runInCluster(action, status, batch);
      if (hasFailed(status)) {
        broken = failedBefore(action);
        state.failed ||= failedOnItsOwn(status);
      }
      closed(action);
    }
  };

  const clusters = [...new Set(ready.flatMap((action) => statusesOf(action).map((one) => one.cluster)))];
  const limit = Math.min(
    MAX_CLUSTERS_AT_ONCE,
    ...ready.map((action) => action.input.perCluster?.limit ?? MAX_CLUSTERS_AT_ONCE),
  );
  await forEachConcurrently(clusters, limit, runOne);
}

/** Resolves an action's clusters, or returns its outcome if it cannot run. A retried action keeps its clusters. */
async function resolveClusters(
  action: BatchAction,
  { bounds, vouchers, clustersLeft }: ClusterBatch,
): Promise<ActionOutcome | undefined> {
  const { status, task } = action;
  if (status.clusterStatuses !== undefined) {
    for (const cluster of status.clusterStatuses) reopenInCluster(cluster);
    action.changed();
    return undefined;
  }
  const found = await prepareEffect(
    task,
    () => helperActivities(`find clusters: ${task.name}`, { task: { run: task.run }, bounds }).targets(task),
    {
      cancelled: 'cancelled before anything was changed',
      reason: 'ClustersUnknown',
      problem: 'cannot resolve the target clusters, so nothing was changed',
    },
  );
  if ('ended' in found) return found.ended;
  const { clusters, message } = found.ready;
  const capacity = clustersLeft() + 1;
  if (clusters.length > capacity) {
    return {
      phase: 'Failed',
      reason: 'TooManyClusters',
      effect: 'None',
      message: `${clusters.length} clusters match, but the run can take only ${Math.max(0, capacity)} more: the limit is ${MAX_ACTIONS} actions, and a per-cluster action counts once for each cluster; split the plan`,
      retryCount: 0,
      round: task.round,
    };
  }
  vouchers.addClusterSeals(task.at, clusters);
  if (message !== undefined) status.message = message;
  status.clusterStatuses = clusters.map(({ cluster, clusterId }) => ({
    cluster,
    clusterID: clusterId,
    phase: 'Pending',
    // The continued run may have acted in any of them.
    ...(task.resume !== undefined && { effect: 'Unknown' }),
  }));
  action.changed();
  return undefined;
}

async function runInCluster(
  action: BatchAction,
  status: ClusterActionStatus,
  batch: ClusterBatch,
): Promise<void> {
  const { input, task } = action;
  beginInCluster(status);
  action.changed();
  const round = status.round === undefined ? 0 : status.round + 1;
  const resume = task.resume?.untouched?.includes(status.cluster) === true ? undefined : task.resume;
  const part = taskInCluster({ ...task, resume }, status, round);
  const seal = batch.vouchers.clusterSeal(part.at);
  const outcome = await executeAction({
    input: inputInCluster(input, status),
    task: seal === undefined ? part : { ...part, seals: { ...part.seals, cluster: seal } },
    bounds: batch.bounds,
    controls: batch.controls,
  });
  batch.vouchers.addEffectSeal(part.at, outcome);
  applyInCluster(status, outcome);
  if (outcome.phase === 'Failed' && outcome.reason === 'Cancelled')
    status.reason = batch.interruption().reason;
  skipRemovedCluster(status);
  addOutputs(action.status, outcome);
}

function endAction(
  action: BatchAction,
  outcome: ActionOutcome | Omit<Skipped, 'round' | 'retryCount'>,
): void {
  action.ended('round' in outcome ? outcome : { ...outcome, round: action.task.round, retryCount: 0 });
}

type Skipped = Extract<ActionOutcome, { phase: 'Skipped' }>;

function concludeAction({ status, task }: BatchAction): ActionOutcome {
  return concludeClusters(status.clusterStatuses ?? [], task.round, status.outputs);
}

const failedBefore = ({ task }: BatchAction): Cause => ({
  reason: 'DependencyFailed',
  message: `action "${task.name}" did not succeed in this cluster`,
});

const statusesOf = ({ status }: BatchAction): ClusterActionStatus[] => status.clusterStatuses ?? [];
const isPending = ({ phase }: ClusterActionStatus): boolean => phase === 'Pending';
const hasFailed = ({ phase }: ClusterActionStatus): boolean => phase === 'Failed';
