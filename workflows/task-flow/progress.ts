/** State transitions of a flow: between statuses, between tasks and after a failure. */
import { ARCHIVED } from './contract.js';
import type { FlowOutline, FlowNotice } from './contract.js';
import {
  queueFlowEvent,
  isWorkSlot,
  flowPositionOf,
  runningStrands,
  currentStepOf,
  currentTaskName,
} from './state.js';
import type { FlowRun, FlowState, CallSlot, Strand } from './state.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

const MAX_BACKOFF_MS = 600_000;
/** How long `settle` is retried. */
export const SETTLE_MS = 300_000;

/** Sets the status. It is written to the object before another task starts (F5.3). */
export function setFlowStatus(state: FlowState, status: string): void {
  if (status !== state.status) state.unwritten.push(status);
  state.status = status;
}

/** Discards the current flow, if any, and moves to a status. */
export function moveToStatus(state: FlowState, status: string, why?: FlowNotice): void {
  interruptWork(state);
  setFlowStatus(state, status);
  state.why = why;
  // A spec that arrived during the flow may have come too late for its plan or its failing task (F2.8).
  state.statusGeneration = state.run?.generation ?? state.generation;
  state.wasAsked = false;
  delete state.run;
  delete state.hold;
  delete state.settled;
}

/** Cancels running work. Attempts that may have had a side effect are settled before anything else starts (F3.7). */
export function interruptWork(state: FlowState): void {
  for (const [slot, call] of Object.entries(state.calls)) {
    if (call === undefined || !isWorkSlot(slot)) continue;
    call.isCut = true;
    if (call.request.op === 'run') state.interrupted = true;
  }
  for (const slot of Object.keys(state.rests).filter(isWorkSlot)) delete state.rests[slot as CallSlot];
  const { run } = state;
  if (run === undefined) return;
  for (const strand of run.strands ?? []) {
    if (strand.isOpen === true && currentStepOf(run, strand)?.settles === true)
      state.unsettled.push({ place: flowPositionOf(state, run, strand) });
    delete strand.isOpen;
  }
}

/** Starts a run of a flow, at its first task or at the task where it resumes. */
export function beginFlow(state: FlowState, flow: FlowOutline, now: number, index = 0): FlowRun {
  setFlowStatus(state, flow.on);
  state.flowRuns += 1;
  state.wasAsked = true;
  delete state.settled;
  const run: FlowRun = {
    flow,
    number: state.flowRuns,
    generation: state.generation,
    index,
    round: 0,
    retryCount: 0,
    since: now,
    hasAcquired: false,
    finished: [],
  };
  run.finished = Array.from({ length: index }, () => ({ ms: 0, skipped: false }));
  state.run = run;
  queueFlowEvent(state, 'Normal', { reason: 'FlowStarted', message: `flow "${flow.name}" has started` });
  enterTask(state, run, index, now);
  return run;
}

function enterTask(state: FlowState, run: FlowRun, index: number, now: number): void {
  const { flow } = run;
  const task = flow.tasks[index];
  run.index = index;
  run.since = now;
  run.finished = run.finished.slice(0, index);
  run.strands = task?.sort === 'each' ? undefined : [{ step: 0, phase: 'pending' }];
  if (task !== undefined) return;
  queueFlowEvent(state, 'Normal', { reason: 'FlowFinished', message: `flow "${flow.name}" has finished` });
  moveToStatus(state, flow.to);
  if (flow.isDeletion) state.ending = 'release';
}

/** Advances past the current task. */
export function finishTask(state: FlowState, run: FlowRun, now: number, skipped = false): void {
  run.finished.push({ ms: now - run.since, skipped });
  if (run.failure?.index === run.index) delete run.failure;
  enterTask(state, run, run.index + 1, now);
}

/**
 * Records that a step of a strand succeeded or failed. The task ends when no strand is running and none can start
 * (F3.1).
 */
export function endStrandStep(
  state: FlowState,
  run: FlowRun,
  strand: Strand,
  now: number,
  failure?: FlowNotice,
): void {
  delete strand.deadline;
  delete strand.stoppedAt;
  if (failure === undefined) {
    strand.step += 1;
    if (currentStepOf(run, strand) === undefined) strand.phase = 'successful';
  } else {
    strand.phase = 'failed';
    const where =
      strand.item === undefined ? '' : `${strand.item}, "${currentStepOf(run, strand)?.name ?? ''}": `;
    run.failure = { reason: failure.reason, message: where + failure.message, index: run.index };
  }
  if (runningStrands(run).length > 0) return;
  const phases = run.strands?.map(({ phase }) => phase) ?? [];
  if (phases.includes('failed') && run.failure !== undefined) handleTaskFailure(state, run, run.failure, now);
  else if (!phases.includes('pending')) finishTask(state, run, now);
}

/** Handles a counted failure according to the flow's failure rule (F4). */
export function handleTaskFailure(state: FlowState, run: FlowRun, failure: FlowNotice, now: number): void {
  const { flow } = run;
  const { reason } = failure;
  const message = `task "${currentTaskName(run)}" of flow "${flow.name}" failed: ${reason}: ${failure.message}`;
  interruptWork(state);
  run.failure = { reason, message: failure.message, index: run.index };
  queueFlowEvent(state, FAILURE_EVENT, { reason: 'TaskFailed', message });
  if (flow.leavesOnFailure) {
    moveToStatus(state, flow.failureStatus, { reason, message });
  } else if (flow.strategy === 'Pause') {
    holdFlow(state, 'AwaitingRescue', `${message}; retry it, skip it or reset the status`, now);
  } else if (run.retryCount >= flow.maxRetry && !flow.isDeletion) {
    setFlowStatus(state, ARCHIVED);
    run.hasAcquired = false;
    holdFlow(state, 'Archived', `${message}; given up after ${run.retryCount} retries`, now);
  } else {
    run.retryAt = now + Math.min(MAX_BACKOFF_MS, flow.backoffMs * 2 ** run.retryCount);
    run.retryCount += 1;
  }
}

/** Puts the flow on hold until a user intervenes. */
export function holdFlow(
  state: FlowState,
  reason: NonNullable<FlowState['hold']>['reason'],
  message: string,
  now: number,
): void {
  state.hold = { reason, message, since: now };
  delete state.run?.retryAt;
  queueFlowEvent(state, FAILURE_EVENT, state.hold);
}

/** Retries the current task in a new round. Finished items are not repeated. */
export function retryTask(state: FlowState, run: FlowRun): void {
  setFlowStatus(state, run.flow.on);
  delete state.hold;
  delete run.retryAt;
  run.round += 1;
  run.strands = run.strands?.map(({ item, step, phase }) => ({
    item,
    step,
    phase: phase === 'successful' ? phase : 'pending',
  }));
}

/** Continues after a backoff. A restart from the first task keeps the plan unless the spec has changed (F2.2). */
export function endBackoff(state: FlowState, run: FlowRun, now: number): void {
  retryTask(state, run);
  if (run.flow.strategy !== 'retry over') return;
  if (run.plannedFor !== state.generation) delete run.plannedFor;
  enterTask(state, run, 0, now);
}
