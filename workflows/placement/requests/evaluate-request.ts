/** Applies the latest spec to the running plan (P2, P9). */
import type { PlacementContext } from '../context-types.js';
import { queuePlacementEvent, noteRefusal } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementObservation } from '../contract/observation.js';
import { buildRequestContext, noteHeldCopy, noteHeldRequest } from './held-request.js';
import { findGuardedTest, passesRevertGate } from './revert-gate.js';
import { currentCheckOf } from '../moves/plan.js';
import { beginPlan, BEGIN_EVENT_REASONS, promoteOrRevertTest } from '../moves/planning.js';
import { decidePlacementRequest, type PlacementRequestDecision } from './requests.js';
import { dropPlan, reverseFailover, cancelReversal, reverseRelocate } from '../moves/reverse-plan.js';
import { planPositionOf } from '../moves/run-plan.js';
import { FAILURE_EVENT, warningEvent } from '../../../api/core/warning.js';
import { ageWaitingRequest, trackStaleRequest } from './stale-request.js';

/**
 * Evaluates the latest request and applies it to the running plan. Returns false if a new observation is needed first.
 */
export async function evaluateRequest(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<boolean> {
  const { state, effects } = placement;
  if (await trackStaleRequest(placement, obs)) return false;
  const desired = effects.desired();
  const context = buildRequestContext(placement, obs);
  const isPending = desired.generation > state.handled;
  // If the hub has a newer generation than the bridge has sent, wait for the bridge to send it.
  const isCurrent =
    placement.evaluatedGeneration === desired.generation &&
    obs.hub.judgement?.generation === desired.generation;
  if (isPending && isCurrent && isAccepted(placement, obs)) {
    const decision = decidePlacementRequest(context);
    if (decision.kind === 'wait' && decision.wait.asksSource === true) {
      noteHeldCopy(state, desired.generation, decision.wait);
      return false;
    }
    await applyDecision(placement, decision, obs);
  } else {
    if (isPending && isCurrent) withdrawRequest(placement);
    const decision = decidePlacementRequest({
      ...context,
      desired: { ...desired, generation: state.handled },
    });
    if (decision.kind !== 'handled') await applyDecision(placement, decision, obs);
  }
  return (
    state.running === undefined ||
    placement.observedPosition === planPositionOf(state.running) ||
    currentCheckOf(state.running) === undefined
  );
}

/** Whether the latest spec passed validation (P2). */
function isAccepted(placement: PlacementContext, { hub: { judgement } }: PlacementObservation): boolean {
  const { state, effects } = placement;
  const { generation } = effects.desired();
  if (judgement === undefined) return true;
  const isNewGeneration = state.observed < generation;
  state.observed = Math.max(state.observed, generation);
  switch (judgement.kind) {
    case 'Accepted':
      if (isNewGeneration)
        for (const { reason, message } of judgement.warnings)
          queuePlacementEvent(placement, warningEvent(reason), reason, message);
      return true;
    case 'Awaited':
      rejectSpec(placement, 'Error', judgement.message);
      return false;
    case 'Refused':
      rejectSpec(placement, 'ValidationFailed', judgement.message);
      return false;
  }
}

function rejectSpec(placement: PlacementContext, reason: string, message: string): void {
  const { state, effects } = placement;
  const { generation } = effects.desired();
  const shown = state.refused?.generation === generation ? state.refused.message : undefined;
  if (noteRefusal(placement, message, shown) && reason === 'ValidationFailed')
    queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCRequestRefused', message);
  const isShown = state.refused !== undefined && state.shown.available?.message === state.refused.message;
  const available = isShown ? state.refused?.available : state.shown.available;
  state.refused = { generation, message, ...(available !== undefined && { available }) };
  if (state.running !== undefined) return;
  state.shown = {
    ...state.shown,
    phase: state.shown.phase ?? 'Initiating',
    available: { status: 'False', reason, message, observedGeneration: generation },
  };
}

function restoreAvailable({ state }: PlacementContext): void {
  const { refused } = state;
  if (refused === undefined) return;
  delete state.refused;
  if (state.shown.available?.message !== refused.message) return;
  const { available: _, ...shown } = state.shown;
  state.shown = { ...shown, ...(refused.available !== undefined && { available: refused.available }) };
}

/** Drops a pending request that the spec no longer asks for. */
function withdrawRequest(placement: PlacementContext): void {
  delete placement.request;
  cancelReversal(placement);
}

async function applyDecision(
  placement: PlacementContext,
  decision: PlacementRequestDecision,
  obs: PlacementObservation,
): Promise<void> {
  const { state, effects } = placement;
  const { generation } = effects.desired();
  if (decision.kind !== 'refused') restoreAvailable(placement);
  switch (decision.kind) {
    case 'handled':
      state.handled = Math.max(state.handled, generation);
      if (decision.settled !== undefined) state.settled = decision.settled;
      withdrawRequest(placement);
      return;
    case 'begin': {
      const event = BEGIN_EVENT_REASONS[decision.sequence];
      if (event !== undefined) queuePlacementEvent(placement, 'Normal', event, `to ${decision.intent.to}`);
      showPreferred(placement);
      await beginPlan(placement, decision);
      return;
    }
    case 'drop':
      await dropPlan(placement);
      return;
    case 'turn':
      await reverseRelocate(placement, decision.intent);
      return;
    case 'back':
      await reverseFailover(placement);
      return;
    case 'revert': {
      const test = findGuardedTest(placement);
      if (test === undefined || (await passesRevertGate(placement, test)))
        promoteOrRevertTest(placement, 'revert', Math.max(decision.generation, state.handled));
      return;
    }
    case 'promote':
      promoteOrRevertTest(placement, 'promote', generation, decision.intent);
      return;
    case 'refused':
      rejectSpec(placement, 'ValidationFailed', decision.message);
      withdrawRequest(placement);
      return;
    case 'wait':
      await holdRequest(placement, decision, obs);
  }
}

function showPreferred({ state, effects }: PlacementContext): void {
  const { preferredCluster } = effects.desired().spec;
  if (preferredCluster === undefined || state.shown.preferredDecision !== undefined) return;
  state.shown = {
    ...state.shown,
    preferredDecision: { clusterName: preferredCluster, clusterNamespace: preferredCluster },
  };
}

async function holdRequest(
  placement: PlacementContext,
  { intent, wait, names, provision, isBack }: Extract<PlacementRequestDecision, { kind: 'wait' }>,
  obs: PlacementObservation,
): Promise<void> {
  if (isBack !== true) cancelReversal(placement);
  const request = noteHeldRequest(placement, intent, wait);
  await ageWaitingRequest(placement, obs);
  if (names !== undefined && request.told === undefined) {
    queuePlacementEvent(placement, 'Normal', 'DRPCClusterSwitchFailed', wait.seen);
    request.told = names;
  }
  // A target without a VRG gets a secondary one, as in D4 (F1).
  if (provision === undefined || obs.hub.clusters[provision]?.work !== undefined) return;
  const want = {
    replicationState: 'secondary' as const,
    prepareForFinalSync: false,
    runFinalSync: false,
    dryRun: false,
    action: '' as const,
  };
  const summary = `F1 set up ${provision}`;
  const namespace = await writePlacementObject(placement, { kind: 'namespace', cluster: provision }, summary);
  if (namespace.kind === 'done')
    await writePlacementObject(placement, { kind: 'vrg', cluster: provision, want }, summary);
}
