/**
 * Decides what a retry, skip or abort applies to. Admission applies these rules to status, and the run applies them
 * again to its own state. Workflow code may import this file.
 */
import { isTerminalItem } from '../../core/phase.js';
import type { Refusal } from '../../core/refusal.js';
import { isBlockedByFailure } from '../reasons/properties.js';
import type { ActionStatus, StageStatus, WorkflowExecutionStatus } from '../types.js';
import { parsePosition, stateChanged } from './request.js';
import type { SteerRequest } from './request.js';
import { positionOf } from '../undo/undo.js';
import { isFinished, isPassive } from '../undo/action-effect.js';

/** What a request applies to. */
export type SteerTarget =
  /** The failed actions of a workflow that waits for a decision. */
  | { kind: 'failure'; workflow: WorkflowExecutionStatus }
  /** An action that has not started. */
  | { kind: 'pending'; action: ActionStatus; position: string }
  /** A running Wait action. */
  | { kind: 'wait'; action: ActionStatus; position: string }
  /** Any other running action, for a forced skip. */
  | { kind: 'running'; action: ActionStatus; position: string };

export const NOT_WHILE_UNDOING: Refusal = {
  reason: 'NotWhileUndoing',
  message: 'a rollback, and the hold and clean-up of a drill, cannot be paused',
};

/** Whether a workflow has failed and waits for a user's decision (S4.12). */
export const isWaitingAfterFailure = ({ phase, actionStatuses = [] }: WorkflowExecutionStatus): boolean =>
  phase === 'Running' &&
  actionStatuses.some((action) => action.phase === 'Failed') &&
  actionStatuses.every((action) => isTerminalItem(action.phase));

export const listFailedActions = ({ actionStatuses = [] }: WorkflowExecutionStatus): ActionStatus[] =>
  actionStatuses.filter(({ phase }) => phase === 'Failed');

/** Whether a failed action was only stopped by the failure of another. */
export const wasInterrupted = ({ reason }: ActionStatus): boolean => reason === 'FailFast';

/** The round of a workflow's failure. It increases with every retry that fails again. */
const failureRoundOf = (failed: readonly ActionStatus[]): number =>
  Math.max(0, ...failed.map(({ round = 0 }) => round));

/** Whether only approvers can let a run pass this unfinished action. */
export const needsApprovers = ({ type, outputs }: ActionStatus): boolean =>
  type === 'Approval' || outputs?.planExecutionRef?.openApproval !== undefined;

/** An approval guards the rest of its workflow. If no work follows it there, it guards what comes after the workflow. */
export const endsWorkflow = (actions: readonly Pick<ActionStatus, 'type'>[], index: number): boolean =>
  actions.slice(index + 1).every(isPassive);

/** The approvals that a skip of the whole run would pass: those that it has asked for, and those that end a workflow. */
export const listOpenApprovals = (stages: readonly StageStatus[]): ActionStatus[] =>
  stages
    .flatMap(({ workflowExecutions = [] }) => workflowExecutions)
    .flatMap(({ actionStatuses: actions = [] }) =>
      actions.filter(
        (action, index) =>
          needsApprovers(action) &&
          !isFinished(action) &&
          (action.startTime !== undefined || endsWorkflow(actions, index)),
      ),
    );

interface TargetRules {
  /** True only in the runs of releases that allowed it. */
  skipsFailedApprovals?: boolean;
  /** Whether a skip lets interrupted actions run again, which is false only in older histories. */
  repeatsInterrupted?: () => boolean;
}

type TargetedRequest = Pick<SteerRequest, 'verb' | 'at' | 'round' | 'params' | 'force' | 'repeat'>;

/**
 * Finds what a request applies to, or why it cannot be applied.
 *
 * @param stage the stage at the request's position
 */
export function findSteerTarget(
  stage: StageStatus | undefined,
  request: TargetedRequest,
  rules: TargetRules = {},
): SteerTarget | Refusal {
  const { at, verb } = request;
  const position = parsePosition(at);
  const workflow = position && stage?.workflowExecutions?.[position.workflow];
  const action = position?.action === undefined ? undefined : workflow?.actionStatuses?.[position.action];
  if (workflow === undefined || (position?.action !== undefined && action === undefined))
    return stateChanged(`the run has no position ${JSON.stringify(at)}`);
  const isWaiting = isWaitingAfterFailure(workflow);
  if (isWaiting && (action === undefined || action.phase === 'Failed')) {
    const failed = listFailedActions(workflow);
    return (
      checkRound(request, action === undefined ? failed : [action]) ??
      checkRepeatable(request, workflow) ??
      checkAnswer(request, failed, rules) ?? { kind: 'failure', workflow }
    );
  }
  if (action === undefined || position?.action === undefined)
    return stateChanged(`the workflow at ${at} is ${workflow.phase} and does not wait for a decision`);
  const isPending = action.phase === 'Pending' || (isWaiting && isBlockedByFailure(action.reason));
  const placed = { action, position: positionOf({ ...position, action: position.action }) };
  return (
    (verb === 'skip' && request.round === undefined
      ? findSkipTarget(placed, isPending, request)
      : undefined) ??
    stateChanged(`action "${action.name}" at ${at} is ${action.phase} and does not wait for a decision`)
  );
}

