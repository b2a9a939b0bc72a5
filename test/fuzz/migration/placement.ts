import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { AGENT_NAMESPACE } from '../../../local/hubs/objects.js';
import type { EpochOptions } from './driver.js';
import type { InMemoryHubs } from './world.js';

export const BY_PLACEMENT = {
  spec: { includedManagedClusters: undefined, includedManagedClustersPlacementRef: 'east' },
};

/** Creates a Placement on the source hub that selects these clusters. */
export function place({ source }: InMemoryHubs, names: string[]): EpochOptions {
  const metadata = { namespace: AGENT_NAMESPACE, name: 'east' };
  source.create({ ...HUB_KINDS.placement, metadata });
  source.create({
    ...HUB_KINDS.decision,
    metadata,
    status: { decisions: names.map((clusterName) => ({ clusterName })) },
  });
  return BY_PLACEMENT;
}
