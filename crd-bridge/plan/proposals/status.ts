/** The status of a proposal, from its opening to its decision (O8.4). These are pure functions. */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { cutText, printable } from '../../../api/core/text.js';
import { approvalOutcomeOf, formatApprovers } from '../../../api/plan/actions/approval-answers.js';
import type { ProposalSpec, ProposalStatus } from '../../../api/plan/schema/proposal.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { proposalTimeoutMs } from '../../../api/plan/validate/proposal.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';
import { withWaitRecords } from '../steering/projection.js';
import { hideSecretText } from '../../../api/plan/view/secret-text.js';

const APPROVED = 'Approved';
/** The full text stays in `status.approval`. */
const MAX_QUOTED = 200;

/** Whether an execution is a proposal that has neither been decided nor ended. */
export const isUndecidedProposal = ({ spec, status }: DRPlanExecution): boolean =>
  spec.approval !== undefined &&
  status?.approval?.decisionTime === undefined &&
  !isTerminalExecution(status?.phase);

/** Builds the request for approval, with all defaults applied. */
export function openProposal(
  { metadata, spec }: DRPlanExecution,
  approval: ProposalSpec,
  digest: string,
): ProposalStatus {
  const verb = spec.operationType === 'Revert' ? 'revert' : 'run';
  return {
    message:
      (approval.message && hideSecretText(approval.message)) ??
      `${verb} plan "${spec.planRef}" (${spec.runMode ?? 'Planned'})?`,
    approvers: approval.approvers,
    quorum: approval.quorum ?? 1,
    excludeRequester: approval.excludeRequester ?? true,
    expires: new Date(
      Date.parse(metadata.creationTimestamp ?? '') + proposalTimeoutMs(approval),
    ).toISOString(),
    answers: [],
    digest,
  };
}

/** The reason and message that describe where a proposal stands. */
export function describeProposal(state: ProposalStatus): Refusal {
  const { answers, quorum, expires = '' } = state;
  const rejection = answers.find(({ decision }) => decision === 'Reject');
  if (rejection !== undefined) return { reason: 'Rejected', message: describeAnswer(rejection) };
  if (approvalOutcomeOf(state) === 'Approved') {
    const users = answers.map(({ user }) => user).join(', ');
    return { reason: 'Approved', message: printable(`approved by ${users}`) };
  }
  const from = quote(formatApprovers(state.approvers));
  return {
    reason: 'AwaitingApproval',
    message: `waiting for approval (${answers.length}/${quorum}) from ${from} until ${expires}: ${quote(state.message)}`,
  };
}

/** Describes one answer: `rejected by bob: not before noon`. */
export const describeAnswer = ({ decision, user, comment }: ProposalStatus['answers'][number]): string =>
  printable(
    `${decision === 'Approve' ? 'approved' : 'rejected'} by ${user}${comment === undefined ? '' : `: ${comment}`}`,
  );

const quote = (text: string): string => cutText(printable(text), MAX_QUOTED, '…');

/** Adds the state of a proposal to a status. An outcome sets the time of the decision. */
export function withProposal(
  status: DRPlanExecutionStatus,
  state: ProposalStatus,
  now: string,
): DRPlanExecutionStatus {
  const outcome = approvalOutcomeOf(state);
  if (outcome === undefined) {
    const waiting = { ...status, approval: state, waitingFor: 'Proposal' as const };
    return withApprovedCondition(waiting, { status: 'Unknown', ...describeProposal(state) }, now);
  }
  const { waitingFor: _, ...rest } = status;
  return withApprovedCondition(
    { ...rest, approval: { ...state, decisionTime: now } },
    { status: outcome === 'Approved' ? 'True' : 'False', ...describeProposal(state) },
    now,
  );
}

/** Ends the wait of a proposal whose execution ends without a decision. Any other status is returned as it is. */
export function closeProposal(
  status: DRPlanExecutionStatus | undefined,
  { reason, message }: Refusal,
  now: string,
): DRPlanExecutionStatus | undefined {
  if (status === undefined || findCondition(status.conditions, APPROVED)?.status !== 'Unknown') return status;
  const { waitingFor: _, ...rest } = status;
  return withApprovedCondition(rest, { status: 'False', reason, message }, now);
}

function withApprovedCondition(
  status: DRPlanExecutionStatus,
  update: Pick<ConditionUpdate, 'status' | 'reason' | 'message'>,
  now: string,
): DRPlanExecutionStatus {
  const { observedGeneration } = status;
  const condition = {
    type: APPROVED,
    ...update,
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return withWaitRecords({ ...status, conditions: setCondition(status.conditions, condition, now) });
}
