/**
 * Failover and Relocate actions request a move from a DRPlacementControl once and then watch it (P15). The
 * DRPlacementControl's own workflow performs the move.
 */
import { NOTHING_TESTED } from '../../../../api/plan/drill/incomplete.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseDuration } from '../../../../api/core/duration.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { findRamenCondition, primaryClusterOf, isDrpcIdle } from '../../../../api/placement/control.js';
import {
  requestsMove,
  lastMoveOf,
  moveOf,
  moveStateOf,
  buildMovePatch,
  checkCanMoveBack,
  describeMove,
  describeDoubt,
  type PlacementMove,
  isEndOfTestStuck,
  buildRenewal,
  hasMoveBegun,
  isRequestHeld,
} from '../../../../api/placement/move.js';
import { wouldPromoteTest } from '../../../../api/placement/promotion.js';
import { findPrimaryOutage } from '../../../../api/placement/waits.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { asWarning } from '../../../../api/core/warning.js';
import { isSameRunsKey } from '../../../../api/plan/naming.js';
import {
  recordedPlanOf,
  type PlacementAction,
  type RecordedPlan,
} from '../../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { isConflict } from '../../../../kube/error.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import { problemFinding, type PreflightFinding } from '../../../core/finding.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isAutomaticUndo, refusalResult, interruptedUndoResult } from '../objects/object-action.js';
import { capturePriorState } from '../objects/object-perform.js';
import { loadRecordedState } from '../objects/object-undo-all.js';
import { openPlacementControl, type PlacementControlHandle, type PlacementWatchResult } from './control.js';
import { createEvacuationHandler } from './evacuation/handler.js';
import { findUnavailableClusters } from './evacuation/hub.js';
import {
  buildMoveAnnotations,
  WITHOUT_DATA,
  describeKeptTest,
  isTestMove,
  NOT_IN_A_DRILL,
  waitConditionOf,
  type PlacementHandler,
  goesOnWithoutData,
} from './settings.js';
import { findFailoverRisk, describeHeldLoss } from '../../../../api/placement/copy-risk.js';
import { lacksData } from '../../../../api/placement/peer-copy.js';
import { canWithdraw, leaveToSettle, withdrawMove } from './withdrawal.js';

/** A shared watch may need a moment to show the version that caused a conflict. */
const CONFLICT_PAUSE_MS = 200;
/** A workflow that has just passed its gate records its plan within this time. */
const PLAN_RECORD_MS = 2000;

/** An attempt and the move that it requests. */
interface MoveAttempt {
  attempt: Attempt;
  object: PlacementControlHandle;
  move: PlacementMove;
}

export function createPlacementHandler(action: PlacementAction, watches: WatchPool): PlacementHandler {
  const [single, evacuation] = [createSingleMoveHandler(action, watches), createEvacuationHandler(action)];
  const choose = (attempt: Attempt): PlacementHandler =>
    attempt.action.placement?.from === undefined ? single : evacuation;
  return {
    run: (attempt) => choose(attempt).run(attempt),
    undo: (attempt) => choose(attempt).undo(attempt),
    inspect: (attempt, options) => choose(attempt).inspect(attempt, options),
    settle: (attempt) => choose(attempt).settle(attempt),
    capture: (attempt) => choose(attempt).capture(attempt),
  };
}

function createSingleMoveHandler(action: PlacementAction, watches: WatchPool): PlacementHandler {
  const open = (attempt: Attempt): MoveAttempt => {
    const { cluster = '' } = attempt.action.placement ?? {};
    const move = {
      action,
      cluster: renderString(cluster, attempt.scope),
      dryRun: isTestMove(attempt),
    };
    return { attempt, object: openPlacementControl(attempt, watches), move };
  };
  return {
    run: (attempt) => run(open(attempt)),
    undo: (attempt) => undo(open(attempt)),
    inspect: (attempt) => preflightMove(open(attempt)),
    settle: async (attempt) => (isAutomaticUndo(attempt) ? interruptedUndoResult() : settle(open(attempt))),
    capture(attempt) {
      const { object, move } = open(attempt);
      const { apiVersion, kind, ...metadata } = object.key;
      return capturePriorState(
        [{ operation: 'Patch', object: { apiVersion, kind, metadata, spec: buildMovePatch(move) } }],
        attempt,
      );
    },
  };
}

