/** The reconcile loop of a placement (P4.2, P9, P11). */
import { parseRecordedPlan } from '../../api/placement/recorded-plan.js';
import { REQUEST_GATES } from '../../api/placement/steps.js';
import { adoptPlacement, yieldToRamen } from './adopting.js';
import { runPlanSteps, isStepOnHold, hasNoPendingRequest, planPositionOf } from './run-plan.js';
import type { PlacementObservation, ObserveTask } from './contract-activities.js';
import { repairPlacementDrift, clustersMissingVrg } from './drift.js';
import {
  EpochOver,
  isOverwritten,
  isHubRolledBack,
  applyObservation,
  recordWait,
  recordPlacementAnnotations,
  mirrorPlacementStatus,
  queuePlacementEvent,
  placementTimesFor,
  writePlacementObject,
  noteRefusal,
} from './context.js';
import type { PlacementContext } from './context-types.js';
import { isSecondaryProven, clusterAnswerOf, otherClusterOf } from './facts.js';
import { viewPaceFor, slowDownAt } from './pace.js';
import { yieldToHigherFence, reconcilePaused } from './pause.js';
import {
  RECORDED_ANNOTATIONS,
  expectedTokensOf,
  currentCheckOf,
  readsForCheck,
  needsMaintenanceModes,
  stepNameOf,
  stepSummaryOf,
} from './plan.js';
import {
  beginPlan,
  BEGIN_EVENT_REASONS,
  dropPlan,
  promoteOrRevertTest,
  reverseFailover,
  cancelReversal,
  beginPlanInPlace,
  reverseRelocate,
} from './planning.js';
import { showsLastWrite } from './checks.js';
import { freshReadsForRequest, decidePlacementRequest } from './requests.js';
import type { PlacementRequestDecision } from './requests.js';
import { deletePlacement } from './retire.js';
import type { PlacementState } from './state.js';
import { recordIdleProblem } from './problems.js';
import { pollAfter, slowPollAfter } from './waits.js';
import { handlePlacementManualRequest } from './manual-requests.js';
import { noteHeldRequest } from './held-request.js';
import { maintainVolSync, volSyncDueAt } from './volsync-upkeep.js';
import { maintainPeerCopies } from './peer-copies.js';

/** Runs one reconcile. Returns true once the placement has been deleted. */
export async function reconcilePlacement(placement: PlacementContext): Promise<boolean> {
  const { state, effects } = placement;
  if (placement.mustAdopt && !(await adoptPlacement(placement))) return false;
  await handleManualRequests(placement);
  if (placement.mustAdopt) return false;
  if (effects.retiring() !== undefined && state.running === undefined) {
    delete state.paused;
    await deletePlacement(placement);
    return true;
  }
  if (state.paused !== undefined) {
    await reconcilePaused(placement);
    return false;
  }
  const obs = await observe(placement);
  if (await yieldToRamen(placement, obs)) return false;
  if (obs.hub.drpc === undefined) {
    // The object was force-deleted. An idle placement is cleaned up when the bridge sends `retire`. During a plan, both
    // VRGs are left as they are.
    if (state.running !== undefined)
      throw new EpochOver('ObjectGone', 'the DRPlacementControl no longer exists');
    await effects.wait(undefined);
  } else if (isOverwritten(placement, obs)) yieldToHigherFence(placement);
  else if (isHubRolledBack(placement, obs)) placement.mustAdopt = true;
  else {
    await recordLostEnd(placement, obs);
    if (await evaluateRequest(placement, obs)) await repairAndContinue(placement, obs);
  }
  return false;
}

/**
 * Records the end of a plan again. A hub that was rolled back to the plan's last wait has all its tokens, but neither
 * its end nor the final status (P3.8).
 */
async function recordLostEnd(placement: PlacementContext, { hub }: PlacementObservation): Promise<void> {
  const { last, running } = placement.state;
  if (running !== undefined || last?.done !== 'Completed') return;
  const shown = parseRecordedPlan(hub.drpc?.plan);
  if (shown?.done === undefined && shown?.fence === last.fence && shown.plan === last.plan)
    await recordPlacementAnnotations(placement, { [RECORDED_ANNOTATIONS.plan]: JSON.stringify(last) });
}

async function handleManualRequests(placement: PlacementContext): Promise<void> {
  for (const request of placement.effects.takeManualRequests())
    await handlePlacementManualRequest(placement, request);
}

/** Reads what the plan, the latest request and drift detection need. */
async function observe(placement: PlacementContext): Promise<PlacementObservation> {
  const { state, effects } = placement;
  const { running, clusters = [] } = state;
  const desired = effects.desired();
  const isHeld = running !== undefined && isStepOnHold(running);
  const planned = running === undefined || isHeld ? undefined : readsForCheck(state, running);
  const freshReads = freshReadsForRequest(state, desired);
  const isPending = desired.generation > state.handled;
  const both = running === undefined ? [...clusters] : [];
  const all = [...new Set([...(planned?.clusters ?? []), ...freshReads, ...both])];
  const isBrief =
    hasNoPendingRequest(placement) &&
    freshReads.length === 0 &&
    running !== undefined &&
    !needsMaintenanceModes(running, placement.obs);
  const task: Omit<ObserveTask, 'authority' | 'site'> = {
    clusters: all,
    fresh: [
      ...new Set([
        ...(planned?.fresh ?? []),
        ...freshReads,
        ...(running === undefined ? clustersMissingVrg(placement) : []),
      ]),
    ],
    awaited: { ...expectedTokensOf(state, all), ...planned?.awaited },
    ...viewPaceFor(placement, { read: all, isAsking: freshReads.length > 0 }),
    ...(isBrief && { isBrief }),
    // Only the first read for a check may use the cache, because a poll follows soon. Later waits may be long.
    ...(isBrief && placement.obs !== undefined && placement.waiting === undefined && { mayRecall: true }),
    ...(isPending && {
      judge: { deployed: state.home !== undefined, ...(state.home !== undefined && { home: state.home }) },
    }),
  };
  const name = running === undefined ? undefined : stepNameOf(running);
  const summary =
    running === undefined || name === undefined ? 'observe' : `observe: ${stepSummaryOf(name, running)}`;
  const obs = await effects.observe(task, summary);
  applyObservation(placement, obs);
  placement.pace = task.pace;
  if (running === undefined) delete placement.observedPosition;
  else placement.observedPosition = planPositionOf(running);
  placement.evaluatedGeneration = desired.generation;
  return obs;
}

