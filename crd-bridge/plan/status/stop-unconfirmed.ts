/**
 * The `StopUnconfirmed` condition: workloads that were removed from a cluster, or the pods of a stopped Job, may still
 * be running (S3.27, S3.41).
 */
import type { Condition } from '../../../api/core/schema.js';
import { parseUnconfirmedStops } from '../../../api/plan/legacy.js';
import { MAX_UNCONFIRMED_STOPS } from '../../../api/plan/schema/outage.js';
import { flatMapActions } from '../../../api/plan/status-actions.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';

/** The condition type, and the reason of its Event. */
export const STOP_UNCONFIRMED = 'StopUnconfirmed';

/**
 * Adds the locations that a run's actions name to the list and its condition. Both stay: a cluster being reachable again
 * does not prove that the workload has stopped.
 *
 * @param alsoIn clusters in which a rollback within the run could not confirm the stop. No action status lists them.
 */
export function withUnconfirmedStops(
  status: DRPlanExecutionStatus,
  stages: readonly StageStatus[],
  now: string,
  alsoIn: readonly string[] = [],
): DRPlanExecutionStatus {
  const known =
    status.stopUnconfirmed ?? parseUnconfirmedStops(findCondition(status.conditions, STOP_UNCONFIRMED));
  const stops = new Map(known.map((stop) => [stop.location, stop]));
  for (const stop of [...listStops(stages), ...alsoIn.map((location) => ({ location, by: 'the rollback' }))])
    if (!stops.has(stop.location)) stops.set(stop.location, stop);
  if (stops.size === known.length) return status;
  const stopUnconfirmed = [...stops.values()];
  const arePods = stopUnconfirmed.slice(known.length).every(({ location }) => IS_POD.test(location));
  const commands = listStops(stages, ({ type }) => type === 'Exec').map(({ location }) => location);
  const condition: ConditionUpdate = {
    type: STOP_UNCONFIRMED,
    status: 'True',
    reason: arePods ? 'PodsDidNotEnd' : 'ClusterDidNotConfirm',
    message: describeStops(stopUnconfirmed, commands),
    observedGeneration: status.observedGeneration,
  };
  return {
    ...status,
    stopUnconfirmed: stopUnconfirmed.slice(0, MAX_UNCONFIRMED_STOPS),
    conditions: setCondition(status.conditions, condition, now),
  };
}

type Stop = { location: string; by: string };

function describeStops(stops: readonly Stop[], commands: readonly string[]): string {
  const list = (cause: string): string =>
    stops.map(({ location, by }) => `"${location}" (${cause} ${by})`).join(', ');
  return stops.every(({ location }) => commands.includes(location))
    ? `a command may still be running in ${list('started by')}; check the pod before you retry or revert`
    : `what was removed may still run in ${list('removed by')}; make sure that it is stopped there before anything else takes its place`;
}

const listStops = (stages: readonly StageStatus[], isWanted = (_: ActionStatus): boolean => true): Stop[] =>
  flatMapActions(stages, (action, _, stage) => {
    const by = `action "${action.name}" in stage "${stage.name}"`;
    return isWanted(action)
      ? (action.outputs?.stopUnconfirmed ?? []).map((location) => ({ location, by }))
      : [];
  });

/** Lists the distinct locations in which actions could not confirm a stop. */
export const listUnconfirmedLocations = (stages: readonly StageStatus[]): string[] => [
  ...new Set(listStops(stages).map(({ location }) => location)),
];

/** Matches a location that is a Job's pod, or a Job whose pods the action is not allowed to read. */
const IS_POD = /^(pod|Job) /;
/** Returns the condition if it is new or has changed between the two statuses. */
export function findChangedStopUnconfirmed(
  before: DRPlanExecutionStatus | undefined,
  after: DRPlanExecutionStatus,
): Condition | undefined {
  const now = findCondition(after.conditions, STOP_UNCONFIRMED);
  const previous = findCondition(before?.conditions, STOP_UNCONFIRMED);
  return now !== undefined && now.message !== previous?.message ? now : undefined;
}
