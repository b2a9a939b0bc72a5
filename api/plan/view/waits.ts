import { isTerminalExecution } from '../../core/phase.js';
import type { ViewWait } from '../../core/view/model.js';
import { formatApprovers, pendingApprovals, type ApprovalState } from '../actions/approval-answers.js';
import { listFailureVerbs, listWaitingWorkflows, type WaitingWorkflow } from '../steering/targets.js';
import { findActivePause, listNestedWaits } from '../steering/waiting.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../types.js';

/** `kind` has the values of `status.waitingFor`. */
export type RunWait = ViewWait & { kind: 'Proposal' | 'Failure' | 'Approval' | 'Pause' | 'Hold' | 'Nested' };

/** Lists everything that a run waits for. `status.waitingFor` names only the first. */
export function listRunWaits({ metadata, status }: Partial<DRPlanExecution>): RunWait[] {
  if (status === undefined || isTerminalExecution(status.phase)) return [];
  const { stageStatuses = [], holdUntil } = status;
  const pause = findActivePause(status);
  const waits = [
    ...listProposalWait(status, metadata?.creationTimestamp),
    ...listWaitingWorkflows(stageStatuses).map(toFailureWait),
    ...pendingApprovals(stageStatuses).map(({ at, action, state }): RunWait => ({
      kind: 'Approval',
      step: at,
      subjects: [action.name],
      requests: ['approve', 'reject'],
      message: `action "${action.name}" ${describeMissingApprovals(state)}`,
      since: action.startTime,
      until: state.expires,
    })),
  ];
  if (pause !== undefined) {
    const message = `the run was paused by ${pause.user}${pause.reason === undefined ? '' : `: ${pause.reason}`}`;
    waits.push({ kind: 'Pause', message, since: pause.time, requests: ['resume'] });
  }
  if (holdUntil !== undefined)
    waits.push({
      kind: 'Hold',
      message: 'the drill keeps its result for inspection before it cleans up',
      until: holdUntil,
      requests: ['clean-up'],
    });
  return [...waits, ...listNestedWaits(stageStatuses).map((wait): RunWait => ({ kind: 'Nested', ...wait }))];
}

function toFailureWait(waiting: WaitingWorkflow): RunWait {
  const { at, stage, failed } = waiting;
  return {
    kind: 'Failure',
    step: at,
    subjects: failed.map(({ name }) => name),
    requests: listFailureVerbs(waiting),
    message: `stage "${stage}" needs a decision about ${failed.map(({ name }) => `"${name}"`).join(', ')}`,
    since: failed
      .flatMap(({ completionTime }) => completionTime ?? [])
      .sort()
      .at(-1),
  };
}

function listProposalWait(
  { approval, conditions }: DRPlanExecutionStatus,
  since: string | undefined,
): RunWait[] {
  const isOpen = conditions?.some(({ type, status }) => type === 'Approved' && status === 'Unknown') === true;
  if (approval === undefined || !isOpen) return [];
  return [
    {
      kind: 'Proposal',
      message: `the proposal ${describeMissingApprovals(approval)}`,
      since,
      until: approval.expires,
      requests: ['approve', 'reject'],
    },
  ];
}

function describeMissingApprovals({ approvers, quorum, answers, message }: ApprovalState): string {
  const missing = quorum - answers.length;
  const count = `${missing}${answers.length > 0 ? ' more' : ''} approval${missing === 1 ? '' : 's'}`;
  return `needs ${count} from ${formatApprovers(approvers)}${message === '' ? '' : `: ${message}`}`;
}
