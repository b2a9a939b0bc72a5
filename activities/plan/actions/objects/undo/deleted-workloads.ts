/**
 * Deletes workloads for an undo or a custom rollback, and waits until their pods have ended (S3.77). A foreground deletion
 * keeps a workload until then, so the wait needs no permission for pods, and a later revert finds what is left.
 */
import { isObject } from '../../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../../api/core/text.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import type { Attempt } from '../../../attempt/handler.js';
import { timeLeftToWait, waitUntilGone } from '../../../objects/object-wait.js';
import { toServedKey } from '../../../objects/objects.js';
import { isOperatorKind } from '../losses/claims.js';
import type { UndoContext, UndoEffect } from '../undo-conflict.js';
import { mayOwnPods } from './owned-pods.js';
import { adviseOnRunningPods } from './scaled-workloads.js';

/** The field of status that shows that a controller may have started pods. Without a controller, nothing runs. */
const POD_EVIDENCE: Record<string, string> = {
  'apps/v1 DaemonSet': 'observedGeneration',
  'apps/v1 Deployment': 'observedGeneration',
  'apps/v1 ReplicaSet': 'observedGeneration',
  'apps/v1 StatefulSet': 'observedGeneration',
  'batch/v1 CronJob': 'lastScheduleTime',
  'batch/v1 Job': 'startTime',
  'v1 ReplicationController': 'observedGeneration',
};

const MAX_NAMED = 5;

type DeletedWorkload = UndoContext['deletedWorkloads'][number];

export const isAwaitingDependents = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes('foregroundDeletion') === true;

/** A foreground deletion takes objects away under their operator, so a custom resource gets one only for its pods. */
export async function mustAwaitPods(key: ObjectKey, current: KubeObject, attempt: Attempt): Promise<boolean> {
  const { task } = attempt;
  if (task.workloadWaitMs === undefined || task.run.fence !== undefined) return false;
  const field = POD_EVIDENCE[`${key.apiVersion} ${key.kind}`];
  if (field !== undefined) return isObject(current.status) && current.status[field] !== undefined;
  if (!isOperatorKind(key) || current.metadata.namespace === undefined) return false;
  return current.metadata.deletionTimestamp === undefined
    ? mayOwnPods(current, attempt)
    : isAwaitingDependents(current);
}

/** Does not wait, so that the workloads of one action stop at the same time. */
export async function deleteWorkload(
  key: ObjectKey,
  current: KubeObject,
  attempt: Attempt,
): Promise<DeletedWorkload> {
  const { uid = '', deletionTimestamp } = current.metadata;
  const served = toServedKey(key, current);
  if (deletionTimestamp === undefined) {
    attempt.beforeEffect();
    await attempt.kube.delete(served, { uid, propagationPolicy: 'Foreground', signal: attempt.signal });
  }
  return { key: served, uid };
}

/** Returns a failure if a workload is left when the attempt's time is up. */
export async function waitForDeletedWorkloads({
  attempt,
  deletedWorkloads,
}: Pick<UndoContext, 'attempt' | 'deletedWorkloads'>): Promise<
  Extract<UndoEffect, { kind: 'failed' }> | undefined
> {
  const { kube, signal } = attempt;
  const [running, held]: [string[], string[]] = [[], []];
  for (const workload of deletedWorkloads) {
    const shown = describeKey(workload.key);
    attempt.reportProgress(`waiting: ${shown} is deleted, and its pods have to end`);
    const result = await waitUntilGone(kube, workload, { signal, timeoutMs: timeLeftToWait(attempt) });
    if (result.gone) continue;
    const { finalizers = [] } = result.left.metadata;
    if (finalizers.includes('foregroundDeletion')) running.push(shown);
    else held.push(`${shown} (finalizers: ${finalizers.join(', ')})`);
  }
  if (running.length > 0) {
    const message = `the pods of the deleted ${formatTruncatedList(running, MAX_NAMED)} have not ended; ${adviseOnRunningPods(attempt)}`;
    return { kind: 'failed', reason: 'StillRunning', message };
  }
  if (held.length === 0) return undefined;
  const message = `still Terminating: ${formatTruncatedList(held, MAX_NAMED)}; check that the responsible controller is running, then revert again`;
  return { kind: 'failed', reason: 'StillTerminating', message };
}
