/**
 * Approval rules shared by the run, the webhook and the CLI (S3.57). Everything here must be able to run in Temporal's
 * workflow sandbox.
 */
import { isTerminalExecution, isTerminalItem } from '../../core/phase.js';
import { flatMapActions } from '../status-actions.js';
import type { ActionOutputs, ActionStatus, DRPlanExecutionStatus, StageStatus } from '../types.js';
import { isObject, parseJson } from '../../core/json.js';
import { resolveApprovalInputs } from './approval-inputs.js';

/** The approval request and the answers so far. Part of an action's outputs. */
export type ApprovalState = NonNullable<ActionOutputs['approval']>;

/** An approver's answer, as forwarded by the component that verified it. */
export interface ApprovalAnswer {
  /** Deduplication key: an answer with an ID that was already received is ignored. */
  id: string;
  /** Position of the action, `stage/workflow/action`, or {@link PROPOSAL_POSITION}. */
  at: string;
  /** The round in which the action asked. Absent for a proposal, and in the records of earlier releases. */
  round?: number;
  decision: 'Approve' | 'Reject';
  user: string;
  /** The user's groups, including at least those that the approval lists. */
  groups: string[];
  comment?: string;
  /** The values for the approval's inputs, as the user gave them. */
  values?: Record<string, unknown> | undefined;
  /** RFC 3339. */
  time: string;
  /** Whether the API server authenticated the user. */
  verified: boolean;
  /** The bridge's seal over the other fields, bound to one run. An answer without it is ignored. */
  seal?: string;
}

/** Maximum length of a stored comment, in characters. */
export const MAX_COMMENT = 500;

/** Stands for the position in an answer to a proposal, which belongs to no action (O8.4). */
export const PROPOSAL_POSITION = 'proposal';

/** Lists the approvers for a message: `bob, group ops`. */
export const formatApprovers = ({ users = [], groups = [] }: ApprovalState['approvers']): string =>
  [...users, ...groups.map((group) => `group ${group}`)].join(', ');

/** Returns the reason why an answer is not accepted, or undefined if it is. */
export function validateApprovalAnswer(
  state: ApprovalState,
  answer: Pick<ApprovalAnswer, 'decision' | 'user' | 'groups' | 'verified'>,
  requester: string | undefined,
): string | undefined {
  const { user, groups, verified } = answer;
  // An unverified answer skips these checks: the installation has opted out of verifying identities.
  if (verified) {
    const { users = [], groups: allowed = [] } = state.approvers;
    if (!users.includes(user) && !groups.some((group) => allowed.includes(group))) {
      return `${user} is not among the approvers (${formatApprovers(state.approvers)})`;
    }
    if (state.excludeRequester && answer.decision === 'Approve') {
      if (requester === undefined) {
        return 'the requester of this execution is unknown, so self-approval cannot be ruled out; recreate the execution while the admission webhook is running';
      }
      if (user === requester) return `${user} requested this execution and cannot approve it`;
    }
  }
  const earlier = state.answers.find((known) => known.user === user);
  return earlier === undefined ? undefined : `${user} has already answered`;
}

/** Validates an answer with its values, and returns what the approval's state keeps of it. */
export function acceptApprovalAnswer(
  state: ApprovalState,
  answer: ApprovalAnswer,
  requester: string | undefined,
): ApprovalState['answers'][number] | { problem: string } {
  const problem = validateApprovalAnswer(state, answer, requester);
  if (problem !== undefined) return { problem };
  const { user, decision, comment, time, verified } = answer;
  const inputs = decision === 'Approve' ? resolveApprovalInputs(state, answer.values) : {};
  return 'problem' in inputs
    ? inputs
    : { user, decision, ...(comment !== undefined && { comment }), ...inputs, time, verified };
}

/** The outcome of the answers so far, or undefined while the approval is pending. One rejection is final. */
export function approvalOutcomeOf(state: ApprovalState): 'Approved' | 'Rejected' | undefined {
  if (state.answers.some(({ decision }) => decision === 'Reject')) return 'Rejected';
  return state.answers.length >= state.quorum ? 'Approved' : undefined;
}