const isRehearsedRelocate = ({ action, dryRun }: PlacementMove): boolean => action === 'Relocate' && dryRun;
const isAlreadyOnTarget = (control: DRPlacementControl, move: PlacementMove): boolean =>
  isDrpcIdle(control) && primaryClusterOf(control) === move.cluster && !move.dryRun;

const targetUnavailable = ({ object, move }: MoveAttempt): Refusal => ({
  reason: 'Unreachable',
  message: `${object.name} cannot run on ${move.cluster}, which the hub reports as unavailable`,
});

function checkPolicy({ attempt, object }: MoveAttempt): Refusal | undefined {
  const message = attempt.policy.refuseObject({ ...object.key, metadata: object.key }, 'Patch');
  return message === undefined ? undefined : { reason: 'PolicyRefused', message };
}

/**
 * Returns why the move must not be requested. A failover is requested even while another move is in progress, because
 * the placement workflow decides what it may interrupt (P9).
 */
function checkMoveAllowed(
  { attempt, object, move }: MoveAttempt,
  control: DRPlacementControl,
): Refusal | undefined {
  const refusal = checkPolicy({ attempt, object, move });
  if (refusal !== undefined) return refusal;
  const progressing = findRamenCondition(control, 'Progressing');
  const busy = `${object.name} is busy with ${describeMove(moveOf(control.spec))}: ${progressing?.message ?? ''}`;
  // A drill never interrupts a real move.
  const mustWait = move.action === 'Relocate' || attempt.task.run.fence !== undefined;
  if (mustWait && progressing?.status === 'True' && !(isRequestHeld(control) && move.action === 'Relocate'))
    return { reason: 'PlacementBusy', message: busy };
  // While paused, an edit would be treated as a user's decision (P13.4).
  if (progressing?.reason === 'Paused')
    return {
      reason: 'WaitForUser',
      message: `${object.name} is waiting for a user decision: ${progressing.message ?? ''}`,
    };
  return undefined;
}

/** A failover promotes a test only if its primary is lost, or the plan asks for that (P15.5). */
function awaitsEndOfTest({ attempt, move }: MoveAttempt, control: DRPlacementControl): boolean {
  if (move.action !== 'Failover' || move.dryRun || requestsMove(control.spec, move)) return false;
  const isOwnTest = isSameRunsKey(control.metadata.annotations?.[ANNOTATIONS.key], attempt.key);
  const isMeant =
    isOwnTest || attempt.action.placement?.acceptLoss === true || attempt.task.run.runMode === 'Emergency';
  return !isMeant && wouldPromoteTest(control, move.cluster) && findPrimaryOutage(control) === undefined;
}

const describeAwaitedTest = ({ object: { key } }: MoveAttempt): string =>
  `the failover waits until the test ends, because keeping its copy would discard what the primary has written since. Run "drover placement revert-test ${key.name} -n ${key.namespace}", or "promote" in its place`;

const waitForEndOfTest = (
  moveAttempt: MoveAttempt,
  control: DRPlacementControl,
): Promise<PlacementWatchResult> =>
  moveAttempt.object.watch(control, (now) =>
    awaitsEndOfTest(moveAttempt, now)
      ? { kind: 'moving', isStuck: true, message: describeAwaitedTest(moveAttempt) }
      : { kind: 'done' },
  );

const describePromotion = (plan: RecordedPlan | undefined): string =>
  `the test copy replaces production, and what ${plan?.home} wrote since its last sync before the test is lost`;

