import { CancellationScope } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import { hookRankOf, resolveActionDependencies, topologicalOrder } from '../../../api/plan/order/hooks.js';
import { isIntentionalSkip } from '../../../api/plan/reasons/properties.js';
import { readsAnyAction } from '../../../api/plan/snapshot/views.js';
import { runWhenReady } from '../../core/concurrency.js';
import { now, markSkipped } from '../../core/outcome.js';
import type { Cause } from '../../core/outcome.js';
import { isPatched } from '../../core/patches.js';
import { createDependencyCheck } from './action-order.js';
import { findUserSkip, startWork } from '../action/work.js';
import type { WorkflowRunner } from '../action/work.js';
import { failedOnItsOwn } from '../action/outcome.js';
import { findPointlessWait } from '../action/pointless-wait.js';
import { lacksApproval, WITHOUT_APPROVAL } from '../action/missing-approval.js';

const FAIL_FAST: Cause = { reason: 'FailFast', message: 'an action of the workflow failed before it' };

/**
 * Maximum number of concurrent actions in one graph. It is below Temporal's limit of pending activities per workflow.
 */
const MAX_PARALLEL_ACTIONS = 200;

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
  const followsList = !dependencies.graph || dependencies.required !== undefined;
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
        isPatched('skips-keep-order'),
      );
      /** The rank of the group (hooks or regular actions) that may run now. */
      const currentRank = Math.min(
        ...ranks.filter((_, index) => !isTerminalItem(statuses[index]?.phase ?? '')),
      );
      const unapproved =
        input.failurePolicy === 'Continue' && followsList ? statuses.findIndex(lacksApproval) : -1;
      return (index) => {
        if (outer.consideredCancelled) return runner.stopCause();
        if (failedFast) return FAIL_FAST;
        const blocked = findBlock(index);
        if (blocked !== undefined || (ranks[index] ?? 1) > currentRank) return blocked ?? 'wait';
        if (unapproved !== -1 && unapproved < index) return WITHOUT_APPROVAL;
        return findUserSkip(runner, index) ?? findPointlessWait(runner, index) ?? 'start';
      };
    },
    start: (index, release) =>
      startWork(runner, {
        index,
        batch: collectBatch(runner, index, dependencies.graph),
        parent: scope,
        interruption,
        release,
      }),
    skip: skipAction,
    ended: () => {
      if (failedFast || input.failurePolicy !== 'FailFast' || !statuses.some(failedOnItsOwn)) return;
      failedFast = true;
      scope.cancel();
    },
  });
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
