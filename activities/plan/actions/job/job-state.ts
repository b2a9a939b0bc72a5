import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { Pod } from '../../../core/pod-diagnosis.js';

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

export const podSelectorOf = (job: Job): string => `batch.kubernetes.io/controller-uid=${job.metadata.uid}`;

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
      labelSelector: podSelectorOf(job),
      ...(limit !== undefined && { limit }),
      signal,
    },
  );
  return items;
}
