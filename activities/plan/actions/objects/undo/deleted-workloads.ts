/**
 * Deletes workloads for an undo or a custom rollback, and waits until their pods have ended (S3.77). The pods are listed
 * first and awaited by UID, regardless of which client deletes their owner. The deletion is in the foreground, which keeps a
 * workload until its pods have ended, and so also serves an account that may not list pods.
 */
import { isObject } from '../../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../../api/core/text.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { pollUntil } from '../../../../../runtime/poll.js';
import type { Attempt } from '../../../attempt/handler.js';
import { timeLeftToWait, waitUntilGone } from '../../../objects/object-wait.js';
import { toServedKey } from '../../../objects/objects.js';
import { isOperatorKind } from '../losses/claims.js';
import type { UndoContext, UndoEffect } from '../undo-conflict.js';
import { listOwnedPods, listRunningPods, type OwnedPods } from './owned-pods.js';
import { adviseOnRunningPods, formatPods } from './scaled-workloads.js';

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
const POLL_MS = 1000;

type DeletedWorkload = UndoContext['deletedWorkloads'][number];

export const isAwaitingDependents = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes('foregroundDeletion') === true;

export const mayRunPods = (type: Pick<ObjectKey, 'apiVersion' | 'kind' | 'namespace'>): boolean =>
  `${type.apiVersion} ${type.kind}` in POD_EVIDENCE || (isOperatorKind(type) && type.namespace !== undefined);

const awaitsPods = (key: ObjectKey, { task }: Attempt): boolean =>
  task.workloadWaitMs !== undefined && task.run.fence === undefined && mayRunPods(key);

/** The pods that must end with an object, which need not exist any more. */
export const listPodsToAwait = (key: ObjectKey, attempt: Attempt): Promise<OwnedPods> =>
  awaitsPods(key, attempt) ? listOwnedPods(key, attempt) : Promise.resolve({ pods: [], isComplete: true });

/** A foreground deletion takes objects away under their operator, so a custom resource gets one only for its pods. */
export function needsForeground(
  key: ObjectKey,
  current: KubeObject,
  owned: OwnedPods,
  attempt: Attempt,
): boolean {
  if (!awaitsPods(key, attempt)) return false;
  const field = POD_EVIDENCE[`${key.apiVersion} ${key.kind}`];
  if (field !== undefined) return isObject(current.status) && current.status[field] !== undefined;
  return current.metadata.deletionTimestamp === undefined
    ? owned.pods.length > 0 || !owned.isComplete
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

/** Returns a failure if a workload or a pod is left when the attempt's time is up. */
export async function waitForDeletedWorkloads({
  attempt,
  deletedWorkloads,
  awaitedPods,
}: Pick<UndoContext, 'attempt' | 'deletedWorkloads' | 'awaitedPods'>): Promise<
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
  const pods = await waitForPods(awaitedPods, attempt);
  if (pods.length > 0) {
    const message = `these pods of deleted objects have not ended: ${formatPods(pods)}; ${adviseOnRunningPods(attempt)}`;
    return { kind: 'failed', reason: 'StillRunning', message };
  }
  if (held.length === 0) return undefined;
  const message = `still Terminating: ${formatTruncatedList(held, MAX_NAMED)}; check that the responsible controller is running, then revert again`;
  return { kind: 'failed', reason: 'StillTerminating', message };
}

/** @returns the pods that still run when the attempt's time is up */
function waitForPods(pods: readonly KubeObject[], attempt: Attempt): Promise<KubeObject[]> {
  const uids = new Set(pods.map(({ metadata }) => metadata.uid));
  async function listLeft(): Promise<KubeObject[]> {
    const left: KubeObject[] = [];
    for (const namespace of new Set(pods.map(({ metadata }) => metadata.namespace))) {
      const running = (await listRunningPods({ namespace }, attempt)) ?? pods;
      left.push(...running.filter(({ metadata }) => uids.has(metadata.uid)));
    }
    if (left.length > 0) attempt.reportProgress(`waiting: these pods have to end: ${formatPods(left)}`);
    return left;
  }
  const options = { timeoutMs: timeLeftToWait(attempt), everyMs: POLL_MS, signal: attempt.signal };
  return pollUntil(listLeft, (left) => left.length === 0, options);
}
