/** The behavior of a placement whose adoption is paused (P13.4). */
import { lastVrgOf, type PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf, hasFinalSyncFlag, isSecondaryProven, foundVrgOf } from '../facts.js';
import {
  clearWait,
  applyObservation,
  recordWait,
  mirrorPlacementStatus,
  placementTimesFor,
  queuePlacementEvent,
} from '../context.js';
import type { PlacementContext } from '../context-types.js';
import { expectedTokensOf } from '../moves/plan.js';
import { beginPlan, archivePlan } from '../moves/planning.js';
import { checkRequestGate } from '../requests/request-gates.js';
import { findSourceCluster, placementIntentOf } from '../requests/requests.js';
import { beginPlanInPlace } from '../moves/reverse-plan.js';
import type { PlacementIntent } from '../state.js';
import { buildRequestContext, noteHeldRequest } from '../requests/held-request.js';
import { warningEvent } from '../../../api/core/warning.js';

/** Reports the reason for the pause in status. */
export function reportPaused(placement: PlacementContext): void {
  const { state, effects } = placement;
  if (state.paused === undefined) return;
  const { answer, message, reason, remedy, since } = state.paused;
  const observedGeneration = effects.desired().generation;
  state.observed = Math.max(state.observed, observedGeneration);
  delete state.trouble;
  const isAllowed = answer === 'AllowFailover';
  const status = isAllowed && remedy === undefined ? 'True' : 'False';
  state.shown = {
    ...state.shown,
    ...(isAllowed && { phase: 'WaitForUser' }),
    progression: 'Paused',
    available: { status, reason: isAllowed ? 'WaitForUser' : 'Paused', message, observedGeneration },
    peerReady: { status, reason: 'Paused', message, observedGeneration },
  };
  if (placement.heldDeletion !== undefined)
    recordWait(placement, { ...placement.heldDeletion, isFinal: true }, 0);
  else if (reason === undefined) delete state.stuck;
  else {
    const waiting = {
      reason,
      awaited: 'an administrator intervenes',
      seen: message,
      bound: 'none' as const,
      since,
    };
    recordWait(placement, { ...waiting, step: 'pause', plan: state.plan, isFinal: true }, 0);
  }
  mirrorPlacementStatus(placement);
}

/** Waits for a manual request or for the state of the clusters to change (P13.4). */
export async function reconcilePaused(placement: PlacementContext): Promise<void> {
  const { state, effects } = placement;
  const { paused } = state;
  if (paused === undefined) return;
  const desired = effects.desired();
  const intent = placementIntentOf(desired, state);
  if (placement.request?.advice !== undefined && placement.request.generation !== desired.generation)
    delete placement.request;
  if (intent?.action === 'Failover' && (paused.word || desired.generation > paused.generation)) {
    if (await failoverAfterPause(placement, intent)) return;
  }
  const isSuperseded = paused.reason === 'Superseded' && !paused.word;
  reportPaused(placement);
  await effects.checkpoint(state, false);
  await effects.wait(placementTimesFor(placement).repair);
  // A plan with a higher fence is left alone until the user requests a retry.
  if (!isSuperseded) placement.mustAdopt = true;
}

async function failoverAfterPause(placement: PlacementContext, intent: PlacementIntent): Promise<boolean> {
  const { state, effects } = placement;
  const { clusters } = state;
  if (clusters?.includes(intent.to) !== true) return false;
  const obs = await effects.observe(
    {
      clusters: 'both',
      fresh: 'both',
      awaited: expectedTokensOf(state, clusters),
      pace: 'fast',
      listsDeployedClaims: true,
      judge: { deployed: true },
    },
    `observe ${intent.to}`,
  );
  applyObservation(placement, obs);
  const context = { ...buildRequestContext(placement, obs), retiring: false };
  const isAccepted = obs.hub.judgement === undefined || obs.hub.judgement.kind === 'Accepted';
  const home = findSourceCluster(context, intent.to);
  if (
    isAccepted &&
    !intent.dryRun &&
    state.volSync === undefined &&
    hasFinalSyncFlag(obs, intent.to) &&
    isSecondaryProven(clusterAnswerOf(obs, home))
  ) {
    // The request stays pending and is handled once this plan has ended.
    delete state.paused;
    state.home = intent.to;
    await beginPlanInPlace(placement, intent.to, 'relocate');
    return true;
  }
  if (!isAccepted || hasFinalSyncFlag(obs, intent.to)) return false;
  await recallClaims(placement, obs, home);
  const target = foundVrgOf(obs, intent.to);
  const isTestCopy = target?.fresh === true && target.vrg.replicationState === 'primary' && target.vrg.dryRun;
  const promotes = isTestCopy && !intent.dryRun && effects.isPatched('placement-promotes-after-pause');
  const gate = checkRequestGate(context, intent, home);
  if (!gate.ok && !promotes) {
    if (gate.isSkippable === true || gate.copy !== undefined) noteHeldRequest(placement, intent, gate);
    return false;
  }
  delete state.paused;
  clearWait(placement);
  if (promotes)
    queuePlacementEvent(
      placement,
      warningEvent('TestPromoted'),
      'DRPCFailingOver',
      `data written on ${home} since the test began will be lost`,
    );
  const sequence = intent.dryRun ? 'test' : 'failover';
  await beginPlan(placement, { sequence: promotes ? 'promote' : sequence, intent, home, copy: gate.copy });
  return true;
}

/** A restored hub has never seen the lost cluster, so only the S3 stores know its claims (P19.9, P27.1). */
async function recallClaims(
  { state, effects }: PlacementContext,
  obs: PlacementObservation,
  source: string,
): Promise<void> {
  const answer = clusterAnswerOf(obs, source);
  const isKnown =
    answer.kind !== 'Unknown' ||
    lastVrgOf(answer) !== undefined ||
    state.volSync?.claims[source] !== undefined;
  if (isKnown) return;
  const allowsVolSync = obs.hub.policy?.allowsVolSync === true;
  if (!allowsVolSync && !effects.isPatched('placement-recalls-metro-claims')) return;
  const store = await effects.store('query the S3 stores');
  if (store.kind !== 'Found' || store.cluster !== source) return;
  state.protectedClaims ??= store.claims;
  const claims = store.volSyncClaims ?? {};
  if (!allowsVolSync || Object.keys(claims).length === 0) return;
  state.volSync ??= { claims: {} };
  state.volSync.claims[source] = claims;
}

/**
 * Handles a write with a higher fence by another controller: adopts again, or pauses if it happens twice in a short
 * time (P13.4).
 */
export function yieldToHigherFence(placement: PlacementContext): void {
  const { state, effects } = placement;
  const now = effects.now();
  const times = placementTimesFor(placement);
  const isSecond = state.raisedAt !== undefined && now - state.raisedAt < times.superseded;
  state.raisedAt = now;
  if (!isSecond) {
    placement.mustAdopt = true;
    return;
  }
  state.paused = {
    answer: 'Stop',
    reason: 'Superseded',
    message: 'another controller is writing with a higher fence number',
    generation: effects.desired().generation,
    word: false,
    since: now,
  };
  if (state.running !== undefined) archivePlan(placement, state.running, 'Abandoned');
  delete state.running;
  reportPaused(placement);
}
