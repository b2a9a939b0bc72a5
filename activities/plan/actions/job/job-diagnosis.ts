/** Explains why a Job failed or is not running (S3.28). */
import { describeLingeringPod, findFailedRun, isLivePod } from '../../../../api/core/pod-status.js';
import type { PodStreams } from '../../../../api/plan/actions/failure-streams.js';
import type { KubeClient } from '../../../../kube/client.js';
import {
  createPodReader,
  describeFailedRead,
  explainFailedCreate,
  explainUnstartedPods,
} from '../../../core/pod-diagnosis.js';
import type { Pod } from '../../../core/pod-diagnosis.js';
import type { Attempt } from '../../attempt/handler.js';
import { storeStreams } from '../../pods/failure-streams.js';
import { explainJobPod } from './job-output.js';
import type { RecordedPod } from './job-recorder.js';
import { listJobPods } from './job-state.js';
import type { Job } from './job-state.js';

/** Enough pods to diagnose a Job. */
const POD_SAMPLE_SIZE = 100;

/**
 * Explains in one line why a Job's pods failed or did not finish. Takes at most a few seconds, and never throws.
 *
 * @param recorded a pod that Kubernetes may have deleted by now
 * @param attempt stores the output of the pods
 */
export async function explainPodFailure(
  kube: KubeClient,
  job: Job,
  recorded?: RecordedPod,
  attempt?: Attempt,
): Promise<string> {
  const reader = createPodReader(kube, job.metadata.namespace);
  let pods: Pod[] = [];
  try {
    pods = await listJobPods(kube, job, { signal: reader.signal, limit: POD_SAMPLE_SIZE });
  } catch (error) {
    if (recorded === undefined) return describeFailedRead(reader, 'pods', error);
  }
  if (recorded !== undefined) pods = withRecordedPod(pods, recorded.pod);
  const streams: PodStreams[] = [];
  const causes = await Promise.all([
    ...selectPods(pods).map(async (pod) => {
      const log = pod === recorded?.pod ? await recorded.log : undefined;
      const { cause, output } = await explainJobPod(reader, pod, { log, redact: attempt?.redactScript });
      if (output !== undefined) streams.push(output);
      return cause;
    }),
    explainFailedCreate(reader, job.metadata, pods),
  ]);
  if (attempt !== undefined && streams.length > 0) await storeStreams(streams, attempt);
  return causes.filter(Boolean).join('; ') || 'it has no pod left to inspect';
}

/** The record stands in for a pod that is terminating or gone. */
function withRecordedPod(pods: Pod[], recorded: Pod): Pod[] {
  const current = pods.find(({ metadata }) => metadata.uid === recorded.metadata.uid);
  if (current !== undefined && current.metadata.deletionTimestamp === undefined) return pods;
  return [recorded, ...pods.filter((pod) => pod !== current)];
}

/** A pod that hangs explains a timeout, even if another pod has failed. It comes first, because messages are cut. */
function selectPods(pods: readonly Pod[]): Pod[] {
  const newestFirst = pods.toSorted((a, b) =>
    (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''),
  );
  const main = selectMainPod(newestFirst);
  if (main === undefined) return [];
  const hanging = isLivePod(main) ? undefined : newestFirst.find(isHanging);
  return hanging === undefined ? [main] : [hanging, main];
}

const isHanging = (pod: Pod): boolean =>
  pod.status?.phase === 'Pending' || (isLivePod(pod) && pod.metadata.deletionTimestamp === undefined);

/** Once a Job has failed, its controller deletes the other pods, so their exit codes are not the cause. */
function selectMainPod(newestFirst: readonly Pod[]): Pod | undefined {
  const failed = newestFirst.filter((pod) => pod.status?.phase === 'Failed' || findFailedRun(pod));
  return (
    failed.find(({ metadata }) => metadata.deletionTimestamp === undefined) ??
    newestFirst.find(isLivePod) ??
    failed[0] ??
    newestFirst[0]
  );
}

/**
 * Explains why a Job's pods are not running, quoting the Job controller, the scheduler or the kubelet. Best effort:
 * returns an empty string if nothing is found.
 */
export async function explainBlockedPods(kube: KubeClient, job: Job): Promise<string> {
  const reader = createPodReader(kube, job.metadata.namespace);
  const pods = await listJobPods(kube, job, { signal: reader.signal, limit: POD_SAMPLE_SIZE }).catch(
    () => undefined,
  );
  if (pods === undefined) return '';
  const live = pods.filter(isLivePod);
  return (
    (await explainUnstartedPods(reader, live)) ??
    live.map(describeLingeringPod).find(Boolean) ??
    (await explainFailedCreate(reader, job.metadata, pods)) ??
    ''
  );
}
