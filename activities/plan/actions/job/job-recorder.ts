/**
 * Keeps the status and log of a pod that Kubernetes deletes before its Job has failed (S3.28). That happens at
 * `activeDeadlineSeconds`, at the `backoffLimit` of a pod that restarts in place, and on a drain or preemption.
 *
 * The record is in memory, because a log must not enter a heartbeat. If no worker watches at that moment, the Job's
 * message reports that no pod is left.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { findFailedRun } from '../../../../api/core/pod-status.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isRetryable } from '../../../../kube/error.js';
import { createPodReader, readPodLog } from '../../../core/pod-diagnosis.js';
import type { Evidence, Pod } from '../../../core/pod-diagnosis.js';
import { streamObjects } from '../../objects/observe.js';
import { listJobPods, podSelectorOf } from './job-state.js';
import type { Job } from './job-state.js';

const POLL_MS = 2000;

export interface RecordedPod {
  pod: Pod;
  /** Never rejects. */
  log: Promise<Evidence>;
}

/** Follows a Job's pods until the signal is aborted. Returns a function that returns the record. */
export function recordJobPods(
  kube: KubeClient,
  job: Job,
  signal: AbortSignal,
): () => RecordedPod | undefined {
  let recorded: RecordedPod | undefined;
  const record = (pod: Pod): void => {
    if (!isBetterEvidence(pod, recorded?.pod)) return;
    const earlier = recorded?.pod.metadata.uid === pod.metadata.uid ? recorded?.log : undefined;
    recorded = { pod, log: readLogOrKeep(kube, pod, earlier) };
  };
  // The diagnosis lists the pods again, and reports the error if they still cannot be read.
  followPods(kube, job, { record, signal }).catch(() => undefined);
  return () => recorded;
}

function isBetterEvidence(pod: Pod, known: Pod | undefined): boolean {
  if (pod.metadata.deletionTimestamp === undefined) return findFailedRun(pod) !== undefined;
  if (known === undefined) return true;
  // Stopping a pod overwrites the reason why it had failed or was waiting.
  if (known.metadata.uid === pod.metadata.uid)
    return known.status?.phase !== 'Pending' && findFailedRun(known) === undefined;
  // Of the pods that are deleted together one is enough, but a replacement supersedes a deleted pod.
  const { deletionTimestamp, creationTimestamp = '' } = known.metadata;
  // A failed pod that is not deleted needs no record, unlike a replacement that never started.
  const isStuckRetry = known.status?.phase === 'Failed' && pod.status?.phase === 'Pending';
  return (
    (deletionTimestamp !== undefined || isStuckRetry) &&
    (pod.metadata.creationTimestamp ?? '') > creationTimestamp
  );
}

async function readLogOrKeep(
  kube: KubeClient,
  pod: Pod,
  earlier: Promise<Evidence> | undefined,
): Promise<Evidence> {
  const log = await readPodLog(createPodReader(kube, pod.metadata.namespace), pod);
  return log.kind === 'read' && log.text !== '' ? log : (earlier ?? log);
}

/** Passes on each version of each pod once. Polls if the identity may list pods but not watch them. */
async function followPods(
  kube: KubeClient,
  job: Job,
  { record, signal }: { record: (pod: Pod) => void; signal: AbortSignal },
): Promise<void> {
  let versions = new Set<string | undefined>();
  const recordChanged = (pods: Pod[]): void => {
    for (const pod of pods) if (!versions.has(pod.metadata.resourceVersion)) record(pod);
    versions = new Set(pods.map(({ metadata }) => metadata.resourceVersion));
  };
  const selection = {
    apiVersion: 'v1',
    kind: 'Pod',
    namespace: job.metadata.namespace,
    labelSelector: podSelectorOf(job),
  };
  try {
    await streamObjects(kube, selection, signal, (all, changed) =>
      recordChanged(changed ? [changed] : [...all.values()]),
    );
  } catch (error) {
    if (!isForbidden(error)) throw error;
    for (;;) {
      recordChanged(await listJobPods(kube, job, { signal }).catch(ignoreOutage));
      await sleep(POLL_MS, undefined, { signal });
    }
  }
}

function ignoreOutage(error: unknown): Pod[] {
  if (isRetryable(error)) return [];
  throw error;
}
