/** Derives the outcome of a per-cluster action from its outcome in each cluster. */
import { isTerminalItem } from '../../../api/core/phase.js';
import type { ObjectReference } from '../../../api/core/schema.js';
import { truncateWithEllipsis, countOf } from '../../../api/core/text.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import type { ActionOutputs, ActionStatus, ClusterActionStatus } from '../../../api/plan/types.js';
import { now, combineEffects, writeOutcome } from '../../core/outcome.js';
import type { ActionOutcome } from '../contract/tasks.js';
import { isInterrupted } from '../../../api/plan/reasons/properties.js';
import { failedOnItsOwn } from './outcome.js';
import { IN_OTHER_CLUSTER, LEFT_IN_OTHER_CLUSTER } from '../../../api/plan/undo/other-cluster.js';

/** Maximum number of clusters named in an action's message. */
const MAX_NAMED_CLUSTERS = 3;
const MAX_MESSAGE = 2000;
/** Shorter, because each cluster can have a message. */
const MAX_CLUSTER_MESSAGE = 400;

export function beginInCluster(status: ClusterActionStatus): void {
  status.phase = 'Running';
  status.startTime = now();
}

/** Resets a failed or interrupted cluster to Pending for a retry. A cluster that succeeded is unchanged. */
export function reopenInCluster(status: ClusterActionStatus): void {
  if (status.phase === 'Succeeded' || status.reason === 'ClusterGone') return;
  status.phase = 'Pending';
  delete status.completionTime;
  delete status.reason;
  delete status.message;
}

export function applyInCluster(status: ClusterActionStatus, outcome: ActionOutcome): void {
  const { message } = outcome;
  writeOutcome(status, {
    ...outcome,
    ...(message !== undefined && { message: truncateWithEllipsis(message, MAX_CLUSTER_MESSAGE) }),
  });
  if (outcome.phase === 'Skipped') return;
  const { subscriptionRef, priorRef } = outcome.outputs ?? {};
  if (subscriptionRef !== undefined) status.subscription = subscriptionRef.name;
  if (priorRef !== undefined) status.priorRef = priorRef;
}

/** A cluster that was removed before the action started there needs no work. */
export function skipRemovedCluster(status: ClusterActionStatus): void {
  if (status.phase === 'Failed' && status.reason === 'ClusterGone' && status.effect === 'None')
    status.phase = 'Skipped';
}

/** Merges the objects that an action created in one cluster into its outputs. */
export function addOutputs(status: ActionStatus, outcome: ActionOutcome): void {
  const { subscriptionRef, created = [] } = outcome.phase === 'Skipped' ? {} : (outcome.outputs ?? {});
  const added: ActionOutputs = {
    ...status.outputs,
    ...(subscriptionRef !== undefined && {
      subscriptionRefs: mergeReferences(status.outputs?.subscriptionRefs, [subscriptionRef]),
    }),
    ...(created.length > 0 && { created: mergeReferences(status.outputs?.created, created) }),
  };
  if (Object.keys(added).length > 0) status.outputs = added;
}

/** Merges references by name. A later reference replaces an earlier one. */
function mergeReferences(
  known: readonly ObjectReference[] = [],
  more: readonly ObjectReference[],
): ObjectReference[] {
  const names = new Set(more.map((one) => one.name));
  return [...known.filter((one) => !names.has(one.name)), ...more];
}

/** Returns an action's outcome once it has ended in all clusters. */
export function concludeClusters(
  clusters: readonly ClusterActionStatus[],
  round: number,
  outputs: ActionOutputs | undefined,
): ActionOutcome {
  const counts = {
    round: Math.max(round, ...clusters.map((one) => one.round ?? 0)),
    retryCount: clusters.reduce((sum, one) => sum + (one.retryCount ?? 0), 0),
  };
  const withOutputs = outputs === undefined ? {} : { outputs };
  const failed = clusters.filter(failedOnItsOwn);
  const incomplete = clusters.find(
    (one) =>
      (one.phase === 'Failed' && !failedOnItsOwn(one)) || (one.phase === 'Skipped' && isIncomplete(one)),
  );
  const succeeded = clusters.filter((one) => one.phase === 'Succeeded').length;
  const effect = combineEffects(clusters.map((one) => one.effect ?? 'None'));
  const progress = `${succeeded} of ${countOf(clusters.length, 'cluster')} done`;
  const first = failed.find(({ reason }) => reason === DECISION_NEEDED) ?? failed[0];
  if (first !== undefined) {
    const named = failed
      .slice(0, MAX_NAMED_CLUSTERS)
      .map((one) => `${one.cluster}: ${one.message ?? one.reason ?? ''}`);
    const more = failed.length > MAX_NAMED_CLUSTERS ? ` and ${failed.length - MAX_NAMED_CLUSTERS} more` : '';
    return {
      phase: 'Failed',
      reason: first.reason ?? 'ClusterFailed',
      message: truncateWithEllipsis(`${progress}; failed in ${named.join('; ')}${more}`, MAX_MESSAGE),
      effect,
      ...withOutputs,
      ...counts,
    };
  }
  const all = clusters.length > 0 && clusters.every((one) => one.phase === 'Skipped');
  if (incomplete !== undefined && (!all || effect !== 'None')) {
    return {
      phase: 'Failed',
      reason: incomplete.reason ?? 'Cancelled',
      message: `${progress}; ${incomplete.message ?? 'the others were interrupted'}`,
      effect,
      ...withOutputs,
      ...counts,
    };
  }
  const [skipped] = clusters.filter((one) => one.phase === 'Skipped');
  if (all && skipped !== undefined) {
    return {
      phase: 'Skipped',
      reason: skipped.reason ?? 'Skipped',
      message: skipped.message ?? 'every cluster was skipped',
      ...counts,
    };
  }
  const skippedNote =
    skipped === undefined ? '' : `; skipped in ${skipped.cluster}: ${skipped.message ?? ''}`;
  return { phase: 'Succeeded', message: `${progress}${skippedNote}`, ...withOutputs, ...counts };
}

/** An action has not been undone while its effect may remain in one cluster. */
export function concludeClusterUndo(clusters: readonly ClusterActionStatus[], round: number): ActionOutcome {
  const outcome = concludeClusters(clusters, round, {});
  const left = clusters.filter(({ reason = '' }) =>
    ['MayHaveRun', 'ConflictSkipped', IN_OTHER_CLUSTER, LEFT_IN_OTHER_CLUSTER].includes(reason),
  );
  // With this reason, the action counts as undone, and no revert returns to it.
  const first = left.find(({ reason }) => reason !== LEFT_IN_OTHER_CLUSTER) ?? left[0];
  if (outcome.phase === 'Failed' || first?.reason === undefined) return outcome;
  return {
    phase: 'Skipped',
    reason: first.reason,
    message: `left in ${left.length} of ${countOf(clusters.length, 'cluster')}; ${first.cluster}: ${first.message ?? first.reason}`,
    round: outcome.round,
    retryCount: outcome.retryCount,
  };
}

export const describeClusters = (clusters: readonly ClusterActionStatus[]): string =>
  `${clusters.filter((one) => isTerminalItem(one.phase)).length} of ${clusters.length} clusters finished`;

/** Whether the cluster still has work that was not done, which a manual retry will run. */
const isIncomplete = (status: ClusterActionStatus): boolean =>
  isInterrupted(status) || status.reason === 'DependencyFailed';