/** Adds the acceptable answers in order, until there is an outcome. Answers that the state already has are ignored. */
export function withAnswers<State extends ApprovalState>(
  initial: State,
  answers: readonly ApprovalAnswer[],
  requester: string | undefined,
): State {
  return answers.reduce((state, answer) => {
    if (approvalOutcomeOf(state) !== undefined) return state;
    const accepted = acceptApprovalAnswer(state, answer, requester);
    return 'problem' in accepted ? state : { ...state, answers: [...state.answers, accepted] };
  }, initial);
}

/** Returns the request for approval of a proposal that is waiting for answers. */
export function findOpenProposal(status: DRPlanExecutionStatus | undefined): ApprovalState | undefined {
  const state = status?.approval;
  const isOpen =
    state !== undefined && approvalOutcomeOf(state) === undefined && !isTerminalExecution(status?.phase);
  return isOpen ? state : undefined;
}

export interface PendingApproval {
  at: string;
  /** Increases whenever a retry asks again. */
  round: number;
  stage: string;
  action: ActionStatus;
  state: ApprovalState;
}

/** Lists a run's approvals that are waiting for an answer. */
export function pendingApprovals(stages: readonly StageStatus[]): PendingApproval[] {
  return flatMapActions(stages, (action, at, stage): PendingApproval[] => {
    const state = action.outputs?.approval;
    if (action.type !== 'Approval' || state === undefined || isTerminalItem(action.phase)) return [];
    // Until the action ends, its status has the round of the attempt before.
    return [{ at, round: (action.round ?? -1) + 1, stage: stage.name, action, state }];
  });
}

/**
 * Parses the value of the `approve` or `reject` annotation: `POSITION round=N comment`. The round is optional. The position is optional if only one
 * approval is pending; the value can then be `true`, empty or just a comment.
 *
 * @param state if it has inputs, `inputs={…}` before the comment has their values. Otherwise that is a part of the comment.
 */
export function parseApprovalAnnotation(
  text: string,
  state?: ApprovalState,
): Partial<Pick<ApprovalAnswer, 'at' | 'round' | 'comment' | 'values'>> {
  const match = /^(?:(\d+\/\d+\/\d+)(?:\s+round=(\d+))?(?:\s+|$)|true(?:\s+|$))?([^]*)$/.exec(text.trim());
  const rest = match?.[3] ?? '';
  const [written = '', json = ''] = (state?.inputs && INPUTS.exec(rest)) ?? [];
  const values = parseJson(json);
  const comment = rest.slice(written.length).trim().slice(0, MAX_COMMENT);
  return {
    ...(match?.[1] !== undefined && { at: match[1] }),
    ...(match?.[2] !== undefined && { round: Number(match[2]) }),
    ...(comment !== '' && { comment }),
    ...(isObject(values) && { values }),
  };
}

/** A JSON object without nested objects. */
const INPUTS = /^inputs=(\{(?:[^"{}]|"(?:[^"\\]|\\.)*")*\})/;

/** What precedes the comment in the annotation, so that the answer counts only for this question. */
export const formatQuestion = (
  { at, round }: Pick<PendingApproval, 'at' | 'round'>,
  values?: object,
): string => `${at} round=${round}${values === undefined ? '' : ` inputs=${JSON.stringify(values)}`}`;

export const describeOtherRound = (given: number, current: number): string =>
  `the answer is for round ${given}, but the question has been asked again in round ${current}; read it, then answer again`;

/** Finds the pending approval that an answer refers to, or explains why there is none. */
export function findPendingApproval(
  stages: readonly StageStatus[],
  at: string | undefined,
  round?: number,
): PendingApproval | { problem: string } {
  const pending = pendingApprovals(stages);
  const listed = pending.map((one) => `${one.at} (${one.action.name})`).join(', ');
  if (pending.length === 0) return { problem: 'no action of this execution is waiting for approval' };
  if (at === undefined) {
    const [only, ...others] = pending;
    return only !== undefined && others.length === 0
      ? only
      : { problem: `several actions are waiting for approval: ${listed}; specify one of these positions` };
  }
  const found = pending.find((one) => one.at === at);
  if (found === undefined)
    return { problem: `the action at ${at} is not waiting for approval; pending: ${listed}` };
  return round === undefined || round === found.round
    ? found
    : { problem: describeOtherRound(round, found.round) };
}
