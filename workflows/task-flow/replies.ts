/** Applies the replies of activities to the state. */
import type { FlowDecision, FlowReply, FlowOutcome, FlowSetback } from './contract.js';
import {
  beginFlow,
  interruptWork,
  endStrandStep,
  handleTaskFailure,
  finishTask,
  holdFlow,
  moveToStatus,
} from './progress.js';
import { DELAY_POLICIES, delayNextCall } from './delays.js';
import type { EndedCall } from './delays.js';
import { queueFlowEvent, isWorkSlot, runningStrands, slotOf } from './state.js';
import type { FlowRun, FlowState, CallSlot, Strand } from './state.js';
import { clearNotes, findRescueRejection, applyRescue, applyGeneration, applyStanding } from './steering.js';
import { flowViewDigest } from './view.js';
import { FAILURE_EVENT, RELAYED_EVENT, warningEvent } from '../../api/core/warning.js';

/** How long an object must be missing, or name another workflow, before this workflow ends. */
const ABSENT_MS = { gone: 30_000, foreign: 60_000 };
const SELECT_LOOP = { times: 10, withinMs: 60_000 };
/**
 * The interval between status writes grows with the duration of the last write, so that under load work takes priority
 * over reporting.
 */
const MIRROR = { minMs: 500, perMs: 10, maxMs: 10_000 };
const REMINDERS = { everyMs: 600_000, times: 100 };

/** Applies the reply to a slot's call. */
export function applyFlowReply(state: FlowState, slot: CallSlot, reply: FlowReply, now: number): void {
  const call = state.calls[slot];
  delete state.calls[slot];
  if (call === undefined || call.isCut === true) return;
  const ended = { state, slot, call, now };
  if (reply.generation !== undefined) {
    delete state.absentSince;
    applyGeneration(state, reply.generation, now);
  }
  if (reply.shown !== undefined && call.startedAt >= state.shownAt) {
    state.shown = { ...state.shown, ...reply.shown };
    state.shownAt = call.startedAt;
  }
  if (call.request.op === 'decide' && reply.kind !== 'changed') state.wasAsked = true;
  const { run } = state;
  const strand = run && runningStrands(run).find((one) => slotOf(run, one) === slot);
  switch (reply.kind) {
    case 'transient':
    case 'stalled':
    case 'lost':
    case 'busy':
    case 'foreign':
    case 'gone':
    case 'changed':
      applySetback(ended, reply);
      break;
    default:
      if (slot === 'main') applyMainOutcome(ended, reply);
      else if (!isWorkSlot(slot)) applySideOutcome(ended, reply);
  }
  if (run !== undefined && strand !== undefined) applyAttemptReply(ended, run, strand, reply);
  if (slot === 'settle') applySettleReply(ended, reply);
}

function applySetback(ended: EndedCall, setback: FlowSetback): void {
  const { state, slot, now } = ended;
  switch (setback.kind) {
    case 'changed':
      applyStanding(state, setback.standing, now);
      // Another controller is advancing the object. Its status is read again after that controller stops.
      if (setback.standing.blocked?.reason === 'OriginalControllerRunning') {
        moveToStatus(state, state.status);
        state.unwritten = [];
        state.isOpen = false;
      }
      return;
    case 'gone':
    case 'foreign':
      if (state.absentSince === undefined) interruptWork(state);
      state.absentSince ??= now;
      if (now - state.absentSince >= ABSENT_MS[setback.kind]) state.ending = 'over';
      return delayNextCall(ended, setback.kind === 'gone' ? DELAY_POLICIES.blocked : DELAY_POLICIES.problem);
    case 'lost':
    case 'busy':
      return delayNextCall(ended, DELAY_POLICIES[setback.kind], state.rests[slot]?.why);
    case 'transient':
    case 'stalled':
      return delayNextCall(
        ended,
        DELAY_POLICIES.problem,
        isWorkSlot(slot) ? { ...setback, isTrouble: true } : undefined,
      );
  }
}

