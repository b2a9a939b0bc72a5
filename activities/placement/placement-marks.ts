import { RAMEN_ANNOTATIONS, RAMEN_FINALIZERS } from '../../api/placement/names.js';
import type { WriteResult } from '../../workflows/placement/contract/activities.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { drpcOwnerAnnotations } from './owner-annotations.js';
import { retryHubWrite } from './retry-write.js';
import { placementKindOf } from '../../api/placement/placement-rule.js';

/**
 * Adds the finalizer and owner annotations to a Placement or PlacementRule (P1.5). Rejects one that belongs to another
 * DRPlacementControl.
 */
export function markPlacement(
  hub: PlacementHubClient,
  place: { namespace: string; name: string },
  drpc: { namespace: string; name: string },
): Promise<WriteResult> {
  return retryHubWrite(async () => {
    const found = await hub.placement(place);
    const kind = found === undefined ? 'Placement' : placementKindOf(found);
    const where = `${kind} ${place.namespace}/${place.name}`;
    if (found === undefined) return { kind: 'Missing', message: `${where} does not exist` };
    const { finalizers = [], annotations = {}, resourceVersion, deletionTimestamp } = found.metadata;
    const [name, namespace] = [RAMEN_ANNOTATIONS.drpcName, RAMEN_ANNOTATIONS.drpcNamespace].map(
      (key) => annotations[key],
    );
    if (name !== undefined && (name !== drpc.name || namespace !== drpc.namespace))
      return {
        kind: 'Invalid',
        message: `${where} belongs to DRPlacementControl ${namespace ?? ''}/${name}`,
      };
    if (finalizers.includes(RAMEN_FINALIZERS.drpc) && name !== undefined) return { kind: 'Unchanged' };
    if (deletionTimestamp !== undefined) return { kind: 'Deleting', message: `${where} is being deleted` };
    await hub.kube.patch(
      HUB_OBJECT_KEYS.placement(place, kind),
      {
        metadata: {
          resourceVersion,
          finalizers: [...new Set([...finalizers, RAMEN_FINALIZERS.drpc])],
          annotations: drpcOwnerAnnotations(drpc),
        },
      },
      { kind: 'merge' },
    );
    return { kind: 'Written' };
  });
}
