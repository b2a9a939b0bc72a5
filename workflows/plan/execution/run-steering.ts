/** Applies users' requests in a run's parent workflow, or forwards them to its stages (O1.7, O2.5). */
import type { CancellationScope } from '@temporalio/workflow';
import type { Refusal } from '../../../api/core/refusal.js';
import {
  buildIntervention,
  parsePosition,
  stateChanged,
  UNCHANGED_MESSAGES,
} from '../../../api/plan/steering/request.js';
import type { SteerRequest, SteerResult } from '../../../api/plan/steering/request.js';
import { findSteerTarget, NOT_WHILE_UNDOING } from '../../../api/plan/steering/targets.js';
import type { StageStatus } from '../../../api/plan/types.js';
import type { StartGate } from '../../core/concurrency.js';
import type { AuditTrail } from '../audit-trail.js';
import type { RunInput, StageResult, StageSteering } from '../contract.js';
import { describeUserSkip } from '../stage/failure-decision.js';
import { isPauseOrResume, listenForRequests } from '../steer-requests.js';
import type { RequestListener } from '../steer-requests.js';

export interface RunSteeringSetup {
  input: RunInput;
  stages: readonly StageStatus[];
  /** Cancelling this scope ends a pause. */
  scope: CancellationScope;
  trail: AuditTrail;
  /** Signals a request to one running stage, or to all of them. */
  forward: (request: SteerRequest, stage?: number) => Promise<void>;
}

export interface RunSteering {
  /** Closed while a user has paused the run. */
  gate: StartGate;
  /** The fields for the input of a stage that starts now. */
  inputFor: (stage: number) => { steering: StageSteering };
  /** Records the results that a stage returned, and refuses the requests that it left without one. */
  stageEnded: (stage: number, result?: Pick<StageResult, 'interventions' | 'hasWaited'>) => void;
  /** The hold of a drill has begun. Returns whether a user has asked to end it. */
  beginHold: () => () => boolean;
  /** A rollback or the clean-up of a drill has begun. */
  beginUndo: () => void;
  beginFinally: () => void;
}

interface SteeringState extends RunSteeringSetup {
  listener: RequestListener;
  activity: { kind: 'running' | 'undoing' | 'closing' } | { kind: 'holding'; since: string };
  /** When the run was paused, if it is. */
  pausedAt: string | undefined;
  /** The skips for the stages that have not started, by stage. */
  skips: Map<number, Record<string, string>>;
  /** The requests that a stage has to answer, by stage. */
  forwarded: Map<number, SteerRequest[]>;
  /** Counts the waits for a person, and how many of them a read-back has followed (S14.12). */
  waits: { total: number; checked: number; atStart: Map<number, number> };
  /** Keeps the signals to the stages in order. */
  signals: Promise<void>;
}

export function createRunSteering(setup: RunSteeringSetup): RunSteering {
  const { input, scope, trail } = setup;
  const state: SteeringState = {
    ...setup,
    listener: listenForRequests({
      run: input.run,
      scope,
      handle: (request, isOutdated) => handleRequest(state, request, isOutdated),
    }),
    activity: { kind: 'running' },
    pausedAt: undefined,
    skips: new Map(),
    forwarded: new Map(),
    waits: { total: 0, checked: 0, atStart: new Map() },
    signals: Promise.resolve(),
  };
  return {
    gate: state.listener.gate,
    inputFor(stage) {
      const [handled, skips] = [state.listener.handledIds(), state.skips.get(stage)];
      const steering = { ...input.steering, ...(handled.length > 0 && { handled }), ...(skips && { skips }) };
      const { total, checked, atStart } = state.waits;
      atStart.set(stage, total);
      return { steering: { ...steering, givesUp: true, ...(checked < total && { hasWaited: true }) } };
    },
    stageEnded(stage, result) {
      const { waits } = state;
      if (result?.hasWaited === true) waits.total += 1;
      else if (result !== undefined) waits.checked = Math.max(waits.checked, waits.atStart.get(stage) ?? 0);
      for (const entry of result?.interventions ?? []) trail.record(entry);
      for (const request of state.forwarded.get(stage) ?? [])
        trail.record(
          buildIntervention(request, stateChanged('the stage ended before it received the request')),
        );
    },
    beginHold() {
      state.activity = { kind: 'holding', since: new Date().toISOString() };
      return () => state.activity.kind !== 'holding';
    },
    beginFinally() {
      state.activity = { kind: 'closing' };
    },
    beginUndo() {
      state.activity = { kind: 'undoing' };
    },
  };
}