function findSkipTarget(
  placed: { action: ActionStatus; position: string },
  isPending: boolean,
  { force }: TargetedRequest,
): SteerTarget | Refusal | undefined {
  const { action } = placed;
  const isRunning = action.phase === 'Running';
  if (action.type === 'Approval' && (isPending || isRunning))
    return approvalNotSkippable(`approval "${action.name}" has not been answered; approve or reject it`);
  if (needsApprovers(action) && (isPending || isRunning)) return refuseNestedSkip(action);
  if (isPending) return { kind: 'pending', ...placed };
  if (!isRunning) return undefined;
  if (action.type === 'Wait') return { kind: 'wait', ...placed };
  return force === true
    ? { kind: 'running', ...placed }
    : stateChanged(
        `action "${action.name}" is running, and only a running Wait can be skipped; to give it up with an unknown effect, repeat the request with --force, or "force": true in the annotation`,
      );
}

function checkRound({ round, at }: TargetedRequest, failed: readonly ActionStatus[]): Refusal | undefined {
  const current = failureRoundOf(failed);
  return round === undefined || round === current
    ? undefined
    : stateChanged(`the request is for round ${round}, but the failure at ${at} is from round ${current}`);
}

function checkRepeatable(
  { repeat = [], at }: TargetedRequest,
  { actionStatuses = [] }: WorkflowExecutionStatus,
): Refusal | undefined {
  for (const name of repeat) {
    const phase = actionStatuses.find((action) => action.name === name)?.phase;
    if (phase === undefined)
      return stateChanged(
        `the workflow of ${at} has no action ${JSON.stringify(name)}; to repeat one of another workflow, abort the run and continue it with --repeat`,
      );
    if (phase !== 'Succeeded')
      return stateChanged(`action "${name}" is ${phase}, and only one that has succeeded can be repeated`);
  }
  return undefined;
}

/** Returns why the failed actions of a workflow cannot be skipped. An interrupted one runs again instead. */
export function checkSkippable(
  failed: readonly ActionStatus[],
  { skipsFailedApprovals = false, repeatsInterrupted = () => true }: TargetRules = {},
): Refusal | undefined {
  const action = failed.find(
    (one) => !skipsFailedApprovals && needsApprovers(one) && !(wasInterrupted(one) && repeatsInterrupted()),
  );
  if (action === undefined) return undefined;
  return action.type === 'Approval'
    ? approvalNotSkippable(
        `approval "${action.name}" has failed, and only its approvers can pass it; retry it to ask them again, or abort`,
      )
    : refuseNestedSkip(action);
}

function refuseNestedSkip({ name, phase, outputs }: ActionStatus): Refusal {
  const { name: execution = '', openApproval = '' } = outputs?.planExecutionRef ?? {};
  const fix = phase === 'Failed' ? 'retry it with --continue, or abort' : `see: drover explain ${execution}`;
  return approvalNotSkippable(
    `action "${name}" contains approval "${openApproval}", which only its approvers can pass; ${fix}`,
  );
}

function checkAnswer(
  { verb, params, force }: TargetedRequest,
  failed: readonly ActionStatus[],
  rules: TargetRules,
): Refusal | undefined {
  const refusal = verb === 'skip' ? checkSkippable(failed, rules) : undefined;
  if (refusal !== undefined) return refusal;
  const inDoubt = failed.find(({ effect = 'None' }) => effect !== 'None');
  if (params === undefined || force === true || inDoubt === undefined) return undefined;
  return {
    reason: 'EffectInDoubt',
    message: `action "${inDoubt.name}" may have taken effect with the old parameters, and an undo covers only the last attempt; check what it did, then repeat the request with --force, or "force": true in the annotation`,
  };
}

const approvalNotSkippable = (message: string): Refusal => ({ reason: 'ApprovalNotSkippable', message });

/** A workflow that waits for a decision. */
export interface WaitingWorkflow {
  /** Its position, such as `1/0`. */
  at: string;
  stage: string;
  failed: ActionStatus[];
  /** A retry keeps them, unless it repeats them. */
  succeeded: ActionStatus[];
  /** The first action that failed on its own. A request for it cannot answer a later failure of the workflow. */
  cause: { at: string; round: number; action: ActionStatus };
}

export const listFailureVerbs = ({ failed }: WaitingWorkflow): ('retry' | 'skip' | 'abort')[] =>
  checkSkippable(failed) === undefined ? ['retry', 'skip', 'abort'] : ['retry', 'abort'];

export const listWaitingWorkflows = (stages: readonly StageStatus[]): WaitingWorkflow[] =>
  stages.flatMap(({ name, workflowExecutions = [] }, stage) =>
    workflowExecutions.flatMap((workflow, index) => {
      const failed = isWaitingAfterFailure(workflow) ? listFailedActions(workflow) : [];
      const action = failed.find((one) => !wasInterrupted(one)) ?? failed[0];
      if (action === undefined) return [];
      const at = `${stage}/${index}`;
      const cause = {
        at: `${at}/${workflow.actionStatuses?.indexOf(action)}`,
        round: action.round ?? 0,
        action,
      };
      const succeeded = (workflow.actionStatuses ?? []).filter(({ phase }) => phase === 'Succeeded');
      return [{ at, stage: name, failed, succeeded, cause }];
    }),
  );
