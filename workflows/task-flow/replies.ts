/** Applies the replies of activities to the state. */
import type { Decision, FlowReply, Outcome, Setback } from './contract.js';
import { beginFlow, cut, endStep, fail, finishTask, hold, moveTo } from './progress.js';
import { PACES, rest } from './rests.js';
import type { Ended } from './rests.js';
import { announce, isWork, runningStrands, slotOf } from './state.js';
import type { FlowRun, FlowState, Slot, Strand } from './state.js';
import { forgetNotes, refusalOf, steer, takeGeneration, takeStanding } from './steering.js';
import { digestOf } from './view.js';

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
export function takeReply(state: FlowState, slot: Slot, reply: FlowReply, now: number): void {
  const call = state.calls[slot];
  delete state.calls[slot];
  if (call === undefined || call.isCut === true) return;
  const ended = { state, slot, call, now };
  if (reply.generation !== undefined) {
    delete state.absentSince;
    takeGeneration(state, reply.generation, now);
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
      takeSetback(ended, reply);
      break;
    default:
      if (slot === 'main') takeMain(ended, reply);
      else if (!isWork(slot)) takeAside(ended, reply);
  }
  if (run !== undefined && strand !== undefined) takeAttempt(ended, run, strand, reply);
  if (slot === 'settle') takeSettlement(ended, reply);
}

function takeSetback(ended: Ended, setback: Setback): void {
  const { state, slot, now } = ended;
  switch (setback.kind) {
    case 'changed':
      takeStanding(state, setback.standing, now);
      // Another controller is advancing the object. Its status is read again after that controller stops.
      if (setback.standing.blocked?.reason === 'OriginalControllerRunning') {
        moveTo(state, state.status);
        state.unwritten = [];
        state.isOpen = false;
      }
      return;
    case 'gone':
    case 'foreign':
      if (state.absentSince === undefined) cut(state);
      state.absentSince ??= now;
      if (now - state.absentSince >= ABSENT_MS[setback.kind]) state.ending = 'over';
      return rest(ended, setback.kind === 'gone' ? PACES.blocked : PACES.trouble);
    case 'lost':
    case 'busy':
      return rest(ended, PACES[setback.kind], state.rests[slot]?.why);
    case 'transient':
    case 'stalled':
      return rest(ended, PACES.trouble, isWork(slot) ? { ...setback, isTrouble: true } : undefined);
  }
}

function takeAttempt(ended: Ended, run: FlowRun, strand: Strand, reply: FlowReply): void {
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
      return endStep(state, run, strand, now);
    case 'failed':
      return endStep(state, run, strand, now, reply);
    case 'goTo':
      delete strand.isOpen;
      announce(state, 'Warning', reply.why);
      return moveTo(state, reply.status, reply.why);
    case 'pending':
      if (reply.atOnce === true) delete state.rests[slot];
      else rest(ended, PACES.look, { ...reply, isTrouble: reply.reason !== 'Waiting' });
      return checkDeadline(ended, run, strand, reply.message);
    case 'transient':
      return checkDeadline(ended, run, strand, reply.message);
    default:
      strand.stoppedAt ??= call.startedAt;
  }
}

function checkDeadline({ state, slot, now }: Ended, run: FlowRun, strand: Strand, last: string): void {
  if (state.standing.blocked !== undefined) return;
  strand.deadline = (strand.deadline ?? now) + now - (strand.stoppedAt ?? now);
  delete strand.stoppedAt;
  const resting = state.rests[slot];
  if (resting !== undefined) resting.until = Math.min(resting.until, strand.deadline);
  if (now >= strand.deadline)
    endStep(state, run, strand, now, {
      reason: 'DeadlineExceeded',
      message: `not done in time; last: ${last}`,
    });
}

function takeSettlement({ state, now }: Ended, reply: FlowReply): void {
  const [first] = state.unsettled;
  if (first === undefined) return;
  if (reply.kind !== 'done') {
    if (now < (first.until ?? 0)) return;
    const { task, key } = first.place;
    announce(state, 'Warning', {
      reason: 'Unsettled',
      message: `the work that task "${task}" started under key ${key} may still be in progress`,
    });
  }
  state.unsettled.shift();
  delete state.rests.settle;
}

