/** `placement.remove`: requests deletion, by UID, of objects that Drover created (P12). */
import {
  DR_CLUSTER_WORK_NAME,
  RAMEN_ANNOTATIONS,
  RAMEN_FINALIZERS,
  fenceViewName,
  fenceWorkName,
} from '../../api/placement/names.js';
import { isConflict } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import type { RemoveResult, RemoveTask } from '../../workflows/placement/contract-activities.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient, type DrpcObjectNames } from './hub.js';

export async function removePlacementTarget(
  hub: PlacementHubClient,
  target: RemoveTask['target'],
  where: { names: DrpcObjectNames; placement: string },
): Promise<RemoveResult> {
  const { names } = where;
  switch (target.kind) {
    case 'vrgWork':
      return removeObject(hub, HUB_OBJECT_KEYS.work(target.cluster, names.work), target.uid);
    case 'namespaceWork':
      return removeObject(hub, HUB_OBJECT_KEYS.work(target.cluster, names.namespaceWork), target.uid);
    case 'view':
      return removeObject(hub, HUB_OBJECT_KEYS.view(target.cluster, names.view), target.uid);
    case 'placement':
      return unmarkPlacement(hub, { namespace: names.drpc.namespace, name: where.placement }, target.uid);
    case 'fenceWork': {
      const cluster = names.drpc.name;
      await hub.kube.delete(HUB_OBJECT_KEYS.view(target.peer, fenceViewName(cluster)));
      return removeObject(
        hub,
        HUB_OBJECT_KEYS.work(target.peer, fenceWorkName(cluster, target.peer)),
        target.uid,
      );
    }
    case 'clusterWork':
      return removeObject(hub, HUB_OBJECT_KEYS.work(names.drpc.name, DR_CLUSTER_WORK_NAME), target.uid);
    default:
      return target satisfies never;
  }
}

async function removeObject(hub: PlacementHubClient, key: ObjectKey, uid: string): Promise<RemoveResult> {
  try {
    return { kind: (await hub.kube.delete(key, { uid })) ? 'Requested' : 'Gone' };
  } catch (error) {
    // A different object now has this name, so the intended one is already gone.
    if (isConflict(error)) return { kind: 'Gone' };
    throw error;
  }
}

/** Removes the finalizer and owner annotations from a Placement. */
async function unmarkPlacement(
  hub: PlacementHubClient,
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
    HUB_OBJECT_KEYS.placement(place),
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
