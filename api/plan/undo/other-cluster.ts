/** Effects on Drover's own cluster, which is another one after a takeover or a restore (S10.7). Workflow code imports this file. */
import type { Refusal } from '../../core/refusal.js';
import { listActionStatuses } from '../status-actions.js';
import type { Action, StageStatus } from '../types.js';

export const IN_OTHER_CLUSTER = 'InOtherCluster';
export const LEFT_IN_OTHER_CLUSTER = 'LeftInOtherCluster';

const WITHOUT_OBJECTS: readonly string[] = ['HTTP', 'Wait', 'Notify', 'Approval', 'Plan', 'Terraform'];

/** A command or a Service call changes a pod. */
export const writesToOwnCluster = ({ type, target, http }: Action): boolean =>
  target === undefined && (http?.service !== undefined || !WITHOUT_OBJECTS.includes(type));

export const leftInOtherClusters = (clusters: readonly string[]): Refusal => ({
  reason: LEFT_IN_OTHER_CLUSTER,
  message: `not undone in cluster ${clusters.join(', ')}, where it ran before --repeat; restore its objects there by hand`,
});

/** Whether a revert has left something that another can undo after moving back. */
export const awaitsOtherCluster = (stages: readonly StageStatus[] = []): boolean =>
  listActionStatuses(stages).some(({ reason }) => reason === IN_OTHER_CLUSTER);
