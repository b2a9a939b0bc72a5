/** State transitions of a flow: between statuses, between tasks and after a failure. */
import { ARCHIVED } from './contract.js';
import type { FlowOutline, Notice } from './contract.js';
import { announce, isWork, placeOf, runningStrands, stepOf, taskName } from './state.js';
import type { FlowRun, FlowState, Slot, Strand } from './state.js';

const MAX_BACKOFF_MS = 600_000;
/** How long `settle` is retried. */
export const SETTLE_MS = 300_000;

/** Sets the status. It is written to the object before another task starts (F5.3). */
export function setStatus(state: FlowState, status: string): void {
  if (status !== state.status) state.unwritten.push(status);
  state.status = status;
}

/** Discards the current flow, if any, and moves to a status. */
export function moveTo(state: FlowState, status: string, why?: Notice): void {
  cut(state);
  setStatus(state, status);
  state.why = why;
  state.wasAsked = false;
  delete state.run;
  delete state.hold;
  delete state.settled;
}

/** Cancels running work. Attempts that may have had a side effect are settled before anything else starts (F3.7). */
export function cut(state: FlowState): void {
  for (const [slot, call] of Object.entries(state.calls)) {
    if (call === undefined || !isWork(slot)) continue;
    call.isCut = true;
    if (call.request.op === 'run') state.interrupted = true;
  }
  for (const slot of Object.keys(state.rests).filter(isWork)) delete state.rests[slot as Slot];
  const { run } = state;
  if (run === undefined) return;
  for (const strand of run.strands ?? []) {
    if (strand.isOpen === true && stepOf(run, strand)?.settles === true)
      state.unsettled.push({ place: placeOf(state, run, strand) });
    delete strand.isOpen;
  }
}

/** Starts a run of a flow, at its first task or at the task where it resumes. */
export function beginFlow(state: FlowState, flow: FlowOutline, now: number, index = 0): FlowRun {
  setStatus(state, flow.on);
  state.flowRuns += 1;
  state.wasAsked = true;
  delete state.settled;
  const run: FlowRun = {
    flow,
    number: state.flowRuns,
    index,
    round: 0,
    retryCount: 0,
    since: now,
    hasAcquired: false,
    finished: [],
  };
  run.finished = Array.from({ length: index }, () => ({ ms: 0, skipped: false }));
  state.run = run;
  announce(state, 'Normal', { reason: 'FlowStarted', message: `flow "${flow.name}" has started` });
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
  announce(state, 'Normal', { reason: 'FlowFinished', message: `flow "${flow.name}" has finished` });
  moveTo(state, flow.to);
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
export function endStep(state: FlowState, run: FlowRun, strand: Strand, now: number, failure?: Notice): void {
  delete strand.deadline;
  delete strand.stoppedAt;
  if (failure === undefined) {
    strand.step += 1;
    if (stepOf(run, strand) === undefined) strand.phase = 'successful';
  } else {
    strand.phase = 'failed';
    const where = strand.item === undefined ? '' : `${strand.item}, "${stepOf(run, strand)?.name ?? ''}": `;
    run.failure = { reason: failure.reason, message: where + failure.message, index: run.index };
  }
  if (runningStrands(run).length > 0) return;
  const phases = run.strands?.map(({ phase }) => phase) ?? [];
  if (phases.includes('failed') && run.failure !== undefined) fail(state, run, run.failure, now);
  else if (!phases.includes('pending')) finishTask(state, run, now);
}

/** Handles a counted failure according to the flow's failure rule (F4). */
export function fail(state: FlowState, run: FlowRun, failure: Notice, now: number): void {
  const { flow } = run;
  const { reason } = failure;
  const message = `task "${taskName(run)}" of flow "${flow.name}" failed: ${reason}: ${failure.message}`;
  cut(state);
  run.failure = { reason, message: failure.message, index: run.index };
  announce(state, 'Warning', { reason: 'TaskFailed', message });
  if (flow.leavesOnFailure) {
    moveTo(state, flow.failureStatus, { reason, message });
  } else if (flow.strategy === 'Pause') {
    hold(state, 'AwaitingRescue', `${message}; retry it, skip it or reset the status`, now);
  } else if (run.retryCount >= flow.maxRetry && !flow.isDeletion) {
    setStatus(state, ARCHIVED);
    run.hasAcquired = false;
    hold(state, 'Archived', `${message}; given up after ${run.retryCount} retries`, now);
  } else {
    run.retryAt = now + Math.min(MAX_BACKOFF_MS, flow.backoffMs * 2 ** run.retryCount);
    run.retryCount += 1;
  }
}

/** Puts the flow on hold until a user intervenes. */
export function hold(
  state: FlowState,
  reason: NonNullable<FlowState['hold']>['reason'],
  message: string,
  now: number,
): void {
  state.hold = { reason, message, since: now };
  delete state.run?.retryAt;
  announce(state, 'Warning', state.hold);
}

/** Retries the current task in a new round. Finished items are not repeated. */
export function retryTask(state: FlowState, run: FlowRun): void {
  setStatus(state, run.flow.on);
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