function applyAttemptReply(ended: EndedCall, run: FlowRun, strand: Strand, reply: FlowReply): void {
  const { state, slot, call, now } = ended;
  if ((reply.kind === 'pending' || reply.kind === 'goTo') && reply.notes !== undefined) {
    state.notes = reply.notes;
    delete state.interrupted;
  } else if (call.request.op === 'run' && ['lost', 'transient', 'stalled'].includes(reply.kind)) {
    state.interrupted = true;
  }
  switch (reply.kind) {
    case 'done':
      delete strand.isOpen;
      delete state.rests[slot];
      return endStrandStep(state, run, strand, now);
    case 'failed':
      return endStrandStep(state, run, strand, now, reply);
    case 'goTo':
      delete strand.isOpen;
      queueFlowEvent(state, RELAYED_EVENT, reply.why);
      return moveToStatus(state, reply.status, reply.why);
    case 'pending':
      if (reply.atOnce === true) delete state.rests[slot];
      else delayNextCall(ended, DELAY_POLICIES.poll, { ...reply, isTrouble: reply.reason !== 'Waiting' });
      return checkDeadline(ended, run, strand, reply.message);
    case 'transient':
      return checkDeadline(ended, run, strand, reply.message);
    default:
      strand.stoppedAt ??= call.startedAt;
  }
}

function checkDeadline({ state, slot, now }: EndedCall, run: FlowRun, strand: Strand, last: string): void {
  if (state.standing.blocked !== undefined) return;
  strand.deadline = (strand.deadline ?? now) + now - (strand.stoppedAt ?? now);
  delete strand.stoppedAt;
  const delay = state.rests[slot];
  if (delay !== undefined) delay.until = Math.min(delay.until, strand.deadline);
  if (now >= strand.deadline)
    endStrandStep(state, run, strand, now, {
      reason: 'DeadlineExceeded',
      message: `not done in time; last: ${last}`,
    });
}

function applySettleReply({ state, now }: EndedCall, reply: FlowReply): void {
  const [first] = state.unsettled;
  if (first === undefined) return;
  if (reply.kind !== 'done') {
    if (now < (first.until ?? 0)) return;
    const { task, key } = first.place;
    queueFlowEvent(state, warningEvent('Unsettled'), {
      reason: 'Unsettled',
      message: `the work that task "${task}" started under key ${key} may still be in progress`,
    });
  }
  state.unsettled.shift();
  delete state.rests.settle;
}

/** Applies the outcome of a call that advances the flow but is not a task attempt. */
function applyMainOutcome(ended: EndedCall, outcome: FlowOutcome): void {
  const { state, call, now } = ended;
  const { run } = state;
  const { op } = call.request;
  if (outcome.kind === 'decided') return applyDecision(ended, outcome.decision);
  if (outcome.kind === 'failed' && (run === undefined || op === 'onCut'))
    return delayNextCall(ended, DELAY_POLICIES.problem, { ...outcome, isTrouble: true });
  delete state.rests.main;
  if (outcome.kind === 'opened') return applyOpened(state, outcome, now);
  if (outcome.kind === 'unknown') {
    state.status = outcome.status;
    return holdFlow(state, 'StatusUnknown', outcome.message, now);
  }
  if (outcome.kind === 'goTo') {
    queueFlowEvent(state, RELAYED_EVENT, outcome.why);
    return moveToStatus(state, outcome.status, outcome.why);
  }
  if (op === 'release') state.ending = 'over';
  if (run === undefined) return;
  if (outcome.kind === 'failed') {
    handleTaskFailure(state, run, outcome, now);
  } else if (outcome.kind === 'planned') {
    run.plan = outcome.plan;
    run.plannedFor = outcome.generation;
  } else if (outcome.kind === 'items') {
    run.strands = outcome.items.map((item) => ({ item, step: 0, phase: 'pending' }));
    if (outcome.items.length === 0) finishTask(state, run, now);
  } else if (op === 'acquire') {
    run.hasAcquired = true;
  } else {
    delete run.asksOnCut;
  }
}

function applyOpened(state: FlowState, opened: Extract<FlowOutcome, { kind: 'opened' }>, now: number): void {
  const { resume, why } = opened;
  moveToStatus(state, opened.status, why);
  if (opened.takenUp) delete state.statusGeneration;
  state.isOpen = true;
  state.spec = opened.spec;
  state.takenUp = opened.takenUp;
  state.quietUntil = now + opened.quietMs;
  if (why !== undefined) queueFlowEvent(state, FAILURE_EVENT, why);
  if (resume === undefined) return;
  const run = beginFlow(state, resume.flow, now, resume.index);
  run.retryCount = resume.retryCount;
  if (resume.heldFor !== undefined) holdFlow(state, 'AwaitingRescue', resume.heldFor, now);
  // The previous owner may have marked the task as failed only because it was restarted, so run the task again to find
  // out.
  else if (resume.hasFailed) run.retryAt = now + resume.flow.backoffMs;
}

