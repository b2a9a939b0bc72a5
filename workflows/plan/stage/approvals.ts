import {
  ActivityCancellationType,
  CancellationScope,
  condition,
  defineSignal,
  proxyLocalActivities,
  setHandler,
} from '@temporalio/workflow';
import { formatDuration } from '../../../api/core/duration.js';
import {
  approvalOutcomeOf,
  describeOtherRound,
  acceptApprovalAnswer,
} from '../../../api/plan/actions/approval-answers.js';
import type { ApprovalAnswer, ApprovalState } from '../../../api/plan/actions/approval-answers.js';
import type { ActionOutputs } from '../../../api/plan/types.js';
import { isPatched } from '../../core/patches.js';
import { PLAN_SIGNALS } from '../contract.js';
import type { ActionOutcome, StepDecision, VerifyAnswerTask, WorkerActivities } from '../contract/tasks.js';
import { withFixedValues, formatInputFlags } from '../../../api/plan/actions/approval-inputs.js';

/** A user's answer to one of the stage's approvals. */
export const answerSignal = defineSignal<[ApprovalAnswer]>(PLAN_SIGNALS.answer);

const { vouch } = proxyLocalActivities<Pick<WorkerActivities, 'vouch'>>({
  startToCloseTimeout: '10s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
  retry: { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '1m' },
});

type ApprovalRequest = Extract<StepDecision, { quorum: number }>;

type ApprovalEnding =
  | Omit<Extract<ActionOutcome, { phase: 'Succeeded' }>, 'round' | 'retryCount'>
  | Omit<Extract<ActionOutcome, { phase: 'Failed' }>, 'round' | 'retryCount'>;

/** A stage's approvals. Several can be pending at once. */
export interface Approvals {
  /**
   * Waits until enough users approve, one rejects or the timeout expires.
   *
   * @throws CancelledFailure if the current scope is cancelled
   */
  wait: (
    question: { at: string; round: number; fixed?: ActionOutputs['values'] },
    request: ApprovalRequest,
    report: ((message: string, outputs?: ActionOutputs) => void) | undefined,
  ) => Promise<ApprovalEnding>;
}

interface PendingApproval {
  take: (answer: ApprovalAnswer) => void;
  /** Reports why an answer was not counted. */
  refuse: (why: string) => void;
}

/**
 * Handles answer signals. An answer that arrives while its approval is not pending is never counted later, because it
 * applies only to the request that was open at the time. Only answers sent by the bridge count (S6.20).
 */
