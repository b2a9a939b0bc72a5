/** Lists the running pods of a workload or a custom resource, even if that is already deleted. It only reads. */
import { isObject } from '../../../../../api/core/json.js';
import { isForbidden } from '../../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { groupOf, isOperatorKind, readIfAllowed, type Reader } from '../losses/claims.js';

type Owner = Pick<ObjectKey, 'apiVersion' | 'kind' | 'name'>;

export interface OwnedPods {
  pods: KubeObject[];
  /** False if the account may not list pods, or may not read the owner of one. */
  isComplete: boolean;
}

export const hasPodEnded = ({ status }: KubeObject): boolean =>
  isObject(status) && (status.phase === 'Succeeded' || status.phase === 'Failed');

/** @returns undefined if pods may not be listed */
export async function listRunningPods(
  options: { namespace: string | undefined; labelSelector?: string | undefined },
  { kube, signal }: Reader,
): Promise<KubeObject[] | undefined> {
  const pods: KubeObject[] = [];
  try {
    const pages = listPages<KubeObject>(kube, { apiVersion: 'v1', kind: 'Pod' }, { ...options, signal });
    for await (const { items } of pages) pods.push(...items.filter((pod) => !hasPodEnded(pod)));
    return pods;
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
}

const isSameOwner = (one: Owner, other: Owner): boolean =>
  one.kind === other.kind && one.name === other.name && groupOf(one) === groupOf(other);

/** Kubernetes names a ReplicaSet after its Deployment and a Job after its CronJob, so neither has to be read. */
export const isPodOfWorkload = (key: Owner, { metadata }: KubeObject): boolean =>
  (metadata.ownerReferences ?? []).some((owner) => {
    if (key.kind === 'Deployment')
      return (
        owner.kind === 'ReplicaSet' && owner.name === `${key.name}-${metadata.labels?.['pod-template-hash']}`
      );
    // The suffix is the scheduled time in minutes.
    if (key.kind === 'CronJob')
      return owner.kind === 'Job' && /^(.+)-\d{8,}$/.exec(owner.name)?.[1] === key.name;
    return isSameOwner(owner, key);
  });

export async function listOwnedPods(
  key: ObjectKey,
  reader: Reader,
  labelSelector?: string,
): Promise<OwnedPods> {
  const { namespace } = key;
  const running = await listRunningPods({ namespace, labelSelector }, reader);
  if (running === undefined) return { pods: [], isComplete: false };
  if (!isOperatorKind(key))
    return { pods: running.filter((pod) => isPodOfWorkload(key, pod)), isComplete: true };
  const found: OwnedPods = { pods: [], isComplete: true };
  const verdicts = new Map<string, boolean>();
  async function isOwned({ metadata: { ownerReferences = [] } }: KubeObject): Promise<boolean> {
    for (const { apiVersion, kind, name, uid } of ownerReferences) {
      if (isSameOwner({ apiVersion, kind, name }, key)) return true;
      if (!verdicts.has(uid)) {
        // This ends a cycle of owner references.
        verdicts.set(uid, false);
        const owner = await readIfAllowed({ apiVersion, kind, name, namespace }, reader);
        if (owner === 'forbidden') found.isComplete = false;
        // The garbage collector deletes owners before their pods, and then only the name shows where a pod came from.
        else
          verdicts.set(
            uid,
            owner === undefined ? `-${name}-`.includes(`-${key.name}-`) : await isOwned(owner),
          );
      }
      if (verdicts.get(uid) === true) return true;
    }
    return false;
  }
  for (const pod of running) if (await isOwned(pod)) found.pods.push(pod);
  return found;
}
