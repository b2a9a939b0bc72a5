import { findPendingApproval, parseApprovalAnnotation } from '../../../api/plan/actions/approval-answers.js';
import type { ApprovalAnswer } from '../../../api/plan/actions/approval-answers.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';

/** The installation's requirements for authenticating users who answer an approval. */
export interface AnswerTrust {
  /** Whether admission authenticates the users who answer, so that its records can be trusted. */
  verified: boolean;
  /** Whether an answer from an unauthenticated user is accepted. */
  allowUnverified: boolean;
}

/** Returns the approval answers on an execution, and whether any answer was ignored because it is not authenticated. */
export function findApprovalAnswers(
  execution: DRPlanExecution,
  trust: AnswerTrust,
): { answers: ApprovalAnswer[]; unverified: boolean } {
  const { annotations = {} } = execution.metadata;
  if (trust.verified)
    return { answers: parseRecordedAnswers(annotations[ANNOTATIONS.approvals]), unverified: false };
  const given = [
    [annotations[ANNOTATIONS.approve], 'Approve'] as const,
    [annotations[ANNOTATIONS.reject], 'Reject'] as const,
  ].filter(([text]) => text !== undefined);
  if (!trust.allowUnverified) {
    const stages = execution.status?.stageStatuses ?? [];
    // An unverified record for a pending approval would have been accepted with admission enabled.
    const claimed = parseRecordedAnswers(annotations[ANNOTATIONS.approvals]).some(
      ({ at }) => !('problem' in findPendingApproval(stages, at)),
    );
    return { answers: [], unverified: given.length > 0 || claimed };
  }
  const answers = given.flatMap(([text = '', decision]): ApprovalAnswer[] => {
    const { at, comment } = parseApprovalAnnotation(text);
    const pending = findPendingApproval(execution.status?.stageStatuses ?? [], at);
    if ('problem' in pending) return [];
    return [
      {
        id: `unverified ${decision} ${pending.action.round ?? 0} ${text}`,
        at: pending.at,
        decision,
        // The placeholder that workflows receive when the admission webhook has not verified the user.
        user: 'somebody',
        groups: [],
        ...(comment !== undefined && { comment }),
        time: new Date().toISOString(),
        verified: false,
      },
    ];
  });
  return { answers, unverified: false };
}

/** Parses the answers recorded by admission. Other entries in the list are ignored. */
export function parseRecordedAnswers(text: string | undefined): ApprovalAnswer[] {
  if (text === undefined) return [];
  const list = parseJson(text);
  return Array.isArray(list) ? (list as unknown[]).filter(isAnswer) : [];
}

function isAnswer(value: unknown): value is ApprovalAnswer {
  if (!isObject(value)) return false;
  const { id, at, decision, user, groups, time, verified, comment } = value;
  return (
    [id, at, user, time].every((text) => typeof text === 'string') &&
    (decision === 'Approve' || decision === 'Reject') &&
    Array.isArray(groups) &&
    (comment === undefined || typeof comment === 'string') &&
    verified === true
  );
}
