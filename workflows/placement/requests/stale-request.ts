/**
 * A request is used once, and only while it is wanted (P9.5 to P9.7). It becomes stale when it has waited through an
 * outage or for too long, when its target is abandoned, or when an apply repeats it. A stale request leaves no healthy
 * primary until it has a new request time.
 */
import { MAX_REQUEST_AGE_MS } from '../../../api/core/request-age.js';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import { formatMoveKey, type StaleRequest } from '../../../api/placement/requests.js';
import type { PlacementContext } from '../context-types.js';
import { recordPlacementAnnotations } from '../context.js';
import type { PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf } from '../facts.js';
import type { PlacementIntent, PlacementState } from '../state.js';
import { placementIntentOf, promotesTest } from './requests.js';
import { findLatestRecord, findUsedRequests, isLaterRequestTime } from './used-requests.js';

const keyOf = ({ action, to }: PlacementIntent): string => formatMoveKey(action, to);

/** The pending request, unless it is a test or leaves the application where it is going anyway. */
function findPendingMove({ state, effects }: PlacementContext): PlacementIntent | undefined {
  const desired = effects.desired();
  const intent = desired.generation > state.handled ? placementIntentOf(desired, state) : undefined;
  const isMove = intent !== undefined && intent.action !== 'Deploy' && !intent.dryRun;
  const isGoingThere = intent?.to === (state.running?.record.target ?? state.home);
  return isMove && (!isGoingThere || promotesTest(state, intent)) ? intent : undefined;
}

async function setStaleRequest(placement: PlacementContext, stale: StaleRequest | undefined): Promise<void> {
  placement.state.stale = stale;
  await recordPlacementAnnotations(placement, {
    [PLACEMENT_ANNOTATIONS.staleRequest]: stale === undefined ? null : JSON.stringify(stale),
  });
}

const markStale = (
  placement: PlacementContext,
  intent: PlacementIntent,
  cause: StaleRequest['cause'],
): Promise<void> =>
  setStaleRequest(placement, {
    move: keyOf(intent),
    cause,
    requestedAt: placement.obs?.hub.drpc?.requestedAt,
  });

/** Whether an apply has changed the spec to a move that was made or withdrawn before, or to one that its manifest does not declare. */
function isRepeatedByApply(
  state: PlacementState,
  obs: PlacementObservation,
  intent: PlacementIntent,
): boolean {
  const { origins = {}, requestedAt } = obs.hub.drpc ?? {};
  const { settled, running, home } = state;
  const isPromotion = promotesTest(state, intent);
  // The end of a test restores an earlier move on purpose.
  if (home === undefined || (running?.sequence === 'test' && !isPromotion)) return false;
  const clusterField = intent.action === 'Failover' ? 'failoverCluster' : 'preferredCluster';
  const changedField = isPromotion ? 'dryRun' : settled?.action === intent.action ? clusterField : 'action';
  const origin = origins[changedField];
  const used = findUsedRequests({ state, obs });
  const isRepeated = origin === 'Leftover' || (origin === 'Manifest' && used.moves.includes(keyOf(intent)));
  return isRepeated && !isLaterRequestTime(requestedAt, used.requestedAt);
}

const isOverruled = ({ state, obs }: PlacementContext, { generation }: PlacementIntent): boolean =>
  obs?.hub.drpc?.isEmergency === true || state.lossAcceptedFor === generation;

/**
 * Counts a move as used if the spec has replaced it before it began, because a manifest may still contain it. Returns
 * whether the record has changed.
 */
async function recordWithdrawnMove(
  placement: PlacementContext,
  intent: PlacementIntent | undefined,
): Promise<boolean> {
  const { state, effects } = placement;
  // A new epoch knows only the stale request. One that an apply has repeated is held again without a record.
  const waiting = state.waitingMove ?? (state.stale?.cause === 'apply' ? undefined : state.stale);
  if (waiting === undefined || (intent !== undefined && keyOf(intent) === waiting.move)) return false;
  delete state.waitingMove;
  const latest = findLatestRecord(placement);
  const { moves, requestedAt } = findUsedRequests(placement);
  const hasNewTime = isLaterRequestTime(waiting.requestedAt, requestedAt);
  const isRecorded = moves.includes(waiting.move) && !hasNewTime;
  if (latest === undefined || isRecorded || !effects.isPatched('placement-holds-stale-request')) return false;
  const used = {
    moves: [...new Set([...moves, waiting.move])],
    requestedAt: hasNewTime ? waiting.requestedAt : requestedAt,
  };
  const record = { ...latest, used };
  if (state.running !== undefined) state.running = { ...state.running, record };
  else if (state.last !== undefined) state.last = record;
  await recordPlacementAnnotations(placement, { [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify(record) });
  return true;
}

/** Follows the spec and the request time. Returns whether the request needs other reads than it had. */
export async function trackStaleRequest(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<boolean> {
  const { state, effects } = placement;
  // The facts are those of a newer spec than the bridge has sent.
  if (obs.hub.drpc?.generation !== effects.desired().generation) return false;
  const known = state.stale;
  const { staleRequest, requestedAt } = obs.hub.drpc;
  const stale = (state.stale ??= staleRequest);
  const intent = findPendingMove(placement);
  if (await recordWithdrawnMove(placement, intent)) return true;
  const isWanted = intent === undefined || isOverruled(placement, intent);
  if (stale !== undefined) {
    const isRenewed =
      isLaterRequestTime(requestedAt, stale.requestedAt) &&
      isLaterRequestTime(requestedAt, findUsedRequests({ state, obs }).requestedAt);
    if (!isWanted && !isRenewed && stale.move === keyOf(intent)) return known === undefined;
    delete placement.request;
    await setStaleRequest(placement, undefined);
    return true;
  }
  if (
    isWanted ||
    !isRepeatedByApply(state, obs, intent) ||
    !effects.isPatched('placement-holds-stale-request')
  )
    return false;
  await markStale(placement, intent, 'apply');
  return true;
}

/** Call it after a request had to wait. A reversal is left out, because it keeps both clusters' data (P29.3). */
export async function ageWaitingRequest(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<void> {
  const { state, effects, request } = placement;
  const intent = findPendingMove(placement);
  if (intent === undefined || request?.generation !== intent.generation) return;
  const { stale, running, heldInOutage } = state;
  if (stale?.cause !== 'apply')
    state.waitingMove = { move: keyOf(intent), requestedAt: obs.hub.drpc?.requestedAt };
  if (stale !== undefined) {
    delete state.heldInOutage;
    if (request.reason === 'SourceRecovered' && !stale.isHeld)
      await setStaleRequest(placement, { ...stale, isHeld: true });
    return;
  }
  if (intent.action !== 'Failover' || running?.isBack === true) return;
  const target = clusterAnswerOf(obs, intent.to);
  const isStale =
    heldInOutage === intent.generation ||
    (target.kind === 'Unknown' && ['NotAvailable', 'NoManagedCluster'].includes(target.reason)) ||
    effects.now() - request.since > MAX_REQUEST_AGE_MS;
  if (!isStale || !effects.isPatched('placement-holds-stale-request')) return;
  delete state.heldInOutage;
  if (!isOverruled(placement, intent)) await markStale(placement, intent, 'wait');
}

/** Keeps the return of an abandoned cluster from starting a move to it. */
export async function withdrawMoveTo(placement: PlacementContext, cluster: string): Promise<void> {
  const intent = findPendingMove(placement);
  if (intent?.to === cluster && placement.effects.isPatched('placement-holds-stale-request'))
    await markStale(placement, intent, 'abandon');
}
