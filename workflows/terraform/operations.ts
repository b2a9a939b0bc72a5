import { CancellationScope, condition, isCancellation, workflowInfo } from '@temporalio/workflow';
import { operationId } from '../../api/terraform/operation-terms.js';
import { bridgeActivities } from '../core/bridge-activities.js';
import { serverActivities } from './activities.js';
import { childIds } from './contract.js';
import type { ExecutionPlace, TfOperationInput } from './contract.js';
import type { OperationEndNews, OperationNews } from './contract-activities.js';
import type { PinSummary, TfRunBridgeActivities } from './contract-bridge.js';
import { followOperation } from './follow.js';
import { pinOf } from './run-context.js';
import type { LiveOperation, RunContext } from './run-context.js';

/** Returns where a run's operations execute. */
export function placeOf({ executionMode, agentPool = '' }: PinSummary): ExecutionPlace {
  return executionMode === 'agent' ? { mode: 'agent', pool: agentPool } : { mode: executionMode };
}

/**
 * Runs one of the run's operations, and stops it if the run is canceled (T15.2).
 *
 * @param onUpdate called with the operation's progress updates
 */
export async function runOperation(
  run: RunContext,
  which: { kind: 'plan'; n: number } | { kind: 'apply' },
  news: (news: OperationNews) => void,
): Promise<OperationEndNews> {
  const { input, state, times } = run;
  const id = operationId(input.object.uid, which);
  const own = workflowInfo().workflowId;
  const task: TfOperationInput = {
    cluster: input.cluster,
    parent: own,
    operation: id,
    run: input.object.uid,
    place: placeOf(pinOf(run)),
    times,
  };
  const operation: LiveOperation = { id, kind: which.kind, news };
  state.operation = operation;
  const scope = new CancellationScope();
  const workflowId = which.kind === 'plan' ? childIds.plan(own, which.n) : childIds.apply(own);
  const ended = scope.run(() => followOperation(workflowId, task, news));
  let isOver = false;
  const over = (): void => void (isOver = true);
  ended.then(over, over);
  try {
    await condition(() => isOver || run.isCancelled());
    if (isOver) return await ended;
    return await stop(run, { operation, scope, ended });
  } finally {
    state.operation = undefined;
    run.status.waits(undefined);
    run.trouble.end('HostSilent');
  }
}

interface Stopping {
  operation: LiveOperation;
  scope: CancellationScope;
  ended: Promise<OperationEndNews>;
}

/**
 * Revokes an operation that has not started. A started plan is stopped. A started apply continues, because only a user
 * may interrupt it.
 */
async function stop(run: RunContext, stopping: Stopping): Promise<OperationEndNews> {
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
    return stopBegun(run, { operation, ended: followAgain(run, operation) }, reason);
  }
  return stopBegun(run, { operation, ended }, reason);
}

async function stopBegun(
  run: RunContext,
  { operation, ended }: Omit<Stopping, 'scope'>,
  reason: string,
): Promise<OperationEndNews> {
  if (operation.kind === 'apply') {
    run.takeBackCancel();
    return ended;
  }
  const { input, times } = run;
  const { tfStopPlan } = bridgeActivities<TfRunBridgeActivities>(input, 'stop the plan');
  const order = { object: input.object, operation: operation.id, reason };
  operation.interruptedAt = new Date().toISOString();
  await tfStopPlan({ ...order, order: 'interrupt' });
  let isOver = false;
  const over = (): void => void (isOver = true);
  ended.then(over, over);
  const wasSoon = await condition(() => isOver, times.kill, { summary: 'waiting for the interrupted plan' });
  if (!wasSoon) await tfStopPlan({ ...order, order: 'kill' });
  return ended;
}

/** Follows an operation again after it started despite the cancellation of its workflow. */
function followAgain(
  { input, times, state }: RunContext,
  { id, news }: LiveOperation,
): Promise<OperationEndNews> {
  const own = workflowInfo().workflowId;
  const place = state.pin === undefined ? ({ mode: 'local' } as const) : placeOf(state.pin);
  return followOperation(
    `${own}/${id.slice(input.object.uid.length + 1)}`,
    { cluster: input.cluster, parent: own, operation: id, run: input.object.uid, place, times },
    news,
  );
}
