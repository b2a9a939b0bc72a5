/** The reconcile loop of a placement (P4.2, P9, P11). */
import { parseRecordedPlan } from '../../api/placement/recorded-plan.js';
import { outlineOf, REQUEST_GATES } from '../../api/placement/steps.js';
import { adoptPlacement, yieldToRamen } from './adoption/adopting.js';
import { adoptLate, listUnadoptedClusters } from './adoption/late-adoption.js';
import type { PlacementObservation } from './contract/observation.js';
import { awaitedClaimsOf } from './claims.js';
import { evaluateRequest } from './requests/evaluate-request.js';
import { beginPlanInPlace } from './moves/reverse-plan.js';
import { runPlanSteps, isStepOnHold, hasNoPendingRequest, planPositionOf } from './moves/run-plan.js';
import type { ObserveTask } from './contract/activities.js';
import { repairPlacementDrift, clustersMissingVrg } from './upkeep/drift.js';
import { EpochOver } from './epoch-over.js';
import {
  isOverwritten,
  isHubRolledBack,
  applyObservation,
  recordWait,
  recordPlacementAnnotations,
  mirrorPlacementStatus,
  placementTimesFor,
  pollDelayOf,
  reportAndWait,
} from './context.js';
import type { PlacementContext, PlacementWait } from './context-types.js';
import { findHeldDeletion, isDeletionInEffect } from './requests/deletion-gate.js';
import { isSecondaryProven, clusterAnswerOf, otherClusterOf } from './facts.js';
import { viewPaceFor, slowDownAt } from './pace.js';
import { yieldToHigherFence, reconcilePaused } from './adoption/pause.js';
import {
  RECORDED_ANNOTATIONS,
  currentCheckOf,
  expectedTokensOf,
  readsForCheck,
  needsMaintenanceModes,
  stepNameOf,
  stepSummaryOf,
} from './moves/plan.js';
import { showsLastWrite } from './moves/checks.js';
import { freshReadsForRequest } from './requests/requests.js';
import { deletePlacement } from './retire.js';
import type { PlacementState, RunningPlan } from './state.js';
import { recordIdleProblem } from './upkeep/problems.js';
import { pollAfter, slowPollAfter } from './status/waits.js';
import { handlePlacementManualRequest, recordAcceptedLoss } from './requests/manual-requests.js';
import { maintainVolSync, volSyncDueAt } from './upkeep/volsync-upkeep.js';
import { maintainPeerCopies } from './upkeep/peer-copies.js';
import { findTrustedTarget } from './moves/short-path.js';
import { mustConfirmCopyAge, observeCopyAge } from './requests/copy-gate.js';
import { PLACEMENT_ANNOTATIONS } from '../../api/placement/names.js';

