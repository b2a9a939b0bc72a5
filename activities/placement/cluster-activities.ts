/** The writes and removals that a DRCluster's workflow requests (P14). */
import { DR_CLUSTER_WORK_NAME, fenceViewName, fenceWorkName } from '../../api/placement/names.js';
import type { RemoveResult, WriteResult } from '../../workflows/placement/contract-activities.js';
import type { DrClusterMutation, DrClusterRemoval } from '../../workflows/placement/contract-cluster.js';
import { releaseMaintenanceClaims } from './claims.js';
import { writeClusterWork, writeNetworkFence } from './fence.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { removeHubObject } from './remove-object.js';

export async function applyClusterMutation(
  hub: PlacementHubClient,
  name: string,
  mutation: DrClusterMutation,
): Promise<WriteResult> {
  switch (mutation.kind) {
    case 'fence': {
      const drCluster = await hub.drCluster(name);
      if (drCluster === undefined) return { kind: 'Missing', message: `DRCluster ${name} no longer exists` };
      return writeNetworkFence(hub, drCluster, mutation);
    }
    case 'drCluster':
      return writeClusterWork(hub, name);
    case 'sweepClaims':
      return releaseMaintenanceClaims(hub, { clusters: [name], uids: mutation.uids });
    default:
      return mutation satisfies never;
  }
}

export async function removeClusterTarget(
  hub: PlacementHubClient,
  name: string,
  target: DrClusterRemoval,
): Promise<RemoveResult> {
  switch (target.kind) {
    case 'fenceWork':
      await hub.kube.delete(HUB_OBJECT_KEYS.view(target.peer, fenceViewName(name)));
      return removeHubObject(
        hub,
        HUB_OBJECT_KEYS.work(target.peer, fenceWorkName(name, target.peer)),
        target.uid,
      );
    case 'clusterWork':
      return removeHubObject(hub, HUB_OBJECT_KEYS.work(name, DR_CLUSTER_WORK_NAME), target.uid);
    default:
      return target satisfies never;
  }
}