/** Applies the outcome of a call that advances the flow but is not a task attempt. */
function takeMain(ended: Ended, outcome: Outcome): void {
  const { state, call, now } = ended;
  const { run } = state;
  const { op } = call.request;
  if (outcome.kind === 'decided') return takeDecision(ended, outcome.decision);
  if (outcome.kind === 'failed' && (run === undefined || op === 'onCut'))
    return rest(ended, PACES.trouble, { ...outcome, isTrouble: true });
  delete state.rests.main;
  if (outcome.kind === 'opened') return open(state, outcome, now);
  if (outcome.kind === 'unknown') {
    state.status = outcome.status;
    return hold(state, 'StatusUnknown', outcome.message, now);
  }
  if (outcome.kind === 'goTo') {
    announce(state, 'Warning', outcome.why);
    return moveTo(state, outcome.status, outcome.why);
  }
  if (op === 'release') state.ending = 'over';
  if (run === undefined) return;
  if (outcome.kind === 'failed') {
    fail(state, run, outcome, now);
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

function open(state: FlowState, opened: Extract<Outcome, { kind: 'opened' }>, now: number): void {
  const { resume, why } = opened;
  moveTo(state, opened.status, why);
  state.isOpen = true;
  state.spec = opened.spec;
  state.takenUp = opened.takenUp;
  state.quietUntil = now + opened.quietMs;
  if (why !== undefined) announce(state, 'Warning', why);
  if (resume === undefined) return;
  const run = beginFlow(state, resume.flow, now, resume.index);
  run.retryCount = resume.retryCount;
  if (resume.heldFor !== undefined) hold(state, 'AwaitingRescue', resume.heldFor, now);
  // The previous owner may have marked the task as failed only because it was restarted, so run the task again to find
  // out.
  else if (resume.hasFailed) run.retryAt = now + resume.flow.backoffMs;
}

function takeDecision(ended: Ended, decision: Decision): void {
  const { state, now } = ended;
  // `decide` has just called `observe`.
  rest({ ...ended, slot: 'observe' }, PACES.observe);
  switch (decision.next) {
    case 'flow':
      delete state.rests.main;
      if (decision.flow.on === state.status || mayChoose(state, decision.flow.on, now))
        beginFlow(state, decision.flow, now);
      return;
    case 'status':
      if (decision.why !== undefined) announce(state, 'Warning', decision.why);
      if (mayChoose(state, decision.status, now)) moveTo(state, decision.status, decision.why);
      return;
    case 'idle': {
      const { unready } = decision;
      state.settled = 'idle';
      state.chosen = [];
      state.observedGeneration = decision.generation;
      forgetNotes(state);
      return rest(ended, PACES.idle, unready && { ...unready, isTrouble: unready.reason !== 'Waiting' });
    }
    case 'terminal':
      state.settled = 'terminal';
      return rest(ended, PACES.idle);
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
  hold(
    state,
    'SelectLoop',
    `status "${status}" was chosen ${SELECT_LOOP.times} times in a minute without effect; change the spec, or retry`,
    now,
  );
  return false;
}

/** Applies the outcome of a call that runs alongside the flow. */
function takeAside(ended: Ended, outcome: Outcome): void {
  const { state, slot, call, now } = ended;
  const { request } = call;
  if (request.op === 'observe') {
    remind(state, now);
    return rest(ended, state.standing.blocked === undefined ? PACES.observe : PACES.blocked);
  }
  if (request.op === 'settle') return rest(ended, PACES.trouble);
  delete state.rests[slot];
  if (request.op === 'mirror') {
    if (state.unwritten[0] === request.view.status) state.unwritten.shift();
    state.events = state.events.filter(({ key }) => !request.events.some((sent) => sent.key === key));
    state.written = digestOf(request.view);
    state.nextWriteAt =
      now + Math.min(MIRROR.maxMs, Math.max(MIRROR.minMs, MIRROR.perMs * (now - call.startedAt)));
  } else if (outcome.kind === 'confirmed') {
    state.judged = { rescue: outcome.rescue, refusal: refusalOf(state, outcome.rescue) };
    // Stop the flow until the result is written, so that the verb applies to the task that it was validated against.
    if (state.judged.refusal === undefined) cut(state);
  } else {
    const { judged } = state;
    if (judged !== undefined && judged.refusal === undefined && outcome.kind === 'done')
      steer(state, judged.rescue, now);
    delete state.judged;
    state.hints.shift();
  }
}

function remind(state: FlowState, now: number): void {
  const stuck = state.hold ?? Object.values(state.rests).find((one) => one?.why?.isTrouble === true)?.why;
  if (stuck === undefined || now - stuck.since > REMINDERS.everyMs * REMINDERS.times) return;
  if (now - Math.max(stuck.since, state.remindedAt ?? 0) < REMINDERS.everyMs) return;
  state.remindedAt = now;
  announce(state, 'Warning', stuck);
}
