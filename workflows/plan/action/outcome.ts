/** Writes outcomes to the status of actions and workflows, and determines their effect on dependents. */
import { isTerminalItem } from '../../../api/core/phase.js';
import { isRiskReason } from '../../../api/plan/consent.js';
import { unnamedCommandOf } from '../../../api/plan/outage.js';
import { formatElapsed, progressOf } from '../../../api/plan/progress.js';
import { DECISION_NEEDED, isIntentionalSkip, isInterrupted } from '../../../api/plan/reasons/properties.js';
import { hasFailedUnanswered } from '../../../api/plan/runs/unanswered-steps.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import type { ScheduleDecision } from '../../core/concurrency.js';
import { now, markSkipped, writeOutcome } from '../../core/outcome.js';
import type { Cause, ItemStatus } from '../../core/outcome.js';
import type { ActionOutcome } from '../contract/tasks.js';
import type { ActionOutputs } from '../../../api/plan/types.js';
import { MAX_RECORDED_PODS } from '../../../api/plan/actions/exec-limits.js';
import { lacksApproval } from './missing-approval.js';

/** Whether an item failed on its own, not because it was interrupted. */
export const failedOnItsOwn = (item: ItemStatus): boolean => item.phase === 'Failed' && !isInterrupted(item);

/**
 * Returns `wait` or a cause to skip if an item's dependencies block it, and undefined if it can start.
 *
 * @param needs the indexes of its dependencies
 * @param options.graph false for list order, where an earlier failure does not block the item under the Continue policy
 * @param options.what the noun for the items in messages
 */
export function checkDependencies(
  needs: readonly number[],
  items: readonly (ItemStatus & { name: string })[],
  { graph, what }: { graph: boolean; what: string },
): Exclude<ScheduleDecision, 'start'> | undefined {
  for (const need of needs) {
    const dependency = items[need];
    if (dependency === undefined || !isTerminalItem(dependency.phase)) return 'wait';
    if (!graph) continue;
    const isMissing =
      dependency.phase === 'Failed' ||
      (dependency.phase === 'Skipped' && !isIntentionalSkip(dependency.reason));
    if (isMissing) {
      return { reason: 'DependencyFailed', message: `${what} "${dependency.name}" did not succeed` };
    }
  }
  return undefined;
}

export function applyOutcome(status: ActionStatus, outcome: ActionOutcome): void {
  writeOutcome(status, outcome);
  const hasDoubtfulCluster = status.clusterStatuses?.some(({ effect }) => effect === 'Unknown') === true;
  if (
    outcome.phase === 'Succeeded' ||
    (outcome.phase === 'Failed' && outcome.effect !== 'None' && !hasDoubtfulCluster)
  )
    delete status.unobserved;
  // A cancel ends an action before it can report its target again.
  const isCancelled = outcome.phase === 'Failed' && outcome.reason === 'Cancelled';
  if (outcome.phase === 'Failed' && outcome.unreachable !== undefined)
    status.unreachable = outcome.unreachable;
  else if (!isCancelled) delete status.unreachable;
  if (outcome.outputs !== undefined)
    status.outputs = withEarlierPods(outcome.outputs, status.outputs?.execPods);
}

/** A rollback must also reach the pods of the rounds before a retry or a continuation (S11.16). */
function withEarlierPods(outputs: ActionOutputs, earlier: readonly string[] | undefined): ActionOutputs {
  if (earlier === undefined) return outputs;
  const execPods = [...new Set([...earlier, ...(outputs.execPods ?? [])])].sort();
  return { ...outputs, execPods: execPods.length > MAX_RECORDED_PODS ? undefined : execPods };
}

/** An Exec with an unknown effect may have left its command running, even if no worker could report that (S11.5). */
export function withLostCommand(
  action: Pick<ActionInput, 'name' | 'type' | 'harmless'> | undefined,
  outcome: ActionOutcome,
): ActionOutcome {
  if (action?.type !== 'Exec' || action.harmless === true) return outcome;
  if (outcome.phase !== 'Failed' || outcome.effect !== 'Unknown') return outcome;
  const { stopUnconfirmed = [unnamedCommandOf(action.name)] } = outcome.outputs ?? {};
  return { ...outcome, outputs: { ...outcome.outputs, stopUnconfirmed } };
}

/** An Emergency run goes on past a step that lacks consent, and owes it. */
export const isLeftOut = ({ reason = '' }: ActionStatus, { runMode }: { runMode: string }): boolean =>
  runMode === 'Emergency' && isRiskReason(reason);

/** The message for a cluster's 401 reports that by itself. After a silence, a response is that of an earlier attempt. */
const wasDeniedAccess = ({ reason, unreachable, outputs }: ActionStatus): boolean =>
  unreachable === undefined &&
  (reason === 'Forbidden' || [401, 403].includes(outputs?.httpResponse?.statusCode ?? 0));

/** Turns an action's own failure into a skip. The action keeps its effect and outputs, so that a revert undoes it. */
export function tolerateFailure(status: ActionStatus): void {
  if (!failedOnItsOwn(status) || status.reason === DECISION_NEEDED) return;
  if (lacksApproval(status)) return;
  const alive = wasDeniedAccess(status)
    ? 'this is no outage, because the server is alive and refuses access, so the old site may still be serving: '
    : '';
  const message = `the failure is tolerated in an emergency: ${alive}${status.reason ?? ''}: ${status.message ?? ''}`;
  if (hasFailedUnanswered(status)) status.unanswered = true;
  markSkipped(status, { reason: 'ToleratedInEmergency', message });
}

/** Skips a workflow and all its pending actions. */
export function skipWorkflow(status: WorkflowExecutionStatus, cause: Cause): void {
  for (const action of status.actionStatuses ?? [])
    if (action.phase === 'Pending') markSkipped(action, cause);
  status.progress = progressOf(status.actionStatuses ?? []);
  markSkipped(status, cause);
}

/** Sets a workflow's terminal phase after all its actions have ended. */
export function closeWorkflow(status: WorkflowExecutionStatus): void {
  const actions = status.actionStatuses ?? [];
  const failed = actions.find(failedOnItsOwn);
  const interrupted = actions.find(
    (action) =>
      action.phase === 'Failed' || (action.phase === 'Skipped' && !isIntentionalSkip(action.reason)),
  );
  delete status.currentAction;
  delete status.reason;
  delete status.message;
  status.completionTime = now();
  status.duration = formatElapsed(status.startTime ?? status.completionTime, status.completionTime);
  status.progress = progressOf(actions);
  if (failed !== undefined) {
    status.phase = 'Failed';
    status.reason = 'ActionFailed';
    status.message = `action "${failed.name}" failed: ${failed.message ?? failed.reason ?? 'no reason given'}`;
  } else if (interrupted !== undefined) {
    status.phase = 'Failed';
    status.reason = interrupted.reason;
    status.message = `action "${interrupted.name}" was stopped: ${interrupted.message ?? interrupted.reason ?? ''}`;
  } else if (actions.length > 0 && actions.every((action) => action.phase === 'Skipped')) {
    status.phase = 'Skipped';
    status.reason = actions[0]?.reason;
    status.message = 'every action was skipped';
  } else {
    status.phase = 'Succeeded';
  }
}
