/**
 * Computes the object's status as a pure projection of the workflow state (F5).
 *
 * Do not reword the strings in this file. They are part of the digest that is carried across continue-as-new and
 * decides whether a status write is scheduled, so a change would break the replay of existing histories.
 */
import { sha256 } from '../../api/core/sha256.js';
import { truncateWithEllipsis } from '../../api/core/text.js';
import type { ContextView, FlowCondition, FlowReport, FlowView, FlowNotice } from './contract.js';
import { isWorkSlot, flowPositionOf, runningStrands, currentStepOf, currentTaskName } from './state.js';
import type { FlowRun, FlowState, SlotDelay } from './state.js';

const MAX_PLAN_LENGTH = 4096;

const formatTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');

const camelCase = (name: string): string =>
  name.toLowerCase().replaceAll(/(?:^|[ _-]+)(.?)/g, (_, letter: string) => letter.toUpperCase());

const condition = (
  type: string,
  status: FlowCondition['status'],
  { reason, message }: FlowNotice,
): FlowCondition => ({ type, status, reason, message });

/** Two views have the same digest if they produce the same status. */
export const flowViewDigest = (view: FlowView): string => JSON.stringify(view);

/** Returns the view to write next. A status that the workflow has already left but not yet written comes first. */
export function nextFlowView(state: FlowState): FlowView {
  const [status, ...later] = state.unwritten;
  if (status === undefined || later.length === 0) return buildView(state);
  const { observedGeneration, shown } = state;
  const passing = { reason: 'Reconciling', message: `goes on to status "${later[0] ?? ''}"` };
  return {
    status,
    observedGeneration,
    shown,
    conditions: [condition('Ready', 'False', passing), condition('Progressing', 'True', passing)],
  };
}

/** Builds the result of the state query. */
export const buildFlowReport = (state: FlowState): FlowReport => ({
  ...buildView(state),
  operationContext: state.run && buildOperationContext(state, state.run),
  finished: state.run?.finished ?? [],
});

function buildView(state: FlowState): FlowView {
  const { status, run, hold, observedGeneration, shown } = state;
  return {
    status,
    operationContext:
      run === undefined || hold?.reason === 'Archived' ? undefined : buildOperationContext(state, run),
    keepsContext: !state.isOpen,
    observedGeneration,
    conditions: buildConditions(state),
    shown,
  };
}

/** Returns what the work is waiting for. Problems take precedence over ordinary waits. */
function findWaitReason({ rests }: FlowState): SlotDelay['why'] {
  const all = Object.entries(rests).flatMap(([slot, rest]) => (isWorkSlot(slot) ? (rest?.why ?? []) : []));
  return all.find(({ isTrouble }) => isTrouble) ?? all[0];
}

function buildOperationContext(state: FlowState, run: FlowRun): ContextView {
  const { flow, failure } = run;
  const [strand] = runningStrands(run);
  const hasStopped = run.retryAt !== undefined || state.hold !== undefined;
  const taskStatus = hasStopped ? 'failed' : strand === undefined ? 'pending' : 'running';
  const hasBegun = run.index > 0 || taskStatus !== 'pending';
  return {
    name: flow.name,
    tasks: flow.tasks.map(({ name }) => name),
    task: hasBegun ? currentTaskName(run) : '',
    idx: hasBegun ? run.index + 1 : 0,
    taskStatus,
    taskId: taskStatus === 'pending' ? '' : uuidOf(flowPositionOf(state, run).key),
    targetStatus: flow.to,
    failureRule: {
      failureStrategy: flow.strategy,
      failureStatus: flow.failureStatus,
      retryCount: run.retryCount,
      maxRetry: flow.maxRetry,
    },
    flowRun: run.number,
    since: formatTime(run.since),
    plan:
      run.plan === undefined ? undefined : truncateWithEllipsis(JSON.stringify(run.plan), MAX_PLAN_LENGTH),
    items:
      flow.tasks[run.index]?.sort === 'each'
        ? run.strands?.map((one) => ({
            name: one.item ?? '',
            task: currentStepOf(run, one)?.name ?? '',
            taskStatus: one.phase,
          }))
        : undefined,
    deadline:
      hasStopped || strand?.deadline === undefined || strand.stoppedAt !== undefined
        ? undefined
        : formatTime(strand.deadline),
    message: findWaitReason(state)?.message ?? (failure && `${failure.reason}: ${failure.message}`),
  };
}

const uuidOf = (key: string): string =>
  sha256(key).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');

/** Returns the reason why the flow is not progressing when it should be. */
function findObstacle(state: FlowState): FlowNotice | undefined {
  const { run } = state;
  const stop = state.hold ?? state.standing.blocked;
  if (stop !== undefined) return stop;
  if (run?.retryAt !== undefined) {
    const why = run.failure === undefined ? '' : `: ${run.failure.reason}: ${run.failure.message}`;
    return {
      reason: 'BackingOff',
      message: `task "${currentTaskName(run)}" failed${why}; retry ${run.retryCount} is at ${formatTime(run.retryAt)}`,
    };
  }
  const wait = findWaitReason(state);
  return wait?.isTrouble === true
    ? { reason: wait.reason, message: `${wait.message} (since ${formatTime(wait.since)})` }
    : undefined;
}

function buildReadyCondition(state: FlowState, activity: FlowNotice): FlowCondition {
  const { hold, run, settled } = state;
  const { blocked, deletion } = state.standing;
  if (blocked !== undefined && blocked.reason !== 'Paused') return condition('Ready', 'False', blocked);
  if (hold !== undefined && hold.reason !== 'AwaitingRescue') return condition('Ready', 'False', hold);
  if (run !== undefined || deletion !== undefined) return condition('Ready', 'False', activity);
  if (settled === 'terminal' || settled === 'failed')
    return condition('Ready', 'False', { reason: 'Failed', message: (state.why ?? activity).message });
  const wait = findWaitReason(state);
  if (wait !== undefined)
    return condition('Ready', wait.reason === 'PeerUnreachable' ? 'Unknown' : 'False', wait);
  return condition('Ready', settled === undefined ? 'False' : 'True', activity);
}

function buildConditions(state: FlowState): FlowCondition[] {
  const { hold, run, settled, status } = state;
  const { blocked, deletion } = state.standing;
  const obstacle = findObstacle(state);
  const activity =
    run === undefined
      ? { reason: camelCase(status), message: `the status is "${status}"` }
      : { reason: camelCase(run.flow.name), message: `flow "${run.flow.name}" is under way` };
  const conditions = [
    buildReadyCondition(state, activity),
    condition(
      'Progressing',
      obstacle === undefined && settled === undefined ? 'True' : 'False',
      obstacle ?? activity,
    ),
  ];
  if (blocked?.reason === 'Paused') conditions.push(condition('Paused', 'True', blocked));
  if (hold?.reason === 'Archived') conditions.push(condition('Archived', 'True', hold));
  if (deletion !== undefined && obstacle !== undefined) {
    const message = `${obstacle.message}; a rescue of type delete removes the object without cleaning up`;
    conditions.push(condition('DeletionBlocked', 'True', { reason: obstacle.reason, message }));
  }
  if (settled === 'succeeded' || settled === 'failed') {
    conditions.push(
      condition('Succeeded', settled === 'succeeded' ? 'True' : 'False', state.why ?? activity),
      condition('Finished', 'True', activity),
    );
  }
  return conditions;
}
