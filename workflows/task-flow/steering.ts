/** Handles external input: change signals, changes to the object, and user requests (the table in F6.4). */
import type { FlowNotice, Rescue, RescueHint, ObjectStanding } from './contract.js';
import { interruptWork, finishTask, holdFlow, moveToStatus, retryTask } from './progress.js';
import { queueFlowEvent, runningStrands, currentTaskName } from './state.js';
import type { FlowState } from './state.js';

/** The bridge resends a hint until the rescue has a result, so a hint that does not fit in the queue is not lost. */
const MAX_HINTS = 20;

/** Records that something has changed. A change to the object itself is reconciled without delay. */
export function recordChange(state: FlowState, from: 'object' | 'watch'): void {
  state.wakes += 1;
  if (from === 'object') state.urgentWake = state.wakes;
}

/** Queues a hint for the bridge to confirm. */
export function queueRescueHint(state: FlowState, hint: RescueHint): void {
  const isKnown = hint.uid !== undefined && state.hints.some(({ uid }) => uid === hint.uid);
  if (!isKnown && state.hints.length < MAX_HINTS) state.hints.push(hint);
}

/** A new spec ends the backoff and releases any hold that it may have resolved. */
export function applyGeneration(state: FlowState, generation: number, now: number): void {
  if (generation <= state.generation) return;
  state.generation = generation;
  state.chosen = [];
  if (state.run === undefined) {
    delete state.hold;
    delete state.rests.main;
  } else if (state.run.retryAt !== undefined) {
    state.run.retryAt = now;
    state.run.retryCount = 0;
  }
}

/** Applies a change in whether the object is paused, locked or being deleted. */
export function applyStanding(state: FlowState, standing: ObjectStanding, now: number): void {
  state.standing = standing;
  recordChange(state, 'object');
  if (standing.blocked === undefined) return;
  for (const strand of runningStrands(state.run)) strand.stoppedAt ??= now;
  if (standing.blocked.reason === 'Taken') interruptWork(state);
}

/** Starts handling the object's deletion, unless it has to wait (F6.3). */
export function handleFlowDeletion(state: FlowState): void {
  const { deletion, blocked } = state.standing;
  const { run } = state;
  if (deletion === undefined || blocked !== undefined || state.ending !== undefined) return;
  if (state.judged !== undefined || (!state.isOpen && state.hold === undefined)) return;
  state.isOpen = true;
  if (deletion.way === 'flow') {
    if (state.deletionHeeded !== true && run?.flow.isDeletion !== true) moveToStatus(state, deletion.status);
    state.deletionHeeded = true;
  } else if (deletion.way === 'release' || state.hold !== undefined || run?.flow.hasOnCut === false) {
    moveToStatus(state, state.status);
    state.ending = 'release';
  } else if (run !== undefined && state.deletionHeeded !== true) {
    interruptWork(state);
    run.asksOnCut = true;
    state.deletionHeeded = true;
  }
}

/** Returns the reason why a verb cannot be applied now, or undefined if it can. */
export function findRescueRejection(state: FlowState, { verb }: Rescue): FlowNotice | undefined {
  const { run, status } = state;
  const noFlow = `no flow is running in status "${status}"; use reset to move to another status`;
  switch (verb) {
    case 'cancel':
      return undefined;
    case 'retry':
      return run === undefined && state.hold === undefined
        ? { reason: 'NothingToRetry', message: noFlow }
        : undefined;
    case 'skip': {
      if (run === undefined) return { reason: 'NothingToSkip', message: noFlow };
      if (run.flow.tasks[run.index]?.skippable === true) return undefined;
      return {
        reason: 'NotSkippable',
        message: `task "${currentTaskName(run)}" cannot be skipped; use retry or reset`,
      };
    }
    case 'reset':
      if (state.standing.deletion?.way === 'flow' || state.standing.deletion?.way === 'release')
        return {
          reason: 'Deleting',
          message: 'the object is being deleted; use retry, skip or delete (`drover flow abandon`)',
        };
      return state.ending === undefined
        ? undefined
        : { reason: 'Ended', message: `the object has already finished as "${status}"; create a new object` };
  }
}

/** Applies a verb that {@link findRescueRejection} allows. */
export function applyRescue(state: FlowState, rescue: Rescue, now: number): void {
  const { run } = state;
  if (rescue.verb === 'cancel' && (run === undefined || state.hold !== undefined)) return;
  const where = run === undefined ? `in status "${state.status}"` : `at task "${currentTaskName(run)}"`;
  queueFlowEvent(state, 'Normal', { reason: 'Rescued', message: `${rescue.verb} by ${rescue.by} ${where}` });
  interruptWork(state);
  state.chosen = [];
  if (rescue.verb === 'reset') {
    moveToStatus(state, rescue.targetStatus, { reason: 'Reset', message: `reset by ${rescue.by}` });
    state.statusGeneration = state.generation;
    clearNotes(state);
    state.isOpen = true;
  } else if (run === undefined) {
    delete state.hold;
  } else if (rescue.verb !== 'cancel') {
    run.retryCount = 0;
    retryTask(state, run);
    if (rescue.verb === 'skip') finishTask(state, run, now, true);
  } else if (run.flow.hasOnCut) {
    run.asksOnCut = true;
  } else {
    holdFlow(
      state,
      'AwaitingRescue',
      `cancelled by ${rescue.by} ${where}; retry it, skip it or reset the status`,
      now,
    );
  }
}

/** Notes are kept until the object becomes idle or is reset. */
export function clearNotes(state: FlowState): void {
  delete state.notes;
  delete state.interrupted;
  delete state.takenUp;
}
