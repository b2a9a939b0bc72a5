/** The activities of a DRCluster's workflow (P14, P21). */
import { DR_CLUSTER_WORK_NAME } from '../../../api/placement/names.js';
import type { RemoveResult, WriteResult } from '../../../workflows/placement/contract/activities.js';
import type {
  DrClusterMutation,
  DrClusterObservation,
  DrClusterRemoval,
  ObserveClusterTask,
} from '../../../workflows/placement/contract/cluster.js';
import { releaseMaintenanceClaims } from '../claims.js';
import { configureCluster, writeOperatorWork } from './config.js';
import type { PlacementDeps } from '../deps.js';
import { fenceCluster, removeFences, unfenceCluster } from './fence.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { observeDrCluster } from './observe-cluster.js';
import { removeHubObject } from '../remove-object.js';
import { runPlacementRead, runPlacementWrite } from '../run-authorized.js';
import { readRamenSettings } from '../settings.js';

/**
 * `placement.observeCluster`: brings the cluster's configuration up to date, authorized like any other write, and then
 * reads the hub. The configuration follows from hub objects alone, so the workflow has nothing to decide, and its
 * commands stay those that every release can replay (P25.1).
 */
export async function configureAndObserveCluster(
  deps: PlacementDeps,
  task: ObserveClusterTask,
): Promise<DrClusterObservation> {
  const { name } = task.authority.entity;
  const result = await runPlacementWrite(deps, task, (hub) => configureCluster(hub, name));
  const observation = await runPlacementRead(deps, task, (stores) =>
    observeDrCluster(stores, { name, listsStore: task.store }),
  );
  const configProblems = Array.isArray(result) ? result : [{ reason: result.kind, message: result.message }];
  return { ...observation, configProblems };
}

export async function applyClusterMutation(
  hub: PlacementHubClient,
  name: string,
  mutation: DrClusterMutation,
): Promise<WriteResult> {
  switch (mutation.kind) {
    case 'fence': {
      const drCluster = await hub.drCluster(name);
      if (drCluster === undefined) return { kind: 'Missing', message: `DRCluster ${name} no longer exists` };
      return mutation.state === 'Fenced'
        ? fenceCluster(hub, drCluster, mutation.peer)
        : unfenceCluster(hub, name, mutation.peer);
    }
    case 'drCluster': {
      const read = await readRamenSettings(hub);
      if (read.kind === 'bad') return { kind: 'Rejected', message: read.message };
      return writeOperatorWork(hub, name, read.settings);
    }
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
      return removeFences(hub, name, { peer: target.peer, uids: [target.uid, ...(target.otherUids ?? [])] });
    case 'clusterWork':
      return removeHubObject(hub, HUB_OBJECT_KEYS.work(name, DR_CLUSTER_WORK_NAME), target.uid);
    default:
      return target satisfies never;
  }
}
