import { CancellationScope, patched } from '@temporalio/workflow';
import { isTerminalItem } from '../../api/core/phase.js';
import { hookRankOf, resolveActionDependencies, topologicalOrder } from '../../api/plan/order/hooks.js';
import { progressOf } from '../../api/plan/progress.js';
import { withBodyExcerpt } from '../../api/plan/snapshot/body-excerpt.js';
import type { ActionInput, WorkflowInput } from '../../api/plan/snapshot/run.js';
import { readsAnyAction, buildForwardViews } from '../../api/plan/snapshot/views.js';
import type { ActionOutputs, ActionStatus, WorkflowExecutionStatus } from '../../api/plan/types.js';
import { runWhenReady } from '../core/concurrency.js';
import type { RefreshSignals } from '../core/refresh-signals.js';
import { now, markSkipped } from '../core/outcome.js';
import type { Cause } from '../core/outcome.js';
import { executeAction, actionTaskFields } from './action.js';
import { createDependencyCheck } from './action-order.js';
import type { Approvals } from './approvals.js';
import { runClusterBatch } from './cluster-batch.js';
import type { RunBounds, RunIdentity } from './contract.js';
import type { ActionOutcome, ActionTask } from './contract-tasks.js';
import { applyOutcome, failedOnItsOwn, isIntentionalSkip, tolerateFailure } from './outcome.js';
import type { SealStore } from './seal-store.js';
import { positionOf } from '../../api/plan/undo/undo.js';
import type { ActionSteering } from './stage-steering.js';

/** The context for running one of a stage's workflows. */
export interface WorkflowRunner {
  run: RunIdentity;
  stage: number;
  index: number;
  input: WorkflowInput;
  /** Mutated in place. Call `changed` after every change. */
  status: WorkflowExecutionStatus;
  /** By position, the outputs of the actions whose status has only an excerpt of the response body (S3.61). */
  wholeOutputs: Map<number, ActionOutputs>;
  bounds: RunBounds;
  /** Marks the workflow as changed, and optionally one of its actions. */
  changed: (action?: number) => void;
  approvals: Approvals;
  steering: ActionSteering;
  refreshes: RefreshSignals;
  vouchers: SealStore;
  /** How many more actions the run can gain from clusters that are not resolved yet. */
  clustersLeft: () => number;
  /** Allocates the next number in the stage's completion order. */
  nextOrder: () => number;
  /** Returns the cause once the scope is cancelled. */
  stopCause: () => Cause;
}

const FAIL_FAST: Cause = { reason: 'FailFast', message: 'an action of the workflow failed before it' };

/**
 * Maximum number of concurrent actions in one graph. It is below Temporal's limit of pending activities per workflow.
 */
const MAX_PARALLEL_ACTIONS = 200;

/** Without this patch, an action that has ended before its dependencies releases its dependents at once. */
const SKIPS_KEEP_ORDER_PATCH = 'skips-keep-order';

/**
 * Runs a workflow's actions in order, or as a graph if any has a dependency. Call it in a cancellable scope: a cancel
 * interrupts the running actions and starts no more. Every action ends in a terminal phase, and {@link closeWorkflow}
 * then closes the workflow.
 *
 * After a manual retry, call it again to run the actions that are Pending.
 */