/**
 * Evaluates the latest request and applies it to the running plan. Returns false if a new observation is needed first.
 */
async function evaluateRequest(placement: PlacementContext, obs: PlacementObservation): Promise<boolean> {
  const { state, effects } = placement;
  const desired = effects.desired();
  const retiring = effects.retiring() !== undefined;
  const isPending = desired.generation > state.handled;
  // If the hub has a newer generation than the bridge has sent, wait for the bridge to send it.
  const isCurrent =
    placement.evaluatedGeneration === desired.generation &&
    obs.hub.judgement?.generation === desired.generation;
  if (isPending && isCurrent && isAccepted(placement, obs))
    await applyDecision(placement, decidePlacementRequest({ state, desired, obs, retiring }), obs);
  else {
    if (isPending && isCurrent) withdrawRequest(placement);
    const decision = decidePlacementRequest({
      state,
      desired: { ...desired, generation: state.handled },
      obs,
      retiring,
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
          queuePlacementEvent(placement, 'Warning', reason, message);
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
    queuePlacementEvent(placement, 'Warning', 'DRPCRequestRefused', message);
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
    case 'revert':
      promoteOrRevertTest(placement, 'revert', Math.max(decision.generation, state.handled));
      return;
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

/** Repairs drift, then runs the plan or, without one, waits. */
async function repairAndContinue(placement: PlacementContext, obs: PlacementObservation): Promise<void> {
  const { state } = placement;
  if (((await repairPlacementDrift(placement, obs)) ?? (await maintainVolSync(placement, obs))) === 'adopt') {
    yieldToHigherFence(placement);
    return;
  }
  if (state.running !== undefined) await runPlanSteps(placement);
  else if (placement.effects.retiring() !== undefined) return;
  else if (state.home !== undefined && hasAbandonedReturned(state, obs))
    await beginPlanInPlace(placement, state.home, 'failoverHome');
  else await waitWhileIdle(placement, obs);
}

/** Whether an abandoned old primary is responding again, so that its cleanup can resume (P12.3). */
function hasAbandonedReturned(state: PlacementState, obs: PlacementObservation): boolean {
  if (state.last?.done !== 'Abandoned') return false;
  const old = otherClusterOf(state.last.clusters, state.last.target);
  return (
    state.written[old]?.replicationState === 'secondary' &&
    showsLastWrite({ state, obs }, old) &&
    (obs.hub.decision.retained.includes(old) || isSecondaryProven(clusterAnswerOf(obs, old)))
  );
}

/** Waits while no plan is running, either for the gate of a pending request or for any change. */
async function waitWhileIdle(placement: PlacementContext, obs: PlacementObservation): Promise<void> {
  const { effects, state, request } = placement;
  if (request !== undefined) {
    const step = request.action === 'Relocate' ? REQUEST_GATES.relocate : REQUEST_GATES.failover;
    const age = effects.now() - request.since;
    recordWait(
      placement,
      {
        reason: request.reason,
        cluster: request.cluster,
        bound: 'gate',
        since: request.since,
        step,
        awaited: `${request.target} can take over`,
        seen: request.until,
        plan: state.plan,
        // The user must decide, and an outage is no time to wait for the advice.
        ...(request.advice !== undefined && { advice: request.advice, isFinal: true }),
      },
      age,
    );
    mirrorPlacementStatus(placement);
    await effects.checkpoint(state, false);
    await effects.wait(pollAfter(age, placementTimesFor(placement)));
    return;
  }
  await maintainPeerCopies(placement, obs);
  const problemChangesAt = recordIdleProblem(placement, obs);
  mirrorPlacementStatus(placement);
  await effects.checkpoint(state, false);
  const isAwaiting = effects.desired().generation > state.handled && state.refused === undefined;
  const soon = pollAfter(0, placementTimesFor(placement));
  const { judgement } = obs.hub;
  const revalidateAt =
    judgement?.kind === 'Refused' && judgement.isPolled === true
      ? effects.now() + slowPollAfter(0, placementTimesFor(placement))
      : undefined;
  const due = [
    placement.repairAt,
    slowDownAt(placement),
    problemChangesAt,
    revalidateAt,
    volSyncDueAt(placement),
    state.peerCopy?.dueAt,
  ].filter((at) => at !== undefined);
  if (isAwaiting) await effects.wait(soon);
  else await effects.wait(due.length === 0 ? undefined : Math.max(soon, Math.min(...due) - effects.now()));
}
