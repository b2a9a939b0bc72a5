/** Drops and reverses plans (P9). */
import { outlineOf } from '../../../api/placement/steps.js';
import type { PlacementContext } from '../context-types.js';
import { clearWait, recordPlacementAnnotations, queuePlacementEvent } from '../context.js';
import { writePlacementObject } from '../writes.js';
import { vrgWorkOf } from '../facts.js';
import { RECORDED_ANNOTATIONS, atStep, stepNameOf } from './plan.js';
import { beginPlan, isDecisionGone, releaseClaims, enterStep, archivePlan, stepIndexOf } from './planning.js';
import { findUsedRequests } from '../requests/used-requests.js';
import type { RunningPlan, PlacementIntent } from '../state.js';
import type { RecordedPlan } from '../contract.js';

const IN_PLACE_ACTIONS = {
  deploy: 'Deploy',
  failoverHome: 'Failover',
  relocateHome: 'Relocate',
  relocate: 'Relocate',
} as const;

/**
 * Begins an unrequested plan that completes the application's setup on its current cluster. `relocate` does this by way
 * of Secondary.
 */
export async function beginPlanInPlace(
  placement: PlacementContext,
  home: string,
  sequence: keyof typeof IN_PLACE_ACTIONS,
): Promise<void> {
  const { state, effects } = placement;
  const { handled, settled } = state;
  const intent = {
    generation: effects.desired().generation,
    action: IN_PLACE_ACTIONS[sequence],
    to: home,
    dryRun: false,
  };
  await beginPlan(placement, { sequence, intent, home });
  if (sequence === 'relocate') await reverseRelocate(placement, intent);
  state.handled = handled;
  state.settled = settled ?? intent;
}

/** Drops a plan that has made no lasting change, and resumes the plan that it replaced, if any (P9, I5). */
export async function dropPlan(placement: PlacementContext): Promise<boolean> {
  const { state } = placement;
  const { running } = state;
  if (running === undefined) return true;
  const { home } = running.record;
  queuePlacementEvent(
    placement,
    'Normal',
    'DRPCRequestSuperseded',
    `plan ${running.record.plan} was dropped`,
  );
  await releaseClaims(placement, running);
  if (running.base !== undefined) {
    archivePlan(placement, running, 'Dropped');
    await resume(placement, running);
    return true;
  }
  const isFlagged = state.written[home]?.prepareForFinalSync === true || prepared(placement, home);
  if (isFlagged && !isDecisionGone(placement, running)) {
    const want = {
      replicationState: 'primary' as const,
      prepareForFinalSync: false,
      runFinalSync: false,
      dryRun: false,
      action: running.record.before.lastAction ?? ('' as const),
    };
    const result = await writePlacementObject(
      placement,
      { kind: 'vrg', cluster: home, want },
      `clear prepareForFinalSync on ${home}`,
    );
    if (result.kind !== 'done') return false;
    // A sync that was already running may have completed since R2.
    if (state.volSync !== undefined) state.volSync.stopped = { cluster: home, at: placement.effects.now() };
  }
  archivePlan(placement, running, 'Dropped');
  delete state.running;
  clearWait(placement);
  const { settled, shown } = running.before;
  state.shown = { ...shown };
  if (settled === undefined) delete state.settled;
  else state.settled = settled;
  state.last = { ...running.record, done: 'Dropped' };
  await recordPlacementAnnotations(placement, {
    [RECORDED_ANNOTATIONS.plan]: JSON.stringify(state.last),
    ...(running.record.dryRun && { [RECORDED_ANNOTATIONS.test]: null }),
  });
  return true;
}

const prepared = ({ obs }: PlacementContext, home: string): boolean =>
  obs !== undefined && vrgWorkOf(obs, home)?.prepareForFinalSync === true;

/** Resumes a replaced plan under a new number. */
async function resume(placement: PlacementContext, dropped: RunningPlan): Promise<void> {
  const { state, effects } = placement;
  const { base } = dropped;
  if (base === undefined) return;
  const now = effects.now();
  state.plan += 1;
  state.writes = 0;
  const { settled } = dropped.before;
  if (settled !== undefined) state.settled = settled;
  const renumbered = {
    ...base,
    record: { ...base.record, plan: state.plan, fence: state.fence, used: dropped.record.used },
    since: now,
  };
  delete renumbered.isBack;
  // The proof must carry the new plan number, so the step restarts. It detects work that is already done.
  const name = stepNameOf(base);
  const index =
    base.isBack === true && outlineOf(name).cleansOldPrimary ? stepIndexOf(base.record, 'F8') : base.index;
  state.shown = { ...dropped.before.shown };
  const restarted = atStep({ ...renumbered, steps: renumbered.steps.slice(0, -1) }, index, now);
  // The gate of R3 needs a Secondary target, but that of a reversed relocation is its source.
  const isTurned = outlineOf(name).clearsDecision === true && base.record.home === base.record.target;
  const skipsGate = isTurned && effects.isPatched('placement-resumes-turned');
  enterStep(placement, skipsGate ? { ...restarted, part: 'write' } : restarted);
  await recordPlacementAnnotations(placement, {
    [RECORDED_ANNOTATIONS.plan]: JSON.stringify(renumbered.record),
  });
}