async function run(moveAttempt: MoveAttempt): Promise<AttemptResult> {
  const { attempt, object, move } = moveAttempt;
  if (isRehearsedRelocate(move))
    return { kind: 'succeeded', reason: NOTHING_TESTED, message: NOT_IN_A_DRILL };
  let control = await object.read();
  if (control === undefined)
    return refusalResult({ reason: 'NotFound', message: `${object.name} does not exist` });
  if (!object.hasRequested(control) && isAlreadyOnTarget(control, move)) {
    if (findPrimaryOutage(control) !== undefined) return refusalResult(targetUnavailable(moveAttempt));
    const placement = { from: move.cluster, to: move.cluster, phase: control.status?.phase ?? '' };
    return {
      kind: 'succeeded',
      message: `${object.name} is already on ${move.cluster}`,
      outputs: { placement },
    };
  }
  if (awaitsEndOfTest(moveAttempt, control)) {
    const waited = await waitForEndOfTest(moveAttempt, control);
    if (waited.kind === 'interrupted') return { kind: 'interrupted', effect: 'None' };
    if (waited.kind === 'failed') {
      const reason = waited.reason === 'Timeout' ? 'PlacementBusy' : waited.reason;
      return refusalResult({ reason, message: waited.message });
    }
    ({ control } = waited);
  }
  const renewal = object.hasRequested(control) ? undefined : buildRenewal(control, move, attempt.kube.now());
  const marks = buildMoveAnnotations(attempt, control, move);
  const annotations = (marks ?? renewal) && { ...marks, ...renewal };
  if (!object.hasRequested(control) && !requestsMove(control.spec, move)) {
    const refusal = checkMoveAllowed(moveAttempt, control);
    if (refusal !== undefined) return refusalResult(refusal);
    control = await object.requestMove(control, move, { annotations });
  } else if (annotations !== undefined && requestsMove(control.spec, move)) {
    // Another user has requested this move, or a new epoch may have forgotten the acceptance.
    const refusal = checkPolicy(moveAttempt);
    if (refusal !== undefined) return refusalResult(refusal);
    control = await object.requestMove(control, move, { annotations });
  }
  const until = waitConditionOf(attempt, move.action);
  const watched = await object.follow(control, move, until);
  if (
    watched.kind === 'failed' &&
    watched.reason === 'Timeout' &&
    canWithdraw(attempt, watched.control, move)
  ) {
    const state = moveStateOf(watched.control, move, until);
    return leaveToSettle(
      attempt,
      `the move did not begin in time${state.kind === 'done' ? '' : `: ${state.message}`}`,
    );
  }
  return toAttemptResult(moveAttempt, watched);
}

function toAttemptResult(moveAttempt: MoveAttempt, watched: PlacementWatchResult): AttemptResult {
  const outputs = outputsOf(moveAttempt, watched.control);
  switch (watched.kind) {
    case 'done': {
      const { attempt, object, move } = moveAttempt;
      const risk = findFailoverRisk(watched.control, move);
      if (risk?.isHeld === true && !goesOnWithoutData(attempt)) {
        const message = `${object.name} has started on ${move.cluster}, but ${risk.message}; ${describeHeldLoss(watched.control)}`;
        return { kind: 'failed', reason: WITHOUT_DATA, message, outputs, effect: 'Done' };
      }
      const plan = recordedPlanOf(watched.control);
      const loss = plan?.sequence === 'promote' ? describePromotion(plan) : risk?.message;
      const message = `${object.name} ${move.dryRun ? 'is being tested' : 'is running'} on ${move.cluster}`;
      return {
        kind: 'succeeded',
        outputs,
        message: loss === undefined ? message : `${message}; ${loss}`,
        ...(lacksData(risk) && { reason: WITHOUT_DATA }),
      };
    }
    case 'interrupted':
      return { kind: 'interrupted', outputs, effect: 'Done' };
    case 'failed':
      return { kind: 'failed', reason: watched.reason, message: watched.message, outputs, effect: 'Done' };
  }
}

