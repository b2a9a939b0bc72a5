/**
 * Frees a claim that a drill created, so that a real run can replace it (O4.10). Kubernetes keeps a claim while a pod
 * mounts it, and the drill's clean-up may be waiting for the real run.
 */
import { LABELS } from '../../../../api/core/group.js';
import { keyOf } from '../../../../kube/client.js';
import { ignoring, isConflict, KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt } from '../../attempt/handler.js';
import { getObjectIfServed } from '../../objects/objects.js';
import { findCreatingDrill, isLastWrittenByDrill, isCreatedByDrill } from './drill-objects.js';

const POD = { apiVersion: 'v1', kind: 'Pod' };
/** Ends a cycle of owner references. */
const MAX_OWNERS = 5;

type Pod = KubeObject & {
  spec: {
    nodeName?: string;
    restartPolicy?: string;
    volumes?: { persistentVolumeClaim?: { claimName: string } }[];
  };
  status?: { phase?: string };
};

type Release =
  | { kind: 'released' }
  | { kind: 'forbidden'; message: string }
  /** A pod of a real run has started on the drill's claim, and would not run again on the new one. */
  | { kind: 'used'; pod: string };

export async function releaseDrillClaim(claim: KubeObject, attempt: Attempt): Promise<Release> {
  if (claim.apiVersion !== 'v1' || claim.kind !== 'PersistentVolumeClaim') return { kind: 'released' };
  const { namespace = '', name } = claim.metadata;
  try {
    // From here on, no further pod is scheduled with it.
    await deleteUnlessReplaced(claim, attempt);
    const { items } = await attempt.kube.list<Pod>(POD, { namespace, signal: attempt.signal });
    for (const pod of items) {
      if (pod.spec.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === name) !== true)
        continue;
      if ((await stopUser({ ...pod, ...POD }, claim, attempt)) === 'used')
        return { kind: 'used', pod: pod.metadata.name };
    }
    return { kind: 'released' };
  } catch (error) {
    if (error instanceof KubeError && error.code === 403)
      return { kind: 'forbidden', message: error.message };
    throw error;
  }
}

/** A drill's workload must not start on the real data. This run's own only needs a new pod. Any other is left alone. */
async function stopUser(pod: Pod, claim: KubeObject, attempt: Attempt): Promise<'used' | undefined> {
  const owners = await listControllers(pod, attempt);
  // A controller can copy its marks to what it creates, so the outermost one decides.
  const marked = [pod, ...owners].findLast(
    ({ metadata }) => metadata.labels?.[LABELS.execution] !== undefined,
  );
  if (marked === undefined) return undefined;
  const writer = marked.metadata.labels?.[LABELS.execution];
  const isRestarted = marked !== pod && pod.spec.restartPolicy === 'Always';
  const isOlder = (marked.metadata.creationTimestamp ?? '') < (claim.metadata.creationTimestamp ?? '');
  // Any real run counts, because each nested plan has its own.
  if (!isLastWrittenByDrill(marked) && !isRestarted)
    return pod.spec.nodeName === undefined || isOlder ? undefined : 'used';
  // The pod of a drill's rollback Job keeps the claim even after it has ended.
  const isLeftOver =
    isLastWrittenByDrill(marked) && ['Succeeded', 'Failed'].includes(pod.status?.phase ?? '');
  const creator = findCreatingDrill(marked);
  // A real run may have taken over an older workload between two drills.
  if (creator === writer || (creator !== undefined && !isOlder) || isCreatedByDrill(marked, attempt))
    await deleteUnlessReplaced(marked, attempt);
  else if (writer === attempt.task.run.uid || isLeftOver) await deleteUnlessReplaced(pod, attempt);
  return undefined;
}

/** Innermost first. */
async function listControllers(pod: KubeObject, { kube, signal }: Attempt): Promise<KubeObject[]> {
  const owners: KubeObject[] = [];
  while (owners.length < MAX_OWNERS) {
    const reference = (owners.at(-1) ?? pod).metadata.ownerReferences?.find(
      ({ controller }) => controller === true,
    );
    const owner = reference && (await getObjectIfServed(kube, { ...keyOf(pod), ...reference }, signal));
    if (owner === undefined || owner.metadata.uid !== reference?.uid) break;
    owners.push(owner);
  }
  return owners;
}

export async function deleteUnlessReplaced(object: KubeObject, attempt: Attempt): Promise<void> {
  const { kube, signal } = attempt;
  attempt.beforeEffect();
  await kube
    .delete(keyOf(object), { uid: object.metadata.uid, propagationPolicy: 'Background', signal })
    .catch(ignoring(isConflict));
}
