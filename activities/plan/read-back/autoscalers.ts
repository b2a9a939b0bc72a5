/** Finds out whether an autoscaler may take a workload to zero, because a write of zero to `scale` leaves no field manager. */
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';

const AUTOSCALERS = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' };

type Autoscaler = KubeObject & {
  spec?: { minReplicas?: number; scaleTargetRef?: { kind?: string; name?: string } };
};

/** KEDA scales between zero and one itself, so its HorizontalPodAutoscalers never have a minimum of zero. */
const reachesZero = ({ metadata, spec }: Autoscaler): boolean =>
  spec?.minReplicas === 0 || metadata.labels?.['scaledobject.keda.sh/name'] !== undefined;

/** Without the permission to list autoscalers, nothing explains the zero. */
export async function mayScaleToZero(
  kube: KubeClient,
  { kind, metadata: { name, namespace, labels } }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  if (labels?.['serving.knative.dev/revision'] !== undefined) return true;
  try {
    const { items } = await kube.list<Autoscaler>(AUTOSCALERS, { namespace, signal });
    return items
      .filter(reachesZero)
      .some(({ spec }) => spec?.scaleTargetRef?.name === name && spec.scaleTargetRef.kind === kind);
  } catch (error) {
    if (error instanceof KubeError && error.code !== 0) return false;
    throw error;
  }
}