function handleRequest(state: SteeringState, request: SteerRequest, isOutdated: boolean): void {
  const record = (outcome: SteerResult): void => state.trail.record(buildIntervention(request, outcome));
  const refusal = request.refusal ?? checkRequest(state, request, isOutdated);
  if (refusal !== undefined) return record(refusal);
  if (request.verb === 'clean-up') return record(endHold(state));
  if (isPauseOrResume(request)) {
    const outcome = switchPause(state, request);
    // A pause is reported only once every running stage has received it.
    return signalStages(state, request, undefined, () => record(outcome));
  }
  const index = parsePosition(request.at)?.stage ?? -1;
  if (state.stages[index]?.phase !== 'Running') return record(skipInLaterStage(state, request, index));
  state.forwarded.set(index, [...(state.forwarded.get(index) ?? []), request]);
  signalStages(state, request, index);
}

function signalStages(state: SteeringState, request: SteerRequest, stage?: number, sent?: () => void): void {
  state.signals = state.signals.then(() => state.forward(request, stage)).then(sent);
}

function checkRequest(
  { input, activity, scope }: SteeringState,
  { verb, verified, at }: SteerRequest,
  isOutdated: boolean,
): Refusal | undefined {
  if (isOutdated) return stateChanged('a later pause or resume was handled first');
  // An ordinary cancel does not reach a `finally` stage, so it could not end its pause.
  if (verb === 'pause' && activity.kind === 'closing')
    return stateChanged('a finally stage cannot be paused');
  if (verb === 'pause' && activity.kind !== 'running') return NOT_WHILE_UNDOING;
  if (verb === 'pause' && scope.consideredCancelled) return stateChanged('the run is being cancelled');
  if (!verified && input.steering?.requireAuthorization === true && (verb === 'retry' || verb === 'skip')) {
    return {
      reason: 'NotVerified',
      message: `the plan sets steering.requireAuthorization, but no admission webhook has verified the user of this ${verb}`,
    };
  }
  const isUndoing =
    input.run.operation === 'Revert' || activity.kind === 'undoing' || activity.kind === 'holding';
  return at !== undefined && isUndoing ? stateChanged(`${verb} does not apply to an undo`) : undefined;
}

function switchPause(state: SteeringState, { verb, time }: SteerRequest): SteerResult {
  const { pausedAt } = state;
  state.pausedAt = verb === 'pause' ? (pausedAt ?? time) : undefined;
  state.listener.setPaused(verb === 'pause');
  if (verb === 'pause') {
    const message = pausedAt === undefined ? 'no further action starts' : UNCHANGED_MESSAGES.pause;
    return { result: 'Applied', message };
  }
  if (pausedAt !== undefined) state.waits.total += 1;
  return pausedAt === undefined
    ? { result: 'Applied', message: UNCHANGED_MESSAGES.resume }
    : { result: 'Applied', message: 'the run continues', waitingSince: pausedAt };
}

function endHold(state: SteeringState): SteerResult {
  const { activity } = state;
  if (activity.kind !== 'holding') return stateChanged('the run is not holding the result of a drill');
  state.activity = { kind: 'undoing' };
  return { result: 'Applied', message: 'the clean-up starts', waitingSince: activity.since };
}

/** In a stage that is not running, only a pending action can be the target of a request. */
function skipInLaterStage(
  { stages, skips }: SteeringState,
  request: SteerRequest,
  stage: number,
): SteerResult {
  const target = findSteerTarget(stages[stage], request);
  if ('reason' in target) return target;
  if (target.kind !== 'pending') return stateChanged('the stage has ended');
  skips.set(stage, { ...skips.get(stage), [target.position]: describeUserSkip(request) });
  return { result: 'Applied', message: `action "${target.action.name}" is skipped in its turn` };
}