export function createApprovals({ run, stage }: Pick<VerifyAnswerTask, 'run' | 'stage'>): Approvals {
  const requester = run.requestedBy;
  const waiting = new Map<string, PendingApproval>();
  const handledIds = new Set<string>();
  const take = (answer: ApprovalAnswer, approval: PendingApproval | undefined): void => {
    if (handledIds.has(answer.id)) return;
    handledIds.add(answer.id);
    approval?.take(answer);
  };

  async function verifyAnswer(answer: ApprovalAnswer, approval: PendingApproval | undefined): Promise<void> {
    const outcome = await CancellationScope.nonCancellable(() => vouch({ run, stage, answer }));
    // In the meantime, the approval may have ended or been replaced by another at the same position.
    const pending = waiting.get(answer.at) === approval ? approval : undefined;
    if (outcome.kind === 'vouched') take(answer, pending);
    else pending?.refuse(outcome.message);
  }

  const seen = new Set<string>();
  setHandler(answerSignal, (answer) => {
    // A forged signal can have any argument.
    if (answer === undefined || answer === null) return;
    const approval = waiting.get(answer.at);
    if (!isPatched('sealed-answers')) {
      take(answer, approval);
      return;
    }
    // The bridge resends an answer until delivery is confirmed. The key includes the seal so that a forged answer
    // cannot block the real one.
    const key = `${answer.id} ${answer.seal ?? ''}`;
    if (seen.has(key)) return;
    seen.add(key);
    verifyAnswer(answer, approval).catch(() => {
      seen.delete(key);
    });
  });

  return {
    async wait({ at, round, fixed }, request, report) {
      const { message, approvers, quorum, excludeRequester, timeoutMs, inputs } = request;
      const state: ApprovalState = {
        message,
        approvers,
        quorum,
        excludeRequester,
        ...(timeoutMs !== undefined && { expires: new Date(Date.now() + timeoutMs).toISOString() }),
        ...(inputs !== undefined && { inputs: withFixedValues(inputs, fixed) }),
        answers: [],
      };
      let refused: string | undefined;
      // Status keeps a reference to the object, so pass a copy each time.
      const reportState = (): void =>
        report?.(
          describeApproval(state, refused),
          buildOutputs({ ...state, answers: [...state.answers] }, fixed),
        );
      waiting.set(at, {
        take: (answer) => {
          if (approvalOutcomeOf(state) !== undefined) return;
          const { round: given = round } = answer;
          const result =
            given !== round && isPatched('bound-answers')
              ? { problem: describeOtherRound(given, round) }
              : acceptApprovalAnswer(state, answer, requester);
          refused = 'problem' in result ? result.problem : undefined;
          if (!('problem' in result)) state.answers.push(result);
          reportState();
        },
        refuse: (why) => {
          refused = why;
          reportState();
        },
      });
      reportState();
      try {
        const decided = (): boolean => approvalOutcomeOf(state) !== undefined;
        if (timeoutMs === undefined) await condition(decided);
        else await condition(decided, timeoutMs, { summary: 'waiting for approval' });
      } finally {
        waiting.delete(at);
      }
      return concludeApproval(state, request, buildOutputs(state, fixed));
    },
  };
}

/** Fixed values stay outputs whatever the answer is, because the undo of other actions reads them. */
function buildOutputs(approval: ApprovalState, fixed: ActionOutputs['values']): ActionOutputs {
  const values = approvalOutcomeOf(approval) === 'Approved' ? approval.answers[0]?.values : fixed;
  return { approval, ...(values !== undefined && { values, keptValues: Object.keys(values) }) };
}

function describeApproval(
  { message, quorum, answers, inputs }: ApprovalState,
  refused: string | undefined,
): string {
  const parts = [
    `waiting for approval (${answers.length}/${quorum}): ${message}`,
    answers.length === 0 ? '' : `approved by ${answers.map(nameOf).join(', ')}`,
    inputs === undefined
      ? ''
      : `needs ${answers.length === 0 ? formatInputFlags(inputs) : `the same inputs: ${JSON.stringify(answers[0]?.values)}`}`,
    refused === undefined ? '' : `not counted: ${refused}`,
  ];
  return parts.filter((part) => part !== '').join('; ');
}

function concludeApproval(
  state: ApprovalState,
  request: ApprovalRequest,
  outputs: ActionOutputs,
): ApprovalEnding {
  const approvers = state.answers.map(nameOf).join(', ');
  switch (approvalOutcomeOf(state)) {
    case 'Approved':
      return { phase: 'Succeeded', message: `approved by ${approvers}`, outputs };
    case 'Rejected': {
      const [rejection] = state.answers.filter(({ decision }) => decision === 'Reject');
      const why = rejection?.comment === undefined ? '' : `: ${rejection.comment}`;
      return {
        phase: 'Failed',
        reason: 'Rejected',
        message: `rejected by ${rejection === undefined ? 'an unknown user' : nameOf(rejection)}${why}`,
        outputs,
        effect: 'None',
      };
    }
    case undefined: {
      const seen = `${state.answers.length} of ${state.quorum} had approved after ${formatDuration(request.timeoutMs ?? 0)}`;
      return request.defaultOutcome === 'Approve'
        ? { phase: 'Succeeded', message: `${seen}; approved by default`, outputs }
        : {
            phase: 'Failed',
            reason: 'ApprovalExpired',
            message: `${seen}; treated as rejected`,
            outputs,
            effect: 'None',
          };
    }
  }
}

const nameOf = ({ user, verified }: { user: string; verified: boolean }): string =>
  verified ? user : `${user} (not verified)`;
