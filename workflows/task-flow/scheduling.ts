/** Decides which activities the workflow schedules next. */
import type { FlowCall, FlowRequest } from './contract.js';
import { endBackoff, SETTLE_MS } from './progress.js';
import { flowPositionOf, runningStrands, slotOf, currentStepOf } from './state.js';
import type { FlowRun, FlowState, CallSlot } from './state.js';
import { handleFlowDeletion } from './steering.js';
import { flowViewDigest, nextFlowView } from './view.js';

/** A call that the workflow wants to schedule. */
export interface PlannedCall {
  slot: CallSlot;
  request: FlowRequest;
  notBefore?: number;
}

/**
 * Finds the calls that are due and records them as in progress.
 *
 * @returns those calls, and the time to check again if nothing happens earlier
 */
export function takeDueCalls(state: FlowState, now: number): { due: PlannedCall[]; nextAt: number } {
  handleFlowDeletion(state);
  const { run } = state;
  const backoffEnd = mayWork(state) ? (run?.retryAt ?? Infinity) : Infinity;
  if (run !== undefined && backoffEnd <= now) endBackoff(state, run, now);
  const due: PlannedCall[] = [];
  let nextAt = backoffEnd > now ? backoffEnd : Infinity;
  for (const planned of [
    ...planWork(state, now),
    ...planObservation(state),
    ...planRescue(state),
    ...planMirror(state),
  ]) {
    if (state.calls[planned.slot] !== undefined) continue;
    const at = dueAt(state, planned);
    if (at > now) {
      nextAt = Math.min(nextAt, at);
      continue;
    }
    state.calls[planned.slot] = { request: planned.request, startedAt: now, wakes: state.wakes };
    if (planned.request.op === 'mirror') delete state.needsRepair;
    due.push(planned);
  }
  for (const strand of runningStrands(run)) {
    if (due.some(({ slot }) => run !== undefined && slot === slotOf(run, strand))) strand.isOpen = true;
  }
  return { due, nextAt };
}

/** Builds the argument of the activity that executes a request. */
export function buildFlowCall(state: FlowState, object: FlowCall['object'], request: FlowRequest): FlowCall {
  const { status, standing, spec, notes, interrupted, takenUp, statusGeneration } = state;
  return { object, request, status, standing, spec, notes, interrupted, takenUp, statusGeneration };
}

function dueAt(state: FlowState, { slot, notBefore = 0 }: PlannedCall): number {
  const rest = state.rests[slot];
  if (rest === undefined || state.urgentWake > rest.wakes) return notBefore;
  return Math.max(notBefore, state.wakes > rest.wakes ? rest.notBefore : rest.until);
}

const hasAcceptedRescue = ({ judged }: FlowState): boolean =>
  judged !== undefined && judged.refusal === undefined;

const mayWork = (state: FlowState): boolean =>
  state.standing.blocked === undefined && state.hold === undefined && !hasAcceptedRescue(state);

function planWork(state: FlowState, now: number): PlannedCall[] {
  const main = (request: FlowRequest): PlannedCall[] => [{ slot: 'main', request }];
  const { run } = state;
  if (Object.values(state.calls).some((call) => call?.isCut === true)) return [];
  const [unsettled] = state.unsettled;
  if (unsettled !== undefined) {
    unsettled.until ??= now + SETTLE_MS;
    return [{ slot: 'settle', request: { op: 'settle', place: unsettled.place, timeoutMs: SETTLE_MS } }];
  }
  if (!state.isOpen) return state.hold === undefined && !hasAcceptedRescue(state) ? main({ op: 'open' }) : [];
  if (!mayWork(state)) return [];
  if (state.ending !== undefined) return isStatusWritten(state) ? main({ op: 'release' }) : [];
  if (run === undefined) return main({ op: 'decide' });
  if (state.unwritten.length > 0) return [];
  const { flow } = run;
  if (run.asksOnCut === true) return main({ op: 'onCut', flow: flow.name });
  if (run.retryAt !== undefined) return [];
  if (flow.takes && !run.hasAcquired) return main({ op: 'acquire' });
  return planFlowWork(state, run, now).map((planned) => ({ ...planned, notBefore: state.quietUntil }));
}

function planFlowWork(state: FlowState, run: FlowRun, now: number): PlannedCall[] {
  const { flow, strands } = run;
  if (flow.hasPlan && run.plannedFor === undefined)
    return [{ slot: 'main', request: { op: 'plan', flow: flow.name, previous: run.plan } }];
  if (strands === undefined)
    return [{ slot: 'main', request: { op: 'items', place: flowPositionOf(state, run) } }];
  if (!strands.some(({ phase }) => phase === 'failed')) {
    const task = flow.tasks[run.index];
    const freeSlots = (task?.sort === 'each' ? task.parallel : 1) - runningStrands(run).length;
    for (const strand of strands.filter(({ phase }) => phase === 'pending').slice(0, freeSlots))
      strand.phase = 'running';
  }
  return runningStrands(run).flatMap((strand): PlannedCall[] => {
    const step = currentStepOf(run, strand);
    if (step === undefined) return [];
    strand.deadline ??= Math.max(now, state.quietUntil) + step.deadlineMs;
    const op = step.sort === 'wait' ? 'until' : 'run';
    return [
      {
        slot: slotOf(run, strand),
        request: { op, place: flowPositionOf(state, run, strand), timeoutMs: step.timeoutMs },
      },
    ];
  });
}

/**
 * While `decide` is not being called, `observe` keeps the status current and detects a pause, a resume or a deletion.
 */
function planObservation(state: FlowState): PlannedCall[] {
  const isNeeded =
    state.run !== undefined ||
    state.hold !== undefined ||
    (state.isOpen && state.standing.blocked !== undefined);
  return isNeeded ? [{ slot: 'observe', request: { op: 'observe' } }] : [];
}

function planRescue({ hints: [hint], judged, isOpen, hold }: FlowState): PlannedCall[] {
  if (hint === undefined || (!isOpen && hold === undefined)) return [];
  return [
    {
      slot: 'rescue',
      request:
        judged === undefined ? { op: 'confirm', hint } : { op: 'answer', hint, refusal: judged.refusal },
    },
  ];
}

const isStatusWritten = (state: FlowState): boolean =>
  state.unwritten.length === 0 &&
  state.events.length === 0 &&
  state.needsRepair !== true &&
  state.written === flowViewDigest(nextFlowView(state));

function planMirror(state: FlowState): PlannedCall[] {
  if (state.status === '' || state.calls.mirror !== undefined || isStatusWritten(state)) return [];
  // While another controller is in charge, that controller owns the status.
  if (state.standing.blocked?.reason === 'OriginalControllerRunning') return [];
  // A new status is written together with its observed fields and its flow.
  if (!state.wasAsked && state.ending === undefined && state.unsettled.length === 0 && mayWork(state))
    return [];
  const view = nextFlowView(state);
  const isRepair = state.needsRepair === true && state.written === flowViewDigest(view);
  const isUrgent =
    state.unwritten.length > 0 || state.run === undefined || state.needsRepair === true || !mayWork(state);
  return [
    {
      slot: 'mirror',
      request: { op: 'mirror', view, events: state.events, isRepair },
      notBefore: isUrgent ? 0 : state.nextWriteAt,
    },
  ];
}
