/**
 * Failover and Relocate actions request a move from a DRPlacementControl once and then watch it (P15). The
 * DRPlacementControl's own workflow performs the move.
 */
import { parseDuration } from '../../../../api/core/duration.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { conditionOf, homeOf, isAtRest } from '../../../../api/placement/control.js';
import {
  asksFor,
  lastMoveOf,
  moveOf,
  specFor,
  wordsOf,
  type Move,
  type MoveState,
} from '../../../../api/placement/move.js';
import { planOf, type PlacementAction } from '../../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import { problem, untried, type Finding } from '../../../core/finding.js';
import type { Attempt, AttemptResult, Handler } from '../../attempt/handler.js';
import { isAutomaticUndo, refused, settleUndo } from '../objects/object-action.js';
import { captureAll } from '../objects/object-perform.js';
import { recordedState } from '../objects/object-undo-all.js';
import { openControl, type Control, type Watched } from './control.js';

/** An attempt and the move that it requests. */
interface Moving {
  attempt: Attempt;
  object: Control;
  move: Move;
}

const NOT_IN_A_DRILL = 'a Drill does not relocate';

export function createPlacementHandler(
  action: PlacementAction,
  watches: WatchPool,
): Handler & Required<Pick<Handler, 'capture' | 'look'>> {
  const open = (attempt: Attempt): Moving => {
    const { cluster = '', dryRun = false } = attempt.action.placement ?? {};
    const move = {
      action,
      cluster: renderString(cluster, attempt.scope),
      dryRun: dryRun || attempt.task.run.runMode === 'Drill',
    };
    return { attempt, object: openControl(attempt, watches), move };
  };
  return {
    run: (attempt) => run(open(attempt)),
    undo: (attempt) => undo(open(attempt)),
    look: (attempt) => look(open(attempt)),
    settle: async (attempt) => (isAutomaticUndo(attempt) ? settleUndo() : settle(open(attempt))),
    capture(attempt) {
      const { object, move } = open(attempt);
      const { apiVersion, kind, ...metadata } = object.key;
      return captureAll(
        [{ operation: 'Patch', object: { apiVersion, kind, metadata, spec: specFor(move) } }],
        attempt,
      );
    },
  };
}

const isRehearsedRelocate = ({ action, dryRun }: Move): boolean => action === 'Relocate' && dryRun;
const isThereAlready = (control: DRPlacementControl, move: Move): boolean =>
  isAtRest(control) && homeOf(control) === move.cluster && !move.dryRun;

/**
 * Returns why the move must not be requested. A failover is requested even while another move is in progress, because
 * the placement workflow decides what it may interrupt (P9).
 */
function refusalOf({ attempt, object, move }: Moving, control: DRPlacementControl): Refusal | undefined {
  const message = attempt.policy.refuseObject({ ...object.key, metadata: object.key }, 'Patch');
  if (message !== undefined) return { reason: 'PolicyRefused', message };
  const progressing = conditionOf(control, 'Progressing');
  const busy = `${object.name} is busy with ${wordsOf(moveOf(control.spec))}: ${progressing?.message ?? ''}`;
  if (move.action === 'Relocate' && progressing?.status === 'True')
    return { reason: 'PlacementBusy', message: busy };
  // While paused, an edit would be treated as a user's decision (P13.4).
  if (progressing?.reason === 'Paused')
    return {
      reason: 'WaitForUser',
      message: `${object.name} is waiting for a user decision: ${progressing.message ?? ''}`,
    };
  return undefined;
}

async function run(moving: Moving): Promise<AttemptResult> {
  const { attempt, object, move } = moving;
  if (isRehearsedRelocate(move)) return { kind: 'succeeded', message: NOT_IN_A_DRILL };
  let control = await object.read();
  if (control === undefined) return refused({ reason: 'NotFound', message: `${object.name} does not exist` });
  if (!object.hasAsked(control) && isThereAlready(control, move)) {
    const placement = { from: move.cluster, to: move.cluster, phase: control.status?.phase ?? '' };
    return {
      kind: 'succeeded',
      message: `${object.name} is already on ${move.cluster}`,
      outputs: { placement },
    };
  }
  if (!object.hasAsked(control) && !asksFor(control.spec, move)) {
    const refusal = refusalOf(moving, control);
    if (refusal !== undefined) return refused(refusal);
    control = await object.ask(control, move);
  }
  const until = attempt.action.placement?.until ?? (move.action === 'Failover' ? 'Available' : 'Completed');
  return resultOf(moving, await object.follow(control, move, until));
}

