/** Adopts a primary that was silent when its hub was restored, before its agent deletes the VRG (P13.3). */
import type { PlacementContext } from '../context-types.js';
import { placementTimesFor, queuePlacementEvent } from '../context.js';
import type { PlacementObservation } from '../contract/observation.js';
import { adoptOrphans } from './adopting.js';
import { findOrphanedVrgs } from './adoption.js';

/** The primary cluster, if it was silent at the adoption and no step will give it a ManifestWork. */
export function findUnadoptedHome({
  state: { home, running, written },
  effects,
}: PlacementContext): string[] {
  if (home === undefined || written[home] !== undefined) return [];
  const isLeftAlone = running === undefined || running.sequence === 'test' || running.sequence === 'revert';
  return isLeftAlone && effects.isPatched('placement-adopts-late') ? [home] : [];
}

export async function adoptLate(
  placement: PlacementContext,
  obs: PlacementObservation,
  home: string,
): Promise<void> {
  const { state, effects, name } = placement;
  const context = { obs, clusters: [home], uid: name.uid };
  const failedAt = state.mendedAt?.[`vrg/${home}`] ?? -Infinity;
  if (
    findOrphanedVrgs(context).length === 0 ||
    effects.now() < failedAt + placementTimesFor(placement).repair
  )
    return;
  await adoptOrphans(placement, context);
  if (state.written[home] !== undefined) return;
  state.mendedAt = { ...state.mendedAt, [`vrg/${home}`]: effects.now() };
  const message = `the hub refuses a ManifestWork for the VolumeReplicationGroup on ${home}, which its agent deletes after an hour without one`;
  queuePlacementEvent(placement, 'Warning', 'DRPCAdopted', message);
}
