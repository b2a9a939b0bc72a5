import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { printable } from '../../../../api/core/text.js';
import { explainFailedCreate } from './job-events.js';

/** The Job fields that Drover reads. */
export interface Job extends KubeObject {
  spec?: { suspend?: boolean; template?: { spec?: unknown } };
  status?: {
    active?: number;
    ready?: number;
    conditions?: { type: string; status: string; reason?: string; message?: string }[];
  };
}

export function keyOfJob(job: Job): ObjectKey & { namespace: string } {
  const { name, namespace } = job.metadata;
  return { apiVersion: 'batch/v1', kind: 'Job', namespace: namespace ?? 'default', name };
}

/** How a Job ended. */
export type JobEnd = { kind: 'complete' } | { kind: 'failed'; reason: string; message: string };

/**
 * Returns how a Job finished, based on the `Complete` and `Failed` conditions. The interim conditions that precede them
 * do not count.
 */
export function jobEndOf(job: Job): JobEnd | undefined {
  for (const condition of job.status?.conditions ?? []) {
    if (condition.status !== 'True') continue;
    if (condition.type === 'Complete') return { kind: 'complete' };
    if (condition.type === 'Failed') {
      return { kind: 'failed', reason: condition.reason ?? 'Failed', message: condition.message ?? '' };
    }
  }
  return undefined;
}

/** The pod fields that Drover reads. */
export interface Pod extends KubeObject {
  spec?: {
    nodeName?: string;
    terminationGracePeriodSeconds?: number;
    initContainers?: { name: string; restartPolicy?: string }[];
  };
  status?: {
    conditions?: { type: string; status: string; reason?: string; message?: string }[];
    phase?: string;
    reason?: string;
    message?: string;
    initContainerStatuses?: ContainerStatus[];
    containerStatuses?: ContainerStatus[];
  };
}

interface ContainerStatus {
  name: string;
  state?: {
    terminated?: { exitCode?: number; reason?: string; message?: string };
    waiting?: { reason?: string; message?: string };
    running?: object;
  };
}

const LOG_LINES = 10;
const LOG_BYTES = 2000;
const DIAGNOSIS_TIMEOUT_MS = 3000;

/** Enough pods to diagnose a Job. */
const POD_SAMPLE_SIZE = 100;

/**
 * Lists a Job's pods.
 *
 * @param options.limit maximum number of pods; unlimited by default, because a subset cannot show whether the Job has
 *   stopped
 */
export async function listJobPods(
  kube: KubeClient,
  job: Job,
  { signal, limit }: { signal: AbortSignal; limit?: number },
): Promise<Pod[]> {
  const { items } = await kube.list<Pod>(
    { apiVersion: 'v1', kind: 'Pod' },
    {
      namespace: job.metadata.namespace ?? '',
      labelSelector: `batch.kubernetes.io/controller-uid=${job.metadata.uid}`,
      ...(limit !== undefined && { limit }),
      signal,
    },
  );
  return items;
}

/**
 * Explains in one line why a Job's pods failed, including the last log lines. Best effort: takes at most a few seconds,
 * and returns an empty string if nothing is found.
 */
export async function explainPodFailure(kube: KubeClient, job: Job): Promise<string> {
  const signal = AbortSignal.timeout(DIAGNOSIS_TIMEOUT_MS);
  try {
    const pods = await listJobPods(kube, job, { signal, limit: POD_SAMPLE_SIZE });
    const newestFirst = pods.sort((a, b) =>
      (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''),
    );
    const pod = newestFirst.find(({ status }) => status?.phase === 'Failed') ?? newestFirst[0];
    const failedCreate = await explainFailedCreate(kube, job, { pods, signal });
    if (pod === undefined) return failedCreate ?? '';
    const { summary, container } = describePod(pod);
    const log = container === undefined ? '' : await lastLines(kube, pod, container, signal);
    return `${summary}${log === '' ? '' : `; last log lines: ${log}`}${failedCreate === undefined ? '' : `; ${failedCreate}`}`;
  } catch {
    return '';
  }
}

/** Whether a pod may still be running. A terminal pod can remain for a while after its Job is deleted. */
export const isLivePod = ({ status }: Pod): boolean =>
  status?.phase !== 'Succeeded' && status?.phase !== 'Failed';

/** Waiting reasons that resolve on their own. */
const TRANSIENT_WAIT_REASONS = new Set(['ContainerCreating', 'PodInitializing']);

/**
 * Explains why a Job's pods are not running, quoting the Job controller, the scheduler or the kubelet. Best effort:
 * returns an empty string if nothing is found.
 */