function resultOf(moving: Moving, watched: Watched): AttemptResult {
  const outputs = outputsOf(moving, watched.control);
  switch (watched.kind) {
    case 'done':
      return {
        kind: 'succeeded',
        outputs,
        message: `${moving.object.name} ${moving.move.dryRun ? 'is being tested' : 'is running'} on ${moving.move.cluster}`,
      };
    case 'interrupted':
      return { kind: 'interrupted', outputs, effect: 'Done' };
    case 'failed':
      return { kind: 'failed', reason: watched.reason, message: watched.message, outputs, effect: 'Done' };
  }
}

function outputsOf({ attempt, move }: Moving, control: DRPlacementControl): ActionOutputs {
  const { phase = '', actionStartTime = '', actionDuration = '' } = control.status ?? {};
  const recorded = planOf(control);
  const plan = recorded?.target === move.cluster ? recorded : undefined;
  const available = conditionOf(control, 'Available');
  const availableMs =
    Date.parse(available?.lastTransitionTime ?? '') - Date.parse(plan?.startedAt ?? actionStartTime);
  const durationMs = parseDuration(actionDuration);
  const lastGroupSyncTime = plan?.before.lastGroupSyncTime;
  return {
    ...(attempt.task.prior !== undefined && { priorRef: attempt.task.prior }),
    placement: {
      from: plan?.home ?? homeOf(control) ?? '',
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

/** Only the watch has ended (P15.3). A request that is not visible may still be in flight. */
async function settle(moving: Moving): Promise<AttemptResult> {
  const { object } = moving;
  const control = await object.read();
  if (control === undefined || !object.hasAsked(control))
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
    outputs: outputsOf(moving, control),
    effect: 'Done',
  };
}

/**
 * Ends a test, or relocates to the previous primary cluster. Never fails over, because that would lose writes (P15.3).
 */
async function undo({ attempt, object }: Moving): Promise<AttemptResult> {
  const recorded = await recordedState(attempt);
  if (!recorded.ok) return refused({ reason: recorded.reason, message: recorded.message });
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
  const home = homeOf(before);
  if (home === undefined || home === forward.cluster || asksFor(before.spec, forward)) return nothing;
  let control = await object.read();
  if (control === undefined)
    return refused({ reason: 'NotFound', message: `${object.name} no longer exists` });
  const back: Move = forward.dryRun
    ? lastMoveOf(before)
    : { action: 'Relocate', cluster: home, dryRun: false };
  if (!object.hasAsked(control) && isThereAlready(control, back)) return nothing;
  if (!asksFor(control.spec, back)) {
    const ready = await object.watch(control, (now) => mayGoBack(now, forward));
    if (ready.kind === 'interrupted') return { kind: 'interrupted', effect: 'None' };
    if (ready.kind === 'failed')
      return refused({
        reason: ready.reason === 'Timeout' ? 'PeerNotReady' : ready.reason,
        message: ready.message,
      });
    control = await object.ask(ready.control, back);
  }
  return resultOf({ attempt, object, move: back }, await object.follow(control, back, 'Completed'));
}

function mayGoBack(control: DRPlacementControl, forward: Move): MoveState {
  const asked = moveOf(control.spec);
  if (asked.cluster !== forward.cluster || asked.dryRun !== forward.dryRun)
    return {
      kind: 'failed',
      reason: 'Superseded',
      message: `${wordsOf(asked)} has been requested since`,
    };
  if (forward.dryRun || conditionOf(control, 'PeerReady')?.status === 'True') return { kind: 'done' };
  return {
    kind: 'moving',
    isStuck: true,
    message: `its peer is not ready; ${conditionOf(control, 'Progressing')?.message ?? ''}`,
  };
}

async function look(moving: Moving): Promise<Finding> {
  const { object, move } = moving;
  const ok = (message: string): Finding => ({ level: 'ok', reason: 'Accepted', message });
  if (isRehearsedRelocate(move)) return ok(NOT_IN_A_DRILL);
  const control = await object.read();
  if (control === undefined) return untried(`${object.name} does not exist yet`);
  if (isThereAlready(control, move) || asksFor(control.spec, move))
    return ok(`${object.name} is already on ${move.cluster}, or is moving there`);
  const refusal = refusalOf(moving, control);
  if (refusal !== undefined) return problem(refusal);
  await object.ask(control, move, { dryRun: true });
  const lacking = ['PeerReady', 'Protected']
    .map((type) => conditionOf(control, type))
    .find((condition) => condition?.status !== 'True');
  return lacking === undefined
    ? ok(
        `${object.name} would accept ${wordsOf(move)}; last sync ${control.status?.lastGroupSyncTime ?? 'not known'}`,
      )
    : {
        level: 'warning',
        reason: 'NotChecked',
        message: `${object.name} is not ${lacking.type}: ${lacking.message ?? lacking.reason}`,
      };
}
