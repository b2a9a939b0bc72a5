/** Client methods that return after one or two requests. */
import { listAttemptsBefore } from '../../api/plan/effects/attempts.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import {
  describeOtherRound,
  formatQuestion,
  MAX_COMMENT,
  type PendingApproval,
} from '../../api/plan/actions/approval-answers.js';
import { checkContinuable } from '../../api/plan/continuation.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import { followCatchUps, isCaughtUpBy } from '../shared/catch-ups.js';
import { generateExecutionName } from '../shared/execution-name.js';
import {
  buildRevertSpec,
  findRevertObstacle,
  readPlanStatus,
  requestCancel,
  selectApprovals,
  sendApprovalAnswer,
  submitExecution,
  buildContinueSpec,
} from '../shared/executions.js';
import { runCall } from './call.js';
import type { Connection } from './connect.js';
import { DroverError } from './errors.js';
import { toApproval, toExecution } from './execution.js';
import { describeTarget, readExecution, resolveRef } from './lookup.js';
import type {
  Answer,
  AnswerOptions,
  CallOptions,
  CancelOptions,
  ContinueOptions,
  CreateOptions,
  Execution,
  ExecutionRef,
  RevertOptions,
} from './types.js';
import { resolveApprovalInputs } from '../../api/plan/actions/approval-inputs.js';

export async function createExecution(
  { kube, namespace }: Connection,
  plan: string,
  options: CreateOptions = {},
): Promise<Execution> {
  if (!plan) throw new DroverError('Invalid', 'the name of the plan is empty; pass the name of a DRPlan');
  const { name = generateExecutionName(plan, 'Execute'), params, mode, runMode, rerun } = options;
  const spec: DRPlanExecutionSpec = {
    planRef: plan,
    operationType: 'Execute',
    params: params && Object.entries(params).map(([key, value]) => ({ name: key, value })),
    mode,
    runMode,
    rerun: rerun === true ? 'Allowed' : undefined,
    preempt: options.preempt,
    accept: options.accept && [...options.accept],
    reason: options.reason,
    startDeadlineSeconds: options.startDeadlineSeconds,
    ttlSecondsAfterFinished: options.ttlSecondsAfterFinished,
  };
  return runCall(`the creation of ${describeTarget({ namespace, name })}`, options, async (call) =>
    toExecution(await submitExecution(kube, { namespace, name, spec }, call)),
  );
}

export async function getExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: CallOptions = {},
): Promise<Execution> {
  const target = resolveRef(connection, ref);
  return runCall(`the read of ${describeTarget(target)}`, options, async (call) =>
    toExecution(await readExecution(connection, target, call)),
  );
}

export async function cancelExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: CancelOptions = {},
): Promise<Execution> {
  const target = resolveRef(connection, ref);
  const request = { kind: options.force === true ? 'force' : 'cancel', reason: options.reason } as const;
  return runCall(`the cancel request for ${describeTarget(target)}`, options, async (call) => {
    assertNotFinished(await readExecution(connection, target, call), 'cancel');
    return toExecution(await requestCancel(connection.kube, target, request, call));
  });
}

export async function answerApproval(
  connection: Connection,
  ref: ExecutionRef,
  answer: 'approve' | 'reject',
  options: AnswerOptions = {},
): Promise<Answer> {
  const target = resolveRef(connection, ref);
  const { comment = '' } = options;
  if (comment.length > MAX_COMMENT)
    throw new DroverError(
      'Invalid',
      `comment has ${comment.length} characters; shorten it to ${MAX_COMMENT}`,
    );
  return runCall(`the answer to ${describeTarget(target)}`, options, async (call) => {
    const execution = await readExecution(connection, target, call);
    assertNotFinished(execution, answer);
    const pending = chooseApproval(execution, options);
    const { round = findSeenRound(ref, pending) } = options;
    if (round !== pending.round)
      throw new DroverError('InvalidState', describeOtherRound(round, pending.round));
    const inputs = answer === 'approve' ? resolveApprovalInputs(pending.state, options.inputs) : {};
    if ('problem' in inputs) throw new DroverError('Invalid', inputs.problem);
    const { verified } = await sendApprovalAnswer(
      connection.kube,
      target,
      { answer, at: formatQuestion(pending, inputs.values), comment },
      call,
    );
    return { approval: toApproval(pending), verified };
  });
}

/** A caller that passes an execution with this approval has read the question there. */
function findSeenRound(ref: ExecutionRef, { at, round }: PendingApproval): number {
  const { pendingApprovals = [] }: Partial<Execution> = typeof ref === 'string' ? {} : ref;
  return pendingApprovals.find(({ position }) => position === at)?.round ?? round;
}

export async function revertExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: RevertOptions = {},
): Promise<Execution> {
  const target = resolveRef(connection, ref);
  return runCall(`the revert request for ${describeTarget(target)}`, options, async (call) => {
    const named = await readExecution(connection, target, call);
    const execution = await followCatchUps(connection.kube, named, { call });
    const mayResume = execution.status?.revertedBy !== undefined && options.allAttempts !== false;
    const plan = mayResume ? await readPlanStatus(connection.kube, execution, call) : undefined;
    const obstacle = findRevertObstacle(execution, options, listAttemptsBefore(plan, execution));
    if (obstacle !== undefined) throw new DroverError('InvalidState', obstacle.message);
    const spec = buildRevertSpec(execution, options);
    const name = options.name ?? generateExecutionName(spec.planRef, 'Revert');
    return toExecution(
      await submitExecution(connection.kube, { namespace: target.namespace, name, spec }, call),
    );
  });
}

export async function continueExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: ContinueOptions = {},
): Promise<Execution> {
  const target = resolveRef(connection, ref);
  const params = Object.entries(options.params ?? {}).map(([name, value]) => ({ name, value }));
  return runCall(`the continuation of ${describeTarget(target)}`, options, async (call) => {
    const named = await readExecution(connection, target, call);
    const execution = await followCatchUps(connection.kube, named, { call });
    if (isCaughtUpBy(named, execution)) return toExecution(execution);
    const spec = buildContinueSpec(execution, options, params);
    const obstacle = checkContinuable(execution, spec);
    if (obstacle !== undefined) throw new DroverError('InvalidState', obstacle.message);
    const name = options.name ?? generateExecutionName(spec.planRef, 'Execute');
    return toExecution(
      await submitExecution(connection.kube, { namespace: target.namespace, name, spec }, call),
    );
  });
}

function assertNotFinished({ metadata, status }: DRPlanExecution, verb: string): void {
  if (!isTerminalExecution(status?.phase)) return;
  throw new DroverError(
    'InvalidState',
    `execution "${metadata.name}" has finished (${status?.phase}), so there is nothing to ${verb}`,
  );
}

function chooseApproval(execution: DRPlanExecution, selection: AnswerOptions): PendingApproval {
  const [only, ...others] = selectApprovals(execution, selection);
  if (only !== undefined && others.length === 0) return only;
  const subject = `execution "${execution.metadata.name}"`;
  const pending = selectApprovals(execution, {}).map(({ at, action }) => `${at} (${action.name})`);
  if (pending.length === 0)
    throw new DroverError('InvalidState', `${subject} has no pending approval; wait until it has one`);
  throw new DroverError(
    'Invalid',
    `${only === undefined ? 'no pending approval' : 'more than one pending approval'} of ${subject} matches; set "action" to one of ${pending.join(', ')}`,
  );
}
