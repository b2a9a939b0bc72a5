import { isConflict } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import type { RemoveResult } from '../../workflows/placement/contract/activities.js';
import type { PlacementHubClient } from './hub.js';

/** Requests the deletion of the object with this UID. */
export async function removeHubObject(
  hub: PlacementHubClient,
  key: ObjectKey,
  uid: string,
): Promise<RemoveResult> {
  try {
    return { kind: (await hub.kube.delete(key, { uid })) ? 'Requested' : 'Gone' };
  } catch (error) {
    // A different object now has this name, so the intended one is already gone.
    if (isConflict(error)) return { kind: 'Gone' };
    throw error;
  }
}
