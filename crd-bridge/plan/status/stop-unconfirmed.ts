/**
 * The `StopUnconfirmed` condition: workloads that were removed from a cluster, or the pods of a stopped Job, may still
 * be running (S3.27, S3.41).
 */
import type { Condition } from '../../../api/core/schema.js';
import type { DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { findCondition } from '../../core/conditions.js';
import type { ConditionUpdate } from '../../core/conditions.js';

/** The condition type, and the reason of its Event. */
export const STOP_UNCONFIRMED = 'StopUnconfirmed';

/**
 * Builds the condition from a run's actions, or returns undefined if there is nothing new to report. Once set, the
 * condition stays: a cluster being reachable again does not prove that the workload has stopped.
 *
 * @param alsoIn clusters in which a rollback within the run could not confirm the stop. No action status lists them.
 */
export function buildStopUnconfirmedCondition(
  status: DRPlanExecutionStatus,
  stages: readonly StageStatus[],
  alsoIn: readonly string[] = [],
): Omit<ConditionUpdate, 'observedGeneration'> | undefined {
  const known = findCondition(status.conditions, STOP_UNCONFIRMED);
  const where = new Map<string, string>();
  for (const stage of stages) {
    for (const workflow of stage.workflowExecutions ?? []) {
      for (const { name, outputs } of workflow.actionStatuses ?? []) {
        for (const cluster of outputs?.stopUnconfirmed ?? []) {
          if (!where.has(cluster)) where.set(cluster, `action "${name}" in stage "${stage.name}"`);
        }
      }
    }
  }
  for (const cluster of alsoIn) if (!where.has(cluster)) where.set(cluster, 'the rollback');
  const fresh = [...where].filter(([cluster]) => !isNamed(known, cluster));
  if (fresh.length === 0) return undefined;
  const texts = fresh.map(([cluster, by]) => `"${cluster}" (removed by ${by})`);
  const before = known?.message.slice(PREFIX.length, -SUFFIX.length);
  return {
    type: STOP_UNCONFIRMED,
    status: 'True',
    reason: fresh.every(([location]) => IS_POD.test(location)) ? 'PodsDidNotEnd' : 'ClusterDidNotConfirm',
    message: `${PREFIX}${[...(before === undefined ? [] : [before]), ...texts].join(', ')}${SUFFIX}`,
  };
}

/** Lists the distinct locations in which actions could not confirm a stop. */
export const listUnconfirmedLocations = (stages: readonly StageStatus[]): string[] => [
  ...new Set(
    stages.flatMap(({ workflowExecutions = [] }) =>
      workflowExecutions.flatMap(({ actionStatuses = [] }) =>
        actionStatuses.flatMap(({ outputs }) => outputs?.stopUnconfirmed ?? []),
      ),
    ),
  ),
];

/** Matches a location that is a Job's pod, or a Job whose pods the action is not allowed to read. */
const IS_POD = /^(pod|Job) /;
// Do not change these two strings: stored messages, including those of earlier releases, are sliced by their lengths.
const PREFIX = 'what was removed may still run in ';
const SUFFIX = '; make sure that it is stopped there before anything else takes its place';

const isNamed = (condition: Condition | undefined, cluster: string): boolean =>
  condition?.message.includes(`"${cluster}"`) === true;

/** Returns the condition if it is new or has changed between the two statuses. */
export function findChangedStopUnconfirmed(
  before: DRPlanExecutionStatus | undefined,
  after: DRPlanExecutionStatus,
): Condition | undefined {
  const now = findCondition(after.conditions, STOP_UNCONFIRMED);
  const previous = findCondition(before?.conditions, STOP_UNCONFIRMED);
  return now !== undefined && now.message !== previous?.message ? now : undefined;
}
