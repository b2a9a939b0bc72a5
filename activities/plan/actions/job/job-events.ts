/** Finds out why a Job has no pods. The Job controller reports that only in Events (S3.28). */
import { printable } from '../../../../api/core/text.js';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';

interface Event extends KubeObject {
  message?: string;
  lastTimestamp?: string | null;
}

/**
 * Quotes the Job's latest FailedCreate Event, unless a pod has been created since. Best effort: returns undefined if
 * nothing is found.
 *
 * @param pods the Job's pods, including terminated ones
 */
export async function explainFailedCreate(
  kube: KubeClient,
  { metadata }: KubeObject,
  { pods, signal }: { pods: readonly KubeObject[]; signal: AbortSignal },
): Promise<string | undefined> {
  const { namespace = 'default', uid = '' } = metadata;
  try {
    const { items } = await kube.list<Event>(
      { apiVersion: 'v1', kind: 'Event' },
      { namespace, fieldSelector: `involvedObject.uid=${uid},reason=FailedCreate`, signal },
    );
    const latest = items.sort((a, b) => timeOf(a).localeCompare(timeOf(b))).at(-1);
    if (latest?.message === undefined) return undefined;
    const isOutdated = pods.some((pod) => (pod.metadata.creationTimestamp ?? '') >= timeOf(latest));
    return isOutdated ? undefined : `it cannot create pods (FailedCreate: ${printable(latest.message)})`;
  } catch (error) {
    if (pods.length > 0 || !(error instanceof KubeError) || error.code !== 403) return undefined;
    return `it has no pods, and its Events may show why; grant list on events in namespace ${namespace} to have them reported here`;
  }
}

const timeOf = ({ lastTimestamp, metadata }: Event): string =>
  lastTimestamp ?? metadata.creationTimestamp ?? '';