/** Runs one reconcile. Returns true once the placement has been deleted. */
export async function reconcilePlacement(placement: PlacementContext): Promise<boolean> {
  const { state, effects } = placement;
  if (placement.mustAdopt && !(await adoptPlacement(placement))) return false;
  await handleManualRequests(placement);
  if (placement.mustAdopt) return false;
  const wasRetiring = effects.retiring() !== undefined;
  if (wasRetiring) placement.heldDeletion = await findHeldDeletion(placement);
  if (isDeletionInEffect(placement) && state.running === undefined) {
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
    await recordAcceptedLoss(placement);
    if (hasUnrecordedCopyAge(placement, obs))
      await recordPlacementAnnotations(placement, {
        [PLACEMENT_ANNOTATIONS.oldCopy]: state.oldCopy === undefined ? null : JSON.stringify(state.oldCopy),
      });
    for (const cluster of listUnadoptedClusters(placement)) await adoptLate(placement, obs, cluster);
    // The primary has not been read for a deletion that has arrived since (P12.6).
    const isNewDeletion = !wasRetiring && effects.retiring() !== undefined;
    if (isNewDeletion && effects.isPatched('placement-holds-late-deletion')) return false;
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

/** The next epoch may find the primary dead, and could not confirm the age again (P29.8). */
const hasUnrecordedCopyAge = ({ state, effects }: PlacementContext, { hub }: PlacementObservation): boolean =>
  state.oldCopy?.lastSync !== hub.drpc?.oldCopy?.lastSync && effects.isPatched('placement-holds-known-loss');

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
  const both =
    running === undefined || freshReads.length > 0 || followsSource(state, running)
      ? [...clusters]
      : listUnadoptedClusters(placement);
  const listsStoredClaims = findStoreListing(placement, freshReads.length > 0);
  const all = [...new Set([...(planned?.clusters ?? []), ...freshReads, ...both])];
  const isBrief =
    listsStoredClaims === undefined &&
    // That cluster's DRCluster may be deleted during this wait (P12.5).
    placement.waiting?.reason !== 'WaitingForOldHome' &&
    hasNoPendingRequest(placement) &&
    freshReads.length === 0 &&
    running !== undefined &&
    !needsMaintenanceModes(running, placement.obs);
  const fresh = [
    ...new Set([
      ...(planned?.fresh ?? []),
      ...freshReads,
      ...(running === undefined ? clustersMissingVrg(placement) : []),
      ...(state.home !== undefined && mustConfirmCopyAge(placement) ? [state.home] : []),
    ]),
  ];
  const task: Omit<ObserveTask, 'authority' | 'site'> = {
    clusters: all,
    fresh,
    trusted: findTrustedTarget(placement),
    awaited: { ...expectedTokensOf(state, all), ...planned?.awaited },
    ...viewPaceFor(placement, { read: all, isAsking: freshReads.length > 0 }),
    listsStoredClaims,
    listsDeployedClaims: mayDeleteClaims(placement, freshReads.length > 0) || undefined,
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
  observeCopyAge(state, obs, fresh);
  if (state.sourceQuery === 'due' || running === undefined) delete state.sourceQuery;
  placement.pace = task.pace;
  if (running === undefined) delete placement.observedPosition;
  else placement.observedPosition = planPositionOf(running);
  placement.evaluatedGeneration = desired.generation;
  return obs;
}

/** During a failover the application keeps running on its source, where it may add and delete claims (P27.1). */
const followsSource = (state: PlacementState, plan: RunningPlan): boolean =>
  plan.record.action === 'Failover' &&
  awaitedClaimsOf(state) !== undefined &&
  !outlineOf(stepNameOf(plan)).holdsTest;

/** The gates before GitOps removes the application from a cluster: R1, F1, a promotion, and F9. */
function mayDeleteClaims(
  { state: { running, handled }, effects }: PlacementContext,
  isAsking: boolean,
): boolean {
  const { generation, spec } = effects.desired();
  const mayPromote = running?.sequence === 'test' && generation > handled;
  return (
    ((isAsking || mayPromote) && spec.action !== undefined && spec.dryRun !== true) ||
    (running?.part === 'gate' && outlineOf(stepNameOf(running)).cleansOldPrimary === 'release')
  );
}

function findStoreListing(
  { state: { running }, effects }: PlacementContext,
  isAsking: boolean,
): ObserveTask['listsStoredClaims'] {
  const { action, isDiscovered } = effects.desired().spec;
  const listing = running && currentCheckOf(running)?.listsStoredClaims;
  if (listing === 'ifDiscovered') return isDiscovered === true ? 'always' : undefined;
  return isAsking && action === 'Relocate' ? 'ifBothRespond' : listing;
}

/** Repairs drift, then runs the plan or, without one, waits. */
async function repairAndContinue(placement: PlacementContext, obs: PlacementObservation): Promise<void> {
  const { state } = placement;
  if (((await repairPlacementDrift(placement, obs)) ?? (await maintainVolSync(placement, obs))) === 'adopt') {
    yieldToHigherFence(placement);
    return;
  }
  if (state.running !== undefined) await runPlanSteps(placement);
  else if (placement.heldDeletion !== undefined) await waitForPrimary(placement, obs, placement.heldDeletion);
  else if (placement.effects.retiring() !== undefined) return;
  else if (state.home !== undefined && hasAbandonedReturned(state, obs))
    await beginPlanInPlace(placement, state.home, 'failoverHome');
  else await waitWhileIdle(placement, obs);
}

/** A request that is held says more than the deletion that waits for it. */
function waitForPrimary(
  placement: PlacementContext,
  obs: PlacementObservation,
  wait: PlacementWait,
): Promise<void> {
  if (placement.request !== undefined) return waitWhileIdle(placement, obs);
  placement.state.shown = { ...placement.state.shown, phase: 'Deleting', progression: 'Deleting' };
  return reportAndWait(placement, wait);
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
  if (mustConfirmCopyAge(placement)) return;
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
        claims: request.claims,
        plan: state.plan,
        // The user must decide, and an outage is no time to wait for the advice.
        ...(request.advice !== undefined && { advice: request.advice, isFinal: true }),
      },
      age,
    );
    mirrorPlacementStatus(placement);
    await effects.checkpoint(state, false);
    await effects.wait(pollDelayOf(placement, age));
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
    ...listUnadoptedClusters(placement).map(() => effects.now() + placementTimesFor(placement).repair),
    slowDownAt(placement),
    problemChangesAt,
    revalidateAt,
    volSyncDueAt(placement),
    state.peerCopy?.dueAt,
  ].filter((at) => at !== undefined);
  if (isAwaiting) await effects.wait(soon);
  else await effects.wait(due.length === 0 ? undefined : Math.max(soon, Math.min(...due) - effects.now()));
}