function outputsOf({ attempt, move }: MoveAttempt, control: DRPlacementControl): ActionOutputs {
  const { phase = '', actionStartTime = '', actionDuration = '' } = control.status ?? {};
  const recorded = recordedPlanOf(control);
  const plan = recorded?.target === move.cluster ? recorded : undefined;
  const available = findRamenCondition(control, 'Available');
  const availableMs =
    Date.parse(available?.lastTransitionTime ?? '') - Date.parse(plan?.startedAt ?? actionStartTime);
  const durationMs = parseDuration(actionDuration);
  const lastGroupSyncTime = plan?.before.lastGroupSyncTime;
  return {
    ...(attempt.task.prior !== undefined && { priorRef: attempt.task.prior }),
    placement: {
      from: plan?.home ?? primaryClusterOf(control) ?? '',
      to: move.cluster,
      phase,
      ...(plan !== undefined &&
        available?.status === 'True' &&
        availableMs >= 0 && { availableSeconds: Math.round(availableMs / 1000) }),
      ...(plan !== undefined &&
        durationMs !== undefined && { durationSeconds: Math.round(durationMs / 1000) }),
      ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
    },
  };
}

/** A move that has begun goes on (P15.3). A request that is not visible may still be in flight. */
async function settle(moveAttempt: MoveAttempt): Promise<AttemptResult> {
  const { attempt, object, move } = moveAttempt;
  const control = await object.read();
  if (control !== undefined && (await withdrawMove(attempt, control, move))) {
    await sleep(PLAN_RECORD_MS);
    const now = await object.read();
    if (now === undefined || !hasMoveBegun(now, move))
      return {
        kind: 'failed',
        reason: 'Interrupted',
        message: `the request to ${object.name} was withdrawn`,
        effect: 'None',
      };
  }
  if (control === undefined || !object.hasRequested(control))
    return {
      kind: 'failed',
      reason: 'Interrupted',
      message: `${object.name} shows no request from this action`,
      effect: 'Unknown',
    };
  return {
    kind: 'failed',
    reason: 'Interrupted',
    message: `${object.name} received the request and continues in the background`,
    outputs: outputsOf(moveAttempt, control),
    effect: 'Done',
  };
}

/**
 * Ends a test, or relocates to the previous primary cluster. Never fails over, because that would lose writes (P15.3).
 */
async function undo({ attempt, object }: MoveAttempt): Promise<AttemptResult> {
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok) return refusalResult({ reason: recorded.reason, message: recorded.message });
  const [document] = recorded.state?.documents ?? [];
  const [before, intent] = [document?.object ?? undefined, document?.intent] as (
    | DRPlacementControl
    | undefined
  )[];
  const nothing: AttemptResult = {
    kind: 'skipped',
    reason: 'NothingToUndo',
    message: `this action has not moved ${object.name}`,
  };
  if (before === undefined || intent === undefined) return nothing;
  // Uses the move as it was rendered for the forward run, whether or not that was a Drill.
  const forward = { ...moveOf(intent.spec), dryRun: intent.spec.dryRun === true };
  const previousPrimary = primaryClusterOf(before);
  if (
    previousPrimary === undefined ||
    previousPrimary === forward.cluster ||
    requestsMove(before.spec, forward)
  )
    return nothing;
  const control = await object.read();
  if (control === undefined)
    return refusalResult({ reason: 'NotFound', message: `${object.name} no longer exists` });
  const back: PlacementMove = forward.dryRun
    ? lastMoveOf(before)
    : { action: 'Relocate', cluster: previousPrimary, dryRun: false };
  const isWithdrawn =
    requestsMove(control.spec, lastMoveOf(before)) &&
    hasMoveBegun(control, lastMoveOf(before)) &&
    !forward.dryRun &&
    !requestsMove(control.spec, back);
  if (!object.hasRequested(control) && (isAlreadyOnTarget(control, back) || isWithdrawn)) return nothing;
  const moveBack = { attempt, object, move: back };
  return requestsMove(control.spec, back)
    ? followMoveBack(moveBack, control)
    : requestMoveBack(moveBack, control, forward);
}

