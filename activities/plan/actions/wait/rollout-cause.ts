/** Finds out why a workload has not become ready, which its own status rarely shows (S8.15). */
import { isLivePod } from '../../../../api/core/pod-status.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import type { Workload } from '../../../../api/plan/workloads.js';
import type { KubeClient } from '../../../../kube/client.js';
import { withBoundedSignal } from '../../../core/bounded-signal.js';
import { explainFailedCreate, explainUnstartedPods, type Pod } from '../../../core/pod-diagnosis.js';

const LIMIT_MS = 2000;
const POD_SAMPLE_SIZE = 100;
const MAX_CHARACTERS = 500;

export const ROLLOUT_KINDS: ReadonlySet<string> = new Set(['Deployment', 'StatefulSet', 'DaemonSet']);

/** Best effort. It reads no log, because a plan that waits for a workload has not asked for its output. */
export function explainRollout(
  kube: KubeClient,
  { kind, metadata, spec }: Workload,
): Promise<string | undefined> {
  const labelSelector = Object.entries(spec?.selector?.matchLabels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join();
  const { namespace = 'default' } = metadata;
  if (labelSelector === '') return Promise.resolve(undefined);
  return withBoundedSignal(new AbortController().signal, LIMIT_MS, async (signal) => {
    const options = { namespace, labelSelector, limit: POD_SAMPLE_SIZE, signal };
    const pods = (await kube.list<Pod>({ apiVersion: 'v1', kind: 'Pod' }, options)).items.filter(isLivePod);
    const reader = { kube, namespace, signal };
    const cause =
      (await explainUnstartedPods(reader, pods)) ??
      // A Deployment has the condition ReplicaFailure for this.
      (kind === 'Deployment'
        ? undefined
        : await explainFailedCreate(reader, { name: metadata.name, uid: metadata.uid }, pods));
    return cause && quoteLiveText(cause, MAX_CHARACTERS);
  }).catch(() => undefined);
}
