/**
 * Computes the object's status as a pure projection of the workflow state (F5).
 *
 * Do not reword the strings in this file. They are part of the digest that is carried across continue-as-new and
 * decides whether a status write is scheduled, so a change would break the replay of existing histories.
 */
import { sha256 } from '../../api/core/sha256.js';
import { cutText } from '../core/text.js';
import type { ContextView, FlowCondition, FlowReport, FlowView, Notice } from './contract.js';
import { isWork, placeOf, runningStrands, stepOf, taskName } from './state.js';
import type { FlowRun, FlowState, Rest } from './state.js';

const MAX_PLAN_LENGTH = 4096;

const timeOf = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');

const camelCase = (name: string): string =>
  name.toLowerCase().replaceAll(/(?:^|[ _-]+)(.?)/g, (_, letter: string) => letter.toUpperCase());

const condition = (
  type: string,
  status: FlowCondition['status'],
  { reason, message }: Notice,
): FlowCondition => ({ type, status, reason, message });

/** Two views have the same digest if they produce the same status. */
export const digestOf = (view: FlowView): string => JSON.stringify(view);

/** Returns the view to write next. A status that the workflow has already left but not yet written comes first. */
export function nextView(state: FlowState): FlowView {
  const [status, ...later] = state.unwritten;
  if (status === undefined || later.length === 0) return viewOf(state);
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
export const reportOf = (state: FlowState): FlowReport => ({
  ...viewOf(state),
  operationContext: state.run && contextOf(state, state.run),
  finished: state.run?.finished ?? [],
});

function viewOf(state: FlowState): FlowView {
  const { status, run, hold, observedGeneration, shown } = state;
  return {
    status,
    operationContext: run === undefined || hold?.reason === 'Archived' ? undefined : contextOf(state, run),
    keepsContext: !state.isOpen,
    observedGeneration,
    conditions: conditionsOf(state),
    shown,
  };
}

/** Returns what the work is waiting for. Problems take precedence over ordinary waits. */
function waitOf({ rests }: FlowState): Rest['why'] {
  const all = Object.entries(rests).flatMap(([slot, rest]) => (isWork(slot) ? (rest?.why ?? []) : []));
  return all.find(({ isTrouble }) => isTrouble) ?? all[0];
}

function contextOf(state: FlowState, run: FlowRun): ContextView {
  const { flow, failure } = run;
  const [strand] = runningStrands(run);
  const hasStopped = run.retryAt !== undefined || state.hold !== undefined;
  const taskStatus = hasStopped ? 'failed' : strand === undefined ? 'pending' : 'running';
  const hasBegun = run.index > 0 || taskStatus !== 'pending';
  return {
    name: flow.name,
    tasks: flow.tasks.map(({ name }) => name),
    task: hasBegun ? taskName(run) : '',
    idx: hasBegun ? run.index + 1 : 0,
    taskStatus,
    taskId: taskStatus === 'pending' ? '' : uuidOf(placeOf(state, run).key),
    targetStatus: flow.to,
    failureRule: {
      failureStrategy: flow.strategy,
      failureStatus: flow.failureStatus,
      retryCount: run.retryCount,
      maxRetry: flow.maxRetry,
    },
    flowRun: run.number,
    since: timeOf(run.since),
    plan: run.plan === undefined ? undefined : cutText(JSON.stringify(run.plan), MAX_PLAN_LENGTH),
    items:
      flow.tasks[run.index]?.sort === 'each'
        ? run.strands?.map((one) => ({
            name: one.item ?? '',
            task: stepOf(run, one)?.name ?? '',
            taskStatus: one.phase,
          }))
        : undefined,
    deadline:
      hasStopped || strand?.deadline === undefined || strand.stoppedAt !== undefined
        ? undefined
        : timeOf(strand.deadline),
    message: waitOf(state)?.message ?? (failure && `${failure.reason}: ${failure.message}`),
  };
}

const uuidOf = (key: string): string =>
  sha256(key).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');

/** Returns the reason why the flow is not progressing when it should be. */
function obstacleOf(state: FlowState): Notice | undefined {
  const { run } = state;
  const stop = state.hold ?? state.standing.blocked;
  if (stop !== undefined) return stop;
  if (run?.retryAt !== undefined) {
    const why = run.failure === undefined ? '' : `: ${run.failure.reason}: ${run.failure.message}`;
    return {
      reason: 'BackingOff',
      message: `task "${taskName(run)}" failed${why}; retry ${run.retryCount} is at ${timeOf(run.retryAt)}`,
    };
  }
  const wait = waitOf(state);
  return wait?.isTrouble === true
    ? { reason: wait.reason, message: `${wait.message} (since ${timeOf(wait.since)})` }
    : undefined;
}

function readyOf(state: FlowState, doing: Notice): FlowCondition {
  const { hold, run, settled } = state;
  const { blocked, deletion } = state.standing;
  if (blocked !== undefined && blocked.reason !== 'Paused') return condition('Ready', 'False', blocked);
  if (hold !== undefined && hold.reason !== 'AwaitingRescue') return condition('Ready', 'False', hold);
  if (run !== undefined || deletion !== undefined) return condition('Ready', 'False', doing);
  if (settled === 'terminal' || settled === 'failed')
    return condition('Ready', 'False', { reason: 'Failed', message: (state.why ?? doing).message });
  const wait = waitOf(state);
  if (wait !== undefined)
    return condition('Ready', wait.reason === 'PeerUnreachable' ? 'Unknown' : 'False', wait);
  return condition('Ready', settled === undefined ? 'False' : 'True', doing);
}

function conditionsOf(state: FlowState): FlowCondition[] {
  const { hold, run, settled, status } = state;
  const { blocked, deletion } = state.standing;
  const obstacle = obstacleOf(state);
  const doing =
    run === undefined
      ? { reason: camelCase(status), message: `the status is "${status}"` }
      : { reason: camelCase(run.flow.name), message: `flow "${run.flow.name}" is under way` };
  const conditions = [
    readyOf(state, doing),
    condition(
      'Progressing',
      obstacle === undefined && settled === undefined ? 'True' : 'False',
      obstacle ?? doing,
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
      condition('Succeeded', settled === 'succeeded' ? 'True' : 'False', state.why ?? doing),
      condition('Finished', 'True', doing),
    );
  }
  return conditions;
}