/** Gives up on the end of a test once that is stuck, because the real failover needs the plan's lock (P15.3). */
async function followMoveBack(moveBack: MoveAttempt, control: DRPlacementControl): Promise<AttemptResult> {
  const { object, move } = moveBack;
  const watched = await object.watch(control, (now) => {
    const state = moveStateOf(now, move, 'Completed');
    const isHeld = state.kind === 'moving' && isEndOfTestStuck(now);
    return isHeld ? { kind: 'failed', reason: 'PeerNotReady', message: state.message } : state;
  });
  return toAttemptResult(moveBack, watched);
}

async function requestMoveBack(
  moveBack: MoveAttempt,
  control: DRPlacementControl,
  forward: PlacementMove,
): Promise<AttemptResult> {
  const { attempt, object, move: back } = moveBack;
  const unavailable = forward.dryRun ? await findUnavailableClusters(attempt, [control], [back.cluster]) : [];
  const ready = await object.watch(control, (now) => checkCanMoveBack(now, forward));
  if (ready.kind === 'interrupted') return { kind: 'interrupted', effect: 'None' };
  // A real move has replaced the test of a fenced drill, so nothing is left to end.
  if (ready.kind === 'failed' && ready.reason === 'Superseded' && attempt.task.run.fence !== undefined)
    return { kind: 'skipped', reason: 'NothingToUndo', message: ready.message };
  if (ready.kind === 'failed')
    return refusalResult({
      reason: ready.reason === 'Timeout' ? 'PeerNotReady' : ready.reason,
      message: ready.message,
    });
  // Waiting for the cluster could hold the plan's lock, which the real failover needs.
  if (unavailable.length > 0)
    return refusalResult({
      reason: 'PeerNotReady',
      message: `${object.name}: ${describeKeptTest(back.cluster)}`,
    });
  // The undo must not overwrite a move that was requested after the check.
  const { resourceVersion } = ready.control.metadata;
  return object.requestMove(ready.control, back, { resourceVersion }).then(
    (requested) => followMoveBack(moveBack, requested),
    (error: unknown) => {
      if (!isConflict(error)) throw error;
      return sleep(CONFLICT_PAUSE_MS).then(() => undo(moveBack));
    },
  );
}

function describeTestDoubt(moveAttempt: MoveAttempt, control: DRPlacementControl): string | undefined {
  const { action, cluster, dryRun } = moveAttempt.move;
  if (action !== 'Failover' || dryRun || !wouldPromoteTest(control, cluster)) return undefined;
  return awaitsEndOfTest(moveAttempt, control)
    ? describeAwaitedTest(moveAttempt)
    : describePromotion(recordedPlanOf(control));
}

async function preflightMove(moveAttempt: MoveAttempt): Promise<PreflightFinding> {
  const { object, move } = moveAttempt;
  const ok = (message: string): PreflightFinding => ({ level: 'ok', reason: 'Accepted', message });
  if (isRehearsedRelocate(move)) return ok(NOT_IN_A_DRILL);
  const control = await object.read();
  if (control === undefined)
    return {
      ...problemFinding({ reason: 'NotFound', message: `${object.name} does not exist` }),
      object: object.key,
    };
  if ((await findUnavailableClusters(moveAttempt.attempt, [control], [move.cluster])).length > 0)
    return problemFinding(targetUnavailable(moveAttempt));
  if (isAlreadyOnTarget(control, move) || requestsMove(control.spec, move))
    return ok(`${object.name} is already on ${move.cluster}, or is moving there`);
  const refusal = checkMoveAllowed(moveAttempt, control);
  if (refusal !== undefined) return problemFinding(refusal);
  await object.requestMove(control, move, {
    dryRun: true,
    annotations: buildMoveAnnotations(moveAttempt.attempt, control, move),
  });
  const doubt = describeTestDoubt(moveAttempt, control) ?? describeDoubt(control, move);
  return doubt === undefined
    ? ok(
        `${object.name} would accept ${describeMove(move)}; last sync ${control.status?.lastGroupSyncTime ?? 'not known'}`,
      )
    : {
        level: 'warning',
        reason: 'NotChecked',
        message: asWarning('PlacementDoubt', `${object.name}: ${doubt}`),
      };
}
