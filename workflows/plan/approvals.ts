import {
  ActivityCancellationType,
  CancellationScope,
  condition,
  defineSignal,
  patched,
  proxyLocalActivities,
  setHandler,
} from '@temporalio/workflow';
import { formatDuration } from '../../api/core/duration.js';
import { outcomeOf, refuseAnswer } from '../../api/plan/actions/approval-answers.js';
import type { ApprovalAnswer, ApprovalState } from '../../api/plan/actions/approval-answers.js';
import type { ActionOutputs } from '../../api/plan/types.js';
import { PLAN_SIGNALS } from './contract.js';
import type { ActionOutcome, Decision, VouchTask, WorkerActivities } from './contract-tasks.js';

/** Histories without this patch come from releases that did not verify that the bridge sent an answer. */
const SEALED_ANSWERS = 'sealed-answers';

/** A user's answer to one of the stage's approvals. */
export const answerSignal = defineSignal<[ApprovalAnswer]>(PLAN_SIGNALS.answer);

const { vouch } = proxyLocalActivities<Pick<WorkerActivities, 'vouch'>>({
  startToCloseTimeout: '10s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
  retry: { initialInterval: '1s', backoffCoefficient: 2, maximumInterval: '1m' },
});

type Ending =
  | Omit<Extract<ActionOutcome, { phase: 'Succeeded' }>, 'round' | 'retryCount'>
  | Omit<Extract<ActionOutcome, { phase: 'Failed' }>, 'round' | 'retryCount'>;

/** A stage's approvals. Several can be pending at once. */
export interface Approvals {
  /**
   * Waits until enough users approve, one rejects or the timeout expires.
   *
   * @throws CancelledFailure if the current scope is canceled
   */
  wait: (
    at: string,
    request: Extract<Decision, { kind: 'approval' }>,
    say: ((message: string, outputs?: ActionOutputs) => void) | undefined,
  ) => Promise<Ending>;
}

interface Waiting {
  take: (answer: ApprovalAnswer) => void;
  /** Reports why an answer was not counted. */
  refuse: (why: string) => void;
}

/**
 * Handles answer signals. An answer that arrives while its approval is not pending is never counted later, because it
 * applies only to the request that was open at the time. Only answers sent by the bridge count (S6.20).
 */
export function createApprovals({ run, stage }: Pick<VouchTask, 'run' | 'stage'>): Approvals {
  const requester = run.requestedBy;
  const waiting = new Map<string, Waiting>();
  const heard = new Set<string>();
  const take = (answer: ApprovalAnswer, approval: Waiting | undefined): void => {
    if (heard.has(answer.id)) return;
    heard.add(answer.id);
    approval?.take(answer);
  };

  async function vouched(answer: ApprovalAnswer, approval: Waiting | undefined): Promise<void> {
    const outcome = await CancellationScope.nonCancellable(() => vouch({ run, stage, answer }));
    // In the meantime, the approval may have ended or been replaced by another at the same position.
    const asked = waiting.get(answer.at) === approval ? approval : undefined;
    if (outcome.kind === 'vouched') take(answer, asked);
    else asked?.refuse(outcome.message);
  }

  const seen = new Set<string>();
  setHandler(answerSignal, (answer) => {
    const approval = waiting.get(answer.at);
    if (!patched(SEALED_ANSWERS)) {
      take(answer, approval);
      return;
    }
    // The bridge resends an answer until delivery is confirmed. The key includes the seal so that a forged answer
    // cannot block the real one.
    const key = `${answer.id} ${answer.seal ?? ''}`;
    if (seen.has(key)) return;
    seen.add(key);
    vouched(answer, approval).catch(() => {
      seen.delete(key);
    });
  });

  return {
    async wait(at, request, say) {
      const { message, approvers, quorum, excludeRequester, timeoutMs } = request;
      const state: ApprovalState = {
        message,
        approvers,
        quorum,
        excludeRequester,
        ...(timeoutMs !== undefined && { expires: new Date(Date.now() + timeoutMs).toISOString() }),
        answers: [],
      };
      let refused: string | undefined;
      // Status keeps a reference to the object, so pass a copy each time.
      const show = (): void =>
        say?.(describe(state, refused), { approval: { ...state, answers: [...state.answers] } });
      waiting.set(at, {
        take: (answer) => {
          if (outcomeOf(state) !== undefined) return;
          refused = refuseAnswer(state, answer, requester);
          if (refused === undefined) {
            const { user, decision, comment, time, verified } = answer;
            state.answers.push({ user, decision, ...(comment !== undefined && { comment }), time, verified });
          }
          show();
        },
        refuse: (why) => {
          refused = why;
          show();
        },
      });
      show();
      try {
        const decided = (): boolean => outcomeOf(state) !== undefined;
        if (timeoutMs === undefined) await condition(decided);
        else await condition(decided, timeoutMs, { summary: 'waiting for approval' });
      } finally {
        waiting.delete(at);
      }
      return endingOf(state, request);
    },
  };
}

function describe({ message, quorum, answers }: ApprovalState, refused: string | undefined): string {
  const words = [
    `waiting for approval (${answers.length}/${quorum}): ${message}`,
    answers.length === 0 ? '' : `approved by ${answers.map(nameOf).join(', ')}`,
    refused === undefined ? '' : `not counted: ${refused}`,
  ];
  return words.filter((part) => part !== '').join('; ');
}

function endingOf(state: ApprovalState, request: Extract<Decision, { kind: 'approval' }>): Ending {
  const outputs: ActionOutputs = { approval: state };
  const approvers = state.answers.map(nameOf).join(', ');
  switch (outcomeOf(state)) {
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