/** Reverses a relocate: it finishes R5, then runs R6 to R8 with the source cluster as its target (P9.2). */
export async function reverseRelocate(placement: PlacementContext, intent: PlacementIntent): Promise<void> {
  const { state, effects } = placement;
  const { running } = state;
  if (running === undefined) return;
  const { home, startedAt, copy, volSync } = running.record;
  const now = effects.now();
  // The source forgets its last sync when it is promoted again, but the peer keeps its copy (P29.1).
  const isWhole = copy?.kind !== 'Incomplete' && volSync === undefined;
  const before: RecordedPlan['before'] = {
    ...running.record.before,
    ...(isWhole && { copyOrigin: { cause: 'relocation', at: startedAt } }),
  };
  // The record loses its target, and a sync must not make that move again (P9.6).
  const used = findUsedRequests(placement);
  const reversed: RunningPlan = {
    ...running,
    record: {
      ...running.record,
      before,
      used,
      target: home,
      action: intent.action,
      generation: intent.generation,
    },
  };
  state.settled = intent;
  state.handled = Math.max(state.handled, intent.generation);
  delete placement.request;
  queuePlacementEvent(
    placement,
    'Normal',
    'DRPCTurned',
    `plan ${running.record.plan} is returning to ${home}, which is demoted to Secondary first`,
  );
  const name = stepNameOf(running);
  // R3 is read back first, because the decision must be gone before the volumes can be demoted.
  if (outlineOf(name).clearsDecision && running.part === 'proof') state.running = reversed;
  else if (outlineOf(name).source === 'running') {
    const index = stepIndexOf(reversed.record, 'R3');
    enterStep(placement, { ...atStep(reversed, index, now), part: 'write' });
  } else if (outlineOf(name).runsFinalSync)
    enterStep(placement, atStep(reversed, stepIndexOf(reversed.record, 'R5'), now));
  else state.running = reversed;
  await recordPlacementAnnotations(placement, {
    [RECORDED_ANNOTATIONS.plan]: JSON.stringify(reversed.record),
  });
}

/** Reverses a failover: holds F8 and F9, and makes the source's manifest a plain primary again (P9). */
export async function reverseFailover(placement: PlacementContext): Promise<void> {
  const { state, effects } = placement;
  const { running } = state;
  if (running === undefined) return;
  const { home, target } = running.record;
  const back: RunningPlan = { ...running, isBack: true };
  state.running =
    outlineOf(stepNameOf(running)).cleansOldPrimary === 'release'
      ? atStep(back, stepIndexOf(running.record, 'F8'), effects.now())
      : back;
  queuePlacementEvent(
    placement,
    'Normal',
    'DRPCTurned',
    `plan ${running.record.plan} is returning from ${target} to ${home}`,
  );
  const { replicationState, prepareForFinalSync } = state.written[home] ?? {};
  // F1 refuses a primary with the flag of a replaced relocation, and F8, which would remove it, is held.
  const isFlagged = prepareForFinalSync === true && effects.isPatched('placement-clears-flag-on-reversal');
  if (replicationState !== 'secondary' && !isFlagged) return;
  const want = {
    replicationState: 'primary' as const,
    prepareForFinalSync: false,
    runFinalSync: false,
    dryRun: false,
    action: 'Failover' as const,
  };
  const result = await writePlacementObject(
    placement,
    { kind: 'vrg', cluster: home, want },
    `promote ${home} again`,
  );
  if (result.kind !== 'done' && state.running !== undefined) {
    // The next reconcile retries.
    delete state.running.isBack;
  }
}

/** Cancels a reversal that is no longer requested, so that the plan continues to its target. */
export function cancelReversal({ state, effects }: PlacementContext): void {
  const { running } = state;
  if (running?.isBack !== true) return;
  const { isBack: _, ...forward } = running;
  const name = stepNameOf(running);
  state.running =
    outlineOf(name).cleansOldPrimary === 'demote' ? atStep(forward, running.index, effects.now()) : forward;
}