function applyDecision(ended: EndedCall, decision: FlowDecision): void {
  const { state, now } = ended;
  // `decide` has just called `observe`.
  delayNextCall({ ...ended, slot: 'observe' }, DELAY_POLICIES.observe);
  switch (decision.next) {
    case 'flow':
      delete state.rests.main;
      if (decision.flow.on === state.status || mayChoose(state, decision.flow.on, now))
        beginFlow(state, decision.flow, now);
      return;
    case 'status':
      if (decision.why !== undefined) queueFlowEvent(state, RELAYED_EVENT, decision.why);
      if (decision.startsOver === true) {
        const message = `the spec has changed, so the object leaves status "${state.status}" and starts over`;
        queueFlowEvent(state, 'Normal', { reason: 'StartedOver', message });
        clearNotes(state);
      }
      if (mayChoose(state, decision.status, now)) moveToStatus(state, decision.status, decision.why);
      return;
    case 'idle': {
      const { unready } = decision;
      state.settled = 'idle';
      state.chosen = [];
      state.observedGeneration = decision.generation;
      clearNotes(state);
      return delayNextCall(
        ended,
        DELAY_POLICIES.idle,
        unready && { ...unready, isTrouble: unready.reason !== 'Waiting' },
      );
    }
    case 'terminal':
      // The generation is written together with the status, for the next workflow of the object. A status write of its
      // own would be a command that stored histories do not have.
      if (state.settled !== 'terminal' && decision.generation !== undefined)
        state.observedGeneration = decision.generation;
      state.settled = 'terminal';
      return delayNextCall(ended, DELAY_POLICIES.idle);
    case 'end':
      delete state.rests.main;
      state.settled = decision.succeeded ? 'succeeded' : 'failed';
      state.observedGeneration = state.generation;
      state.ending = 'release';
  }
}

function mayChoose(state: FlowState, status: string, now: number): boolean {
  state.chosen = [...state.chosen.filter(({ at }) => now - at < SELECT_LOOP.withinMs), { status, at: now }];
  if (state.chosen.filter((one) => one.status === status).length < SELECT_LOOP.times) return true;
  holdFlow(
    state,
    'SelectLoop',
    `status "${status}" was chosen ${SELECT_LOOP.times} times in a minute without effect; change the spec, or retry`,
    now,
  );
  return false;
}

/** Applies the outcome of a call that runs alongside the flow. */
function applySideOutcome(ended: EndedCall, outcome: FlowOutcome): void {
  const { state, slot, call, now } = ended;
  const { request } = call;
  if (request.op === 'observe') {
    emitReminder(state, now);
    return delayNextCall(
      ended,
      state.standing.blocked === undefined ? DELAY_POLICIES.observe : DELAY_POLICIES.blocked,
    );
  }
  if (request.op === 'settle') return delayNextCall(ended, DELAY_POLICIES.problem);
  delete state.rests[slot];
  if (request.op === 'mirror') {
    if (state.unwritten[0] === request.view.status) state.unwritten.shift();
    state.events = state.events.filter(({ key }) => !request.events.some((sent) => sent.key === key));
    state.written = flowViewDigest(request.view);
    state.nextWriteAt =
      now + Math.min(MIRROR.maxMs, Math.max(MIRROR.minMs, MIRROR.perMs * (now - call.startedAt)));
  } else if (outcome.kind === 'confirmed') {
    state.judged = { rescue: outcome.rescue, refusal: findRescueRejection(state, outcome.rescue) };
    // Stop the flow until the result is written, so that the verb applies to the task that it was validated against.
    if (state.judged.refusal === undefined) interruptWork(state);
  } else {
    const { judged } = state;
    if (judged !== undefined && judged.refusal === undefined && outcome.kind === 'done')
      applyRescue(state, judged.rescue, now);
    delete state.judged;
    state.hints.shift();
  }
}

function emitReminder(state: FlowState, now: number): void {
  const stuck = state.hold ?? Object.values(state.rests).find((one) => one?.why?.isTrouble === true)?.why;
  if (stuck === undefined || now - stuck.since > REMINDERS.everyMs * REMINDERS.times) return;
  if (now - Math.max(stuck.since, state.remindedAt ?? 0) < REMINDERS.everyMs) return;
  state.remindedAt = now;
  queueFlowEvent(state, FAILURE_EVENT, stuck);
}
