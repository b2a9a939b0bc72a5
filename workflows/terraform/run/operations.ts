import { CancellationScope, condition, isCancellation, workflowInfo } from '@temporalio/workflow';
import { operationId } from '../../../api/terraform/operation/terms.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { serverActivities } from '../activities.js';
import { runChildWorkflowIds } from '../contract.js';
import type { ExecutionPlace, TfOperationInput } from '../contract.js';
import type { OperationEndUpdate, OperationUpdate } from '../contract/activities.js';
import type { PinSummary, TfRunBridgeActivities } from '../contract/bridge.js';
import { followOperation } from '../follow.js';
import { pinOf } from './context.js';
import type { LiveOperation, TfRunContext } from './context.js';

/** Returns where a run's operations execute. */
export function executionPlaceOf({ executionMode, agentPool = '' }: PinSummary): ExecutionPlace {
  return executionMode === 'agent' ? { mode: 'agent', pool: agentPool } : { mode: executionMode };
}

/**
 * Runs one of the run's operations, and stops it if the run is cancelled (T15.2).
 *
 * @param onUpdate called with the operation's progress updates
 */
export async function runOperation(
  run: TfRunContext,
  which: { kind: 'plan'; n: number } | { kind: 'apply' },
  onUpdate: (news: OperationUpdate) => void,
): Promise<OperationEndUpdate> {
  const { input, state, times } = run;
  const id = operationId(input.object.uid, which);
  const ownId = workflowInfo().workflowId;
  const task: TfOperationInput = {
    cluster: input.cluster,
    parent: ownId,
    operation: id,
    run: input.object.uid,
    place: executionPlaceOf(pinOf(run)),
    times,
  };
  const operation: LiveOperation = { id, kind: which.kind, onUpdate };
  state.operation = operation;
  const scope = new CancellationScope();
  const workflowId =
    which.kind === 'plan' ? runChildWorkflowIds.plan(ownId, which.n) : runChildWorkflowIds.apply(ownId);
  const ended = scope.run(() => followOperation(workflowId, task, onUpdate));
  let isSettled = false;
  const markSettled = (): void => void (isSettled = true);
  ended.then(markSettled, markSettled);
  try {
    await condition(() => isSettled || run.isCancelled());
    if (isSettled) return await ended;
    return await stopOperation(run, { operation, scope, ended });
  } finally {
    state.operation = undefined;
    run.status.setWaiting(undefined);
    run.problems.end('HostSilent');
    run.problems.end('PodNotStarted');
  }
}

interface StopContext {
  operation: LiveOperation;
  scope: CancellationScope;
  ended: Promise<OperationEndUpdate>;
}

/**
 * Revokes an operation that has not started. A started plan is stopped. A started apply continues, because only a user
 * may interrupt it.
 */
async function stopOperation(run: TfRunContext, stopping: StopContext): Promise<OperationEndUpdate> {
  const { operation, scope, ended } = stopping;
  const reason = run.state.cancel?.reason ?? 'the run was cancelled';
  const revoke = () =>
    serverActivities(run.input, 'revoke').tfRevoke({
      run: run.input.object.uid,
      operation: operation.id,
      reason,
    });
  if ((await revoke()).kind === 'revoked') {
    // A start attempt may be in flight. Wait for it, and revoke whatever it prepared.
    scope.cancel();
    try {
      return await ended;
    } catch (error) {
      if (!isCancellation(error)) throw error;
    }
    if ((await revoke()).kind === 'revoked')
      return { verdict: { kind: 'revoked', reason }, inDoubt: [], inDoubtCount: 0 };
    return stopStartedOperation(run, { operation, ended: followAgain(run, operation) }, reason);
  }
  return stopStartedOperation(run, { operation, ended }, reason);
}

async function stopStartedOperation(
  run: TfRunContext,
  { operation, ended }: Omit<StopContext, 'scope'>,
  reason: string,
): Promise<OperationEndUpdate> {
  if (operation.kind === 'apply') {
    run.withdrawCancel();
    return ended;
  }
  const { input, times } = run;
  const { tfStopPlan } = bridgeActivities<TfRunBridgeActivities>(input, 'stop the plan');
  const order = { object: input.object, operation: operation.id, reason };
  operation.interruptedAt = new Date().toISOString();
  await tfStopPlan({ ...order, order: 'interrupt' });
  let isSettled = false;
  const markSettled = (): void => void (isSettled = true);
  ended.then(markSettled, markSettled);
  const endedInTime = await condition(() => isSettled, times.kill, {
    summary: 'waiting for the interrupted plan',
  });
  if (!endedInTime) await tfStopPlan({ ...order, order: 'kill' });
  return ended;
}

/** Follows an operation again after it started despite the cancellation of its workflow. */
function followAgain(
  { input, times, state }: TfRunContext,
  { id, onUpdate }: LiveOperation,
): Promise<OperationEndUpdate> {
  const ownId = workflowInfo().workflowId;
  const place = state.pin === undefined ? ({ mode: 'local' } as const) : executionPlaceOf(state.pin);
  return followOperation(
    `${ownId}/${id.slice(input.object.uid.length + 1)}`,
    { cluster: input.cluster, parent: ownId, operation: id, run: input.object.uid, place, times },
    onUpdate,
  );
}
