/** Adopts a cluster that was silent when its hub was restored, before its agent deletes the VRG (P13.3). */
import type { PlacementContext } from '../context-types.js';
import { placementTimesFor, queuePlacementEvent } from '../context.js';
import type { PlacementObservation } from '../contract/observation.js';
import { adoptOrphans } from './adopting.js';
import { findOrphanedVrgs } from './adoption.js';
import { warningEvent } from '../../../api/core/warning.js';

/** The clusters that have had no ManifestWork since the adoption. A step can come too late. */
export function listUnadoptedClusters({
  state: { home, running, written, fence },
  effects,
}: PlacementContext): string[] {
  const isFirstDeploy = running?.sequence === 'deploy' && fence <= 1;
  if (home === undefined || isFirstDeploy) return [];
  const clusters = (running?.record.clusters ?? [home]).filter((cluster) => written[cluster] === undefined);
  return clusters.length > 0 && effects.isPatched('placement-adopts-late') ? clusters : [];
}

export async function adoptLate(
  placement: PlacementContext,
  obs: PlacementObservation,
  cluster: string,
): Promise<void> {
  const { state, effects, name } = placement;
  const context = { obs, clusters: [cluster], uid: name.uid };
  const failedAt = state.mendedAt?.[`vrg/${cluster}`] ?? -Infinity;
  if (
    findOrphanedVrgs(context).length === 0 ||
    effects.now() < failedAt + placementTimesFor(placement).repair
  )
    return;
  await adoptOrphans(placement, context);
  if (state.written[cluster] !== undefined) return;
  state.mendedAt = { ...state.mendedAt, [`vrg/${cluster}`]: effects.now() };
  const message = `the hub refuses a ManifestWork for the VolumeReplicationGroup on ${cluster}, which its agent deletes after an hour without one`;
  queuePlacementEvent(placement, warningEvent('VrgWithoutWork'), 'DRPCAdopted', message);
}
