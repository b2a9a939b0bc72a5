/** Gives up a running action for a forced skip (O2.6) or a forced cancel (O2.9). */
import { CancellationScope, condition } from '@temporalio/workflow';
import { isTerminalItem } from '../../../api/core/phase.js';
import { traitsOf } from '../../../api/plan/actions/traits.js';
import { STOP_GRACE_MS, unnamedCommandOf, unnamedJobOf } from '../../../api/plan/outage.js';
import type { ActionOutputs, ActionStatus } from '../../../api/plan/types.js';
import { markSkipped } from '../../core/outcome.js';
import type { ActionOutcome } from '../contract/tasks.js';

/** Work that has started: one action, or the per-cluster actions of a batch. */
export interface RunningWork {
  /** Its actions that have not ended. */
  listRunning: () => { position: string; name: string }[];
  /** Whether it waits for a cluster or a site that does not answer. A host may only be slow. */
  isCutOff: () => boolean;
  giveUp: () => void;
}

/** Cancels work, and calls `abandon` unless it stops in time. Abandoned work goes on stopping until the stage ends. */
export function cancelOrAbandon(
  scopes: readonly CancellationScope[],
  hasEnded: () => boolean,
  abandon: () => void,
): void {
  for (const scope of scopes) scope.cancel();
  void CancellationScope.nonCancellable(async () => {
    await condition(hasEnded, STOP_GRACE_MS, { summary: 'waiting for a skipped action to stop' });
    if (!hasEnded()) abandon();
  });
}

/** Returns a copy of a status, which the abandoned work can no longer change. */
export function detachStatus(status: ActionStatus): ActionStatus {
  const copy = JSON.parse(JSON.stringify(status)) as ActionStatus;
  for (const cluster of copy.clusterStatuses ?? []) {
    if (cluster.phase === 'Running') cluster.effect = 'Unknown';
    if (!isTerminalItem(cluster.phase))
      markSkipped(cluster, { reason: 'SkippedByUser', message: 'the action was given up' });
  }
  return copy;
}

export const abandonedOutcome = (status: ActionStatus): ActionOutcome => ({
  phase: 'Failed',
  reason: 'Cancelled',
  message: 'given up while running',
  effect: 'Unknown',
  outputs: withUnconfirmedWork(status, status.outputs),
  round: status.round === undefined ? 0 : status.round + 1,
  retryCount: status.retryCount ?? 0,
});

/** Adds the work of an action that goes on without it: a Job, a command, a nested execution or a Terraform run. */
export function withUnconfirmedWork(
  { name, type = '' }: Pick<ActionStatus, 'name' | 'type'>,
  outputs: ActionOutputs | undefined,
): ActionOutputs | undefined {
  const { planExecutionRef, run, stopUnconfirmed = [] } = outputs ?? {};
  const places = [
    ...(traitsOf(type).lingers === true ? [unnamedJobOf(name)] : []),
    ...(type === 'Exec' ? [unnamedCommandOf(name)] : []),
    ...(planExecutionRef === undefined ? [] : [`execution ${planExecutionRef.name}`]),
    ...(run === undefined ? [] : [`Terraform run ${run.name}`]),
  ];
  return places.length === 0 ? outputs : { ...outputs, stopUnconfirmed: [...stopUnconfirmed, ...places] };
}
