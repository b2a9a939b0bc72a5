/** `placement.remove`: requests deletion, by UID, of objects that Drover created (P12). */
import { RAMEN_ANNOTATIONS, RAMEN_FINALIZERS } from '../../api/placement/names.js';
import type { RemoveResult, RemoveTask } from '../../workflows/placement/contract/activities.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient, type DrpcObjectNames } from './hub.js';
import { removeClusterTarget } from './cluster/activities.js';
import { removeHubObject } from './remove-object.js';
import { isPlacementRule, placementKindOf } from '../../api/placement/placement-rule.js';
import { removeVolSyncKey } from './vrg/volsync-key.js';
import { removePeerCopies } from './peer-copies.js';

export async function removePlacementTarget(
  hub: PlacementHubClient,
  target: RemoveTask['target'],
  where: { names: DrpcObjectNames; placement: string },
): Promise<RemoveResult> {
  const { names } = where;
  switch (target.kind) {
    case 'vrgWork':
      return removeHubObject(hub, HUB_OBJECT_KEYS.work(target.cluster, names.work), target.uid);
    case 'namespaceWork':
      return removeHubObject(hub, HUB_OBJECT_KEYS.work(target.cluster, names.namespaceWork), target.uid);
    case 'view':
      hub.viewBudget.forget(target.cluster, names.view);
      return removeHubObject(hub, HUB_OBJECT_KEYS.view(target.cluster, names.view), target.uid);
    case 'placement':
      return unmarkPlacement(hub, { namespace: names.drpc.namespace, name: where.placement }, target.uid);
    case 'peerCopies':
      return removePeerCopies(hub, names, target.clusters);
    case 'volSyncKey':
      return removeVolSyncKey(hub, names.drpc);
    case 'fenceWork':
    case 'clusterWork':
      return removeClusterTarget(hub, names.drpc.name, target);
    default:
      return target satisfies never;
  }
}

/** Removes the finalizer and owner annotations from a Placement or PlacementRule, and Ramen's clone of a rule (P20.5). */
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
  if (isPlacementRule(found)) {
    const clone = {
      ...place,
      name: `drpc-plrule-${annotations[RAMEN_ANNOTATIONS.drpcName] ?? ''}-${place.namespace}`,
    };
    await hub.kube.delete(HUB_OBJECT_KEYS.placement(clone, found.kind));
  }
  await hub.kube.patch(
    HUB_OBJECT_KEYS.placement(place, placementKindOf(found)),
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
