import { isTerminalExecution } from '../../../api/core/phase.js';
import { warningEvent } from '../../../api/core/warning.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { EventNote } from '../../core/status/events.js';
import { describeReplicationLag } from './projection.js';

/** Returns the Events for a change of an execution's objectives (O6.3). */
export function listObjectiveEvents(
  before: DRPlanExecutionStatus | undefined,
  after: DRPlanExecutionStatus,
): EventNote[] {
  if (isCatchUp(after)) return [];
  const { rto, rpo } = after.objectives ?? {};
  const notes: EventNote[] = [];
  const warn = (reason: string, key: string, message: string): void =>
    void notes.push({
      type: warningEvent(key === 'rpo' ? 'ObjectiveMissed' : 'ObjectiveAtRisk'),
      reason,
      action: 'Measure',
      key,
      message,
    });
  // A run that fails or is cancelled before its deadline has an Event for that.
  const endedEarly =
    isTerminalExecution(after.phase) &&
    rto?.measured === undefined &&
    !(Date.parse(after.completionTime ?? '') > Date.parse(rto?.deadline ?? ''));
  if (rto !== undefined && rto.state !== before?.objectives?.rto?.state && !endedEarly) {
    const { state, target, deadline } = rto;
    if (state === 'AtRisk')
      warn('ObjectiveAtRisk', 'rto', `80% of the RTO of ${target} have passed; the deadline is ${deadline}`);
    if (state === 'Missed')
      warn('ObjectiveMissed', 'rto', `the service had not recovered within the RTO of ${target}`);
  }
  if (rpo?.state === 'Missed' && before?.objectives?.rpo?.state !== 'Missed')
    warn('ObjectiveMissed', 'rpo', describeReplicationLag(rpo));
  return notes;
}
