import { ANNOTATIONS } from '../../../api/core/group.js';
import { isTerminalItem } from '../../../api/core/phase.js';
import type { DRPlanExecution, DRPlanExecutionStatus, Intervention } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import type { CancelTrust } from '../steering/cancel.js';
import { withInterventions } from '../steering/projection.js';
import { parseRecordedAnswers } from './answers.js';

/** Audits the answers that admission accepted, and that reached their Approval after it had ended (O2.10). */
export function withLateAnswers(
  { settings, isAdmitted }: CancelTrust,
  { namespace = '', annotations }: DRPlanExecution['metadata'],
  status: DRPlanExecutionStatus,
): DRPlanExecutionStatus {
  const answers = parseRecordedAnswers(annotations?.[ANNOTATIONS.approvals]);
  if (answers.length === 0 || !settings.answers.verified || !isAdmitted(namespace)) return status;
  const actions = listPlacedActions(status.stageStatuses ?? []);
  const late = answers.flatMap(({ id, at, round = 0, decision, user, time, comment }): Intervention[] => {
    const action = actions.find(({ position }) => position === at)?.status;
    if (action === undefined || !isTerminalItem(action.phase) || (action.round ?? 0) !== round) return [];
    if (action.outputs?.approval?.answers?.some((one) => one.user === user && one.time === time) !== false)
      return [];
    const message = `not counted, because approval "${action.name}" had already ended; to stop the run, cancel it`;
    return [
      {
        id,
        verb: decision.toLowerCase(),
        at,
        user,
        verified: true,
        time,
        reason: comment,
        result: 'Refused',
        refusal: 'StateChanged',
        message,
      },
    ];
  });
  return withInterventions(status, late);
}
