import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import type { ClusterActionStatus } from '../../../api/plan/types.js';
import type { ActionTask, ClusterTarget } from '../contract/tasks.js';

/**
 * Maximum number of clusters processed concurrently, unless an action sets a lower limit. Each one holds a worker slot
 * while it waits.
 */
export const MAX_CLUSTERS_AT_ONCE = 100;

export function taskInCluster(
  task: ActionTask,
  part: ClusterTarget | ClusterActionStatus,
  round = task.round,
): ActionTask {
  const clusterId = 'clusterId' in part ? part.clusterId : part.clusterID;
  return { ...task, at: { ...task.at, cluster: part.cluster }, clusterId, round };
}

/** Adds the cluster to the action's name, which distinguishes its activities in the Web UI. */
export const inputInCluster = (input: ActionInput, { cluster }: ClusterActionStatus): ActionInput => ({
  ...input,
  name: `${input.name} @ ${cluster}`,
});