export function runActions(runner: WorkflowRunner): Promise<void> {
  const { input, status } = runner;
  const statuses = (status.actionStatuses ??= []);
  const dependencies = resolveActionDependencies(input.actions);
  const order = topologicalOrder(input.actions);
  const ranks = input.actions.map(hookRankOf);
  const scope = new CancellationScope();
  const outer = CancellationScope.current();
  let failedFast = false;

  status.phase = 'Running';
  status.startTime ??= now();
  runner.changed();

  const skipAction = (index: number, cause: Cause): void => {
    const own = statuses[index];
    if (own !== undefined) markSkipped(own, cause);
    runner.changed(index);
  };
  for (const [index, { skip: plannedSkip }] of input.actions.entries()) {
    if (plannedSkip !== undefined && statuses[index]?.phase === 'Pending') skipAction(index, plannedSkip);
  }

  /** Returns the reason why a running action was interrupted. */
  const interruption = (): Cause => (outer.consideredCancelled ? runner.stopCause() : FAIL_FAST);

  return runWhenReady({
    items: statuses,
    gate: runner.steering.gate,
    limit: MAX_PARALLEL_ACTIONS,
    createDecider: () => {
      const findBlock = createDependencyCheck(statuses, dependencies, order, () =>
        patched(SKIPS_KEEP_ORDER_PATCH),
      );
      /** The rank of the group (hooks or regular actions) that may run now. */
      const currentRank = Math.min(
        ...ranks.filter((_, index) => !isTerminalItem(statuses[index]?.phase ?? '')),
      );
      return (index) => {
        if (outer.consideredCancelled) return runner.stopCause();
        if (failedFast) return FAIL_FAST;
        const blocked = findBlock(index);
        if (blocked !== undefined || (ranks[index] ?? 1) > currentRank) return blocked ?? 'wait';
        return findUserSkip(runner, index) ?? 'start';
      };
    },
    start: (index) => {
      const batch = collectBatch(runner, index, dependencies.graph);
      return scopeOf(runner, index, scope).run(() =>
        batch.length === 0 ? runAction(runner, index, interruption) : runBatch(runner, batch, interruption),
      );
    },
    skip: skipAction,
    ended: () => {
      if (failedFast || input.failurePolicy !== 'FailFast' || !statuses.some(failedOnItsOwn)) return;
      failedFast = true;
      scope.cancel();
    },
  });
}

const positionIn = ({ stage, index }: WorkflowRunner, action: number): string =>
  positionOf({ stage, workflow: index, action });

const findUserSkip = (runner: WorkflowRunner, index: number): Cause | undefined =>
  runner.steering.findSkip(positionIn(runner, index));

/** A Wait runs in its own scope, so that a user can skip it. */
function scopeOf(runner: WorkflowRunner, index: number, shared: CancellationScope): CancellationScope {
  const action = runner.input.actions[index];
  const isSkippable = action?.type === 'Wait' && action.interruptible;
  return isSkippable ? runner.steering.openWaitScope(positionIn(runner, index), shared) : shared;
}

/**
 * Returns the per-cluster actions that run as one batch: this one and the following ones, in list order, that read
 * nothing from the batch. It is empty if this is not a per-cluster action.
 */
function collectBatch(runner: WorkflowRunner, index: number, graph: boolean): number[] {
  const { input, status } = runner;
  const batch: number[] = [];
  const names = new Set<string>();
  for (let next = index; next < input.actions.length; next += 1) {
    const action = input.actions[next];
    const own = status.actionStatuses?.[next];
    if (own?.phase === 'Skipped' && isIntentionalSkip(own.reason)) continue;
    if (action?.perCluster === undefined || own?.phase !== 'Pending') break;
    // A batch never mixes hooks with other actions, because each group waits for all clusters of the previous group.
    if (hookRankOf(action) !== hookRankOf(input.actions[index] ?? action)) break;
    if (readsAnyAction(action, names) || findUserSkip(runner, next) !== undefined) break;
    batch.push(next);
    names.add(action.name);
    // In a batch, a failure would stop the cluster's later actions, even if it is tolerated.
    if (graph || action.emergency?.tolerateFailure === true) break;
  }
  return batch;
}

async function runBatch(
  runner: WorkflowRunner,
  batch: readonly number[],
  interruption: () => Cause,
): Promise<void> {
  await runClusterBatch({
    bounds: runner.bounds,
    vouchers: runner.vouchers,
    clustersLeft: runner.clustersLeft,
    failFast: runner.input.failurePolicy === 'FailFast',
    interruption,
    gate: runner.steering.gate,
    actions: batch.map((index) => {
      const { action, own, task } = beginAction(runner, index);
      return {
        input: action,
        status: own,
        task,
        changed: () => runner.changed(index),
        ended: (outcome) => finishAction(runner, index, outcome, interruption),
      };
    }),
  });
}

