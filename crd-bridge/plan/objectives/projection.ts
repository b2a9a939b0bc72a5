/** Adds the objectives and the condition `ObjectiveMet` to an execution's status (O6.2). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { measureMoveRpo } from '../../../api/plan/application/data-age.js';
import { measureObjectives } from '../../../api/plan/objectives/measure.js';
import type { ObjectivesStatus } from '../../../api/plan/schema/objectives.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';
import { applyFinish } from '../status/projection.js';
import { findRecovery } from '../../../api/plan/objectives/recovery.js';

export const OBJECTIVE_MET = 'ObjectiveMet';

type Verdict = Pick<ConditionUpdate, 'status' | 'reason' | 'message'>;

/** @param now Unix milliseconds */
export function projectObjectives(
  { metadata }: Pick<DRPlanExecution, 'metadata'>,
  status: DRPlanExecutionStatus,
  now: number,
): DRPlanExecutionStatus {
  const timed = measureObjectives(status, metadata.creationTimestamp, now);
  if (timed === undefined) return status;
  const rpo = timed.rpo && measureMoveRpo(timed.rpo, status, now);
  const objectives = rpo === timed.rpo ? timed : { ...timed, rpo };
  // The age of an application's data is recorded also if it has no objective.
  const judged =
    rpo !== undefined && rpo.target === undefined ? { ...objectives, rpo: undefined } : objectives;
  if (judged !== objectives && judged.rto === undefined) return { ...status, objectives };
  const { observedGeneration } = status;
  const condition = {
    type: OBJECTIVE_MET,
    ...decideVerdict(judged, status),
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  const conditions = setCondition(status.conditions, condition, new Date(now).toISOString());
  return { ...status, objectives, conditions };
}

function decideVerdict({ rto, rpo }: ObjectivesStatus, status: DRPlanExecutionStatus): Verdict {
  const { kind, skippedCheck }: { kind: string; skippedCheck?: string } =
    rto?.measured === undefined ? findRecovery(status, rto?.recoveredAfter) : { kind: 'recovered' };
  if (kind === 'rolledBack')
    return {
      status: 'False',
      reason: 'NotRecovered',
      message: 'the recovery was rolled back after a later failure',
    };
  if (kind === 'undone')
    return {
      status: 'False',
      reason: 'NotRecovered',
      message: 'another client undid the recovery before the run ended; see the condition EffectsHold',
    };
  if (kind === 'nothingRan')
    return {
      status: 'Unknown',
      reason: 'NothingRan',
      message:
        skippedCheck === undefined
          ? 'actions of the recovery did not run, so it has no recovery time'
          : `the health check "${skippedCheck}" was skipped, so nothing shows when the service recovered`,
    };
  if (kind === 'incomplete' || (rto !== undefined && rto.measured === undefined)) {
    const goal = rto?.recoveredAfter === undefined ? 'every stage' : `stage "${rto.recoveredAfter}"`;
    return isTerminalExecution(status.phase)
      ? { status: 'False', reason: 'NotRecovered', message: `the run ended before ${goal} had succeeded` }
      : { status: 'Unknown', reason: 'Recovering', message: `waiting for ${goal} to succeed` };
  }
  const message = [
    ...(rto === undefined ? [] : [`recovered in ${rto.measured} (RTO ${rto.target})`]),
    ...(rpo === undefined ? [] : [describeReplicationLag(rpo)]),
  ].join('; ');
  if (rto?.state === 'Missed') return { status: 'False', reason: 'RTOMissed', message };
  if (rpo?.state === 'Missed') return { status: 'False', reason: 'RPOMissed', message };
  if (rpo?.state === 'Unknown') return { status: 'Unknown', reason: 'RPOUnknown', message };
  return { status: 'True', reason: 'ObjectivesMet', message };
}

export const describeReplicationLag = ({
  measured,
  target,
  message,
}: NonNullable<ObjectivesStatus['rpo']>): string =>
  measured === undefined
    ? `the replication lag is unknown: ${message}`
    : `the last replication was ${measured} old (RPO ${target})`;

/** The recovery time for the plan's history row, which is written before the execution's final status. */
export function measureAtFinish(
  execution: DRPlanExecution | undefined,
  update: FinishUpdate,
): { measured?: string } {
  if (execution?.status?.objectives?.rto === undefined) return {};
  const ended = applyFinish(execution.status, update) ?? execution.status;
  const at = Date.parse(update.completionTime);
  const measured = measureObjectives(ended, execution.metadata.creationTimestamp, at)?.rto?.measured;
  return measured === undefined ? {} : { measured };
}
