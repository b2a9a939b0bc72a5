/** Counts the actions of a run. A per-cluster action counts once for each cluster. */
import type { StageInput } from './run.js';
import type { StageStatus } from '../types.js';

/** Maximum number of actions in a run (S6.9). */
export const MAX_ACTIONS = 2000;

/** The number of actions as written, before per-cluster expansion. */
export const countActions = (stages: readonly Pick<StageInput, 'workflows'>[]): number =>
  stages.flatMap(({ workflows }) => workflows).flatMap(({ actions }) => actions).length;

/** The number of extra actions that the clusters discovered so far add to the count. */
export function countExtraClusterActions(stages: readonly StageStatus[]): number {
  let added = 0;
  for (const stage of stages) {
    for (const workflow of stage.workflowExecutions ?? []) {
      for (const { clusterStatuses = [] } of workflow.actionStatuses ?? []) {
        added += Math.max(0, clusterStatuses.length - 1);
      }
    }
  }
  return added;
}