export async function explainBlockedPods(kube: KubeClient, job: Job): Promise<string> {
  const signal = AbortSignal.timeout(DIAGNOSIS_TIMEOUT_MS);
  try {
    const pods = await listJobPods(kube, job, { signal, limit: POD_SAMPLE_SIZE });
    const summaries = pods
      .filter(isLivePod)
      .map((pod) => describeBlockedPod(pod) ?? describeLingeringPod(pod));
    const message = summaries.find((summary) => summary !== undefined);
    return message ?? (await explainFailedCreate(kube, job, { pods, signal })) ?? '';
  } catch {
    return '';
  }
}

/** Describes what blocks a pod, ignoring transient startup states. */
function describeBlockedPod({ metadata, status }: Pod): string | undefined {
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status === 'False') {
    const why = [scheduled.reason, scheduled.message].filter(Boolean).join(': ');
    return `pod ${metadata.name} is not scheduled${why === '' ? '' : ` (${why})`}`;
  }
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  for (const { name, state } of containers) {
    const { reason, message } = state?.waiting ?? {};
    if (reason === undefined || TRANSIENT_WAIT_REASONS.has(reason)) continue;
    return `pod ${metadata.name}, container ${name} is waiting: ${[reason, message].filter(Boolean).join(': ')}`;
  }
  return undefined;
}

/** Describes a pod that keeps running after one of its containers has exited, which is typical of a sidecar. */
function describeLingeringPod({ metadata, status }: Pod): string | undefined {
  const containers = status?.containerStatuses ?? [];
  const ended = containers.find(({ state }) => state?.terminated !== undefined);
  const running = containers.filter(({ state }) => state?.running !== undefined).map(({ name }) => name);
  if (ended === undefined || running.length === 0) return undefined;
  const rest =
    running.length === 1 ? `container ${running.join('')} is` : `containers ${running.join(', ')} are`;
  return `pod ${metadata.name}, container ${ended.name} exited ${ended.state?.terminated?.exitCode ?? 0}, but ${rest} still running; a sidecar must exit too, or be an init container with restartPolicy Always`;
}

/** The exit codes for SIGTERM and SIGKILL, with which the kubelet stops a native sidecar when the pod ends. */
const STOP_EXIT_CODES = new Set([143, 137]);

/** Finds the container that made a pod fail. A native sidecar counts only if no other container failed. */
function findFailedContainer({ spec, status }: Pod): ContainerStatus | undefined {
  const isSidecar = ({ name }: ContainerStatus): boolean =>
    spec?.initContainers?.some((one) => one.name === name && one.restartPolicy === 'Always') === true;
  const wasStopped = ({ state }: ContainerStatus): boolean =>
    STOP_EXIT_CODES.has(state?.terminated?.exitCode ?? 0) && state?.terminated?.reason !== 'OOMKilled';
  const failed = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(
    ({ state }) => (state?.terminated?.exitCode ?? 0) !== 0,
  );
  return failed.find((one) => !isSidecar(one)) ?? failed.find((one) => !wasStopped(one));
}

function describePod(pod: Pod): { summary: string; container?: string } {
  const { status } = pod;
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const failed = findFailedContainer(pod);
  if (failed?.state?.terminated !== undefined) {
    const { exitCode, reason, message } = failed.state.terminated;
    const why = [reason, message?.trim()].filter(Boolean).join(': ');
    return {
      summary: `pod ${pod.metadata.name}, container ${failed.name} exited ${exitCode}${why === '' ? '' : ` (${why})`}`,
      container: failed.name,
    };
  }
  const waiting = containers.find(({ state }) => state?.waiting?.reason !== undefined);
  if (waiting?.state?.waiting !== undefined) {
    const { reason, message } = waiting.state.waiting;
    return {
      summary: `pod ${pod.metadata.name}, container ${waiting.name} is waiting: ${[reason, message].filter(Boolean).join(': ')}`,
    };
  }
  const blocked = describeBlockedPod(pod) ?? describeLingeringPod(pod);
  if (blocked !== undefined) return { summary: blocked };
  const why =
    [status?.reason, status?.message].filter(Boolean).join(': ') || (status?.phase ?? 'in an unknown phase');
  return { summary: `pod ${pod.metadata.name}: ${why}` };
}

async function lastLines(
  kube: KubeClient,
  pod: Pod,
  container: string,
  signal: AbortSignal,
): Promise<string> {
  try {
    const { namespace, name } = pod.metadata;
    const text = await kube.text(
      {
        method: 'GET',
        path: `/api/v1/namespaces/${encodeURIComponent(namespace ?? '')}/pods/${encodeURIComponent(name)}/log`,
        query: { container, tailLines: LOG_LINES, limitBytes: LOG_BYTES },
        headers: { accept: 'text/plain, */*' },
        signal,
      },
      LOG_BYTES,
    );
    return text
      .split('\n')
      .map(printable)
      .filter((line) => line !== '')
      .join(' | ');
  } catch {
    return '';
  }
}