async function runAction(runner: WorkflowRunner, index: number, interruption: () => Cause): Promise<void> {
  const { action, own, task } = beginAction(runner, index);
  const outcome = await executeAction({
    input: action,
    task,
    bounds: runner.bounds,
    approvals: runner.approvals,
    refreshes: runner.refreshes,
    report: (message, outputs) => {
      own.message = message;
      if (outputs !== undefined) own.outputs = outputs;
      runner.changed(index);
    },
  });
  runner.vouchers.addEffectSeal(task.at, outcome);
  finishAction(runner, index, outcome, interruption);
}

function beginAction(
  runner: WorkflowRunner,
  index: number,
): { action: ActionInput; own: ActionStatus; task: ActionTask } {
  const { input, status } = runner;
  const written = input.actions[index];
  const own = status.actionStatuses?.[index];
  if (written === undefined || own === undefined) throw new Error(`no action ${index}`);
  const action = { ...written, ...written.emergency };
  if (status.paramOverrides !== undefined) own.overrides = status.paramOverrides.length;
  own.phase = 'Running';
  own.startTime = now();
  delete own.completionTime;
  runner.wholeOutputs.delete(index);
  status.currentAction = action.name;
  runner.changed(index);
  return { action, own, task: buildTask(runner, index, action, own) };
}

function finishAction(
  runner: WorkflowRunner,
  index: number,
  outcome: ActionOutcome,
  interruption: () => Cause,
): void {
  const { status } = runner;
  const own = status.actionStatuses?.[index];
  if (own === undefined) throw new Error(`no action ${index}`);
  applyOutcome(own, outcome);
  keepBodyOutOfStatus(runner, index, own);
  if (own.phase === 'Failed' && own.reason === 'Cancelled') own.reason = interruption().reason;
  const userSkip = own.phase === 'Failed' ? findUserSkip(runner, index) : undefined;
  if (userSkip !== undefined) markSkipped(own, userSkip);
  if (runner.input.actions[index]?.emergency?.tolerateFailure === true) tolerateFailure(own);
  if (outcome.phase !== 'Skipped') own.order = runner.nextOrder();
  status.progress = progressOf(status.actionStatuses ?? []);
  status.currentAction = status.actionStatuses?.find((other) => other.phase === 'Running')?.name;
  runner.changed(index);
}

/** Status updates and stage results stay small, because only later actions of this workflow need a long body. */
function keepBodyOutOfStatus(
  { input, wholeOutputs }: WorkflowRunner,
  index: number,
  own: ActionStatus,
): void {
  const { outputs } = own;
  if (outputs === undefined || input.actions[index]?.storesBody === true) return;
  own.outputs = withBodyExcerpt(outputs);
  if (own.outputs !== outputs) wholeOutputs.set(index, outputs);
}

const withWholeBodies = ({ status, wholeOutputs }: WorkflowRunner): ActionStatus[] =>
  (status.actionStatuses ?? []).map((own, index) => {
    const outputs = own.outputs === undefined ? undefined : wholeOutputs.get(index);
    return outputs === undefined ? own : { ...own, outputs };
  });

function buildTask(
  runner: WorkflowRunner,
  index: number,
  action: ActionInput,
  own: ActionStatus,
): ActionTask {
  return {
    run: runner.run,
    at: { stage: runner.stage, workflow: runner.index, action: index },
    direction: 'forward',
    // A manual retry follows a definite failure, so it starts a new round (S3.8).
    round: own.round === undefined ? 0 : own.round + 1,
    ...actionTaskFields(action),
    ...(runner.status.paramOverrides !== undefined && { overrides: runner.status.paramOverrides }),
    ...buildForwardViews(action, withWholeBodies(runner), index),
    lean: true,
  };
}
