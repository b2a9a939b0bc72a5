/** `placement.remove`: requests deletion, by UID, of objects that Drover created (P12). */
import {
  CLUSTER_WORK,
  RAMEN_ANNOTATIONS,
  RAMEN_FINALIZERS,
  fenceViewName,
  fenceWorkName,
} from '../../api/placement/names.js';
import { isConflict } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import type { RemoveResult, RemoveTask } from '../../workflows/placement/contract-activities.js';
import { KEYS, type Hub, type Names } from './hub.js';

export async function remove(
  hub: Hub,
  target: RemoveTask['target'],
  where: { names: Names; placement: string },
): Promise<RemoveResult> {
  const { names } = where;
  switch (target.kind) {
    case 'vrgWork':
      return removeObject(hub, KEYS.work(target.cluster, names.work), target.uid);
    case 'namespaceWork':
      return removeObject(hub, KEYS.work(target.cluster, names.namespaceWork), target.uid);
    case 'view':
      return removeObject(hub, KEYS.view(target.cluster, names.view), target.uid);
    case 'placement':
      return unmark(hub, { namespace: names.drpc.namespace, name: where.placement }, target.uid);
    case 'fenceWork': {
      const cluster = names.drpc.name;
      await hub.kube.delete(KEYS.view(target.peer, fenceViewName(cluster)));
      return removeObject(hub, KEYS.work(target.peer, fenceWorkName(cluster, target.peer)), target.uid);
    }
    case 'clusterWork':
      return removeObject(hub, KEYS.work(names.drpc.name, CLUSTER_WORK), target.uid);
    default:
      return target satisfies never;
  }
}

async function removeObject(hub: Hub, key: ObjectKey, uid: string): Promise<RemoveResult> {
  try {
    return { kind: (await hub.kube.delete(key, { uid })) ? 'Requested' : 'Gone' };
  } catch (error) {
    // A different object now has this name, so the intended one is already gone.
    if (isConflict(error)) return { kind: 'Gone' };
    throw error;
  }
}

/** Removes the finalizer and owner annotations from a Placement. */
async function unmark(
  hub: Hub,
  place: { namespace: string; name: string },
  uid: string,
): Promise<RemoveResult> {
  const found = await hub.placement(place);
  if (found?.metadata.uid !== uid) return { kind: 'Gone' };
  const { finalizers = [], annotations = {}, resourceVersion } = found.metadata;
  const isMarked =
    finalizers.includes(RAMEN_FINALIZERS.drpc) || annotations[RAMEN_ANNOTATIONS.drpcName] !== undefined;
  if (!isMarked) return { kind: 'Gone' };
  await hub.kube.patch(
    KEYS.placement(place),
    {
      metadata: {
        resourceVersion,
        finalizers: finalizers.filter((name) => name !== RAMEN_FINALIZERS.drpc),
        annotations: {
          [RAMEN_ANNOTATIONS.drpcName]: null,
          [RAMEN_ANNOTATIONS.drpcNamespace]: null,
        },
      },
    },
    { kind: 'merge' },
  );
  return { kind: 'Requested' };
}
