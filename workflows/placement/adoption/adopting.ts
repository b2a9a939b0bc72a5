/** Adopts the existing state of a placement (P13.3). */
import { parseRecordedPlan } from '../../../api/placement/recorded-plan.js';
import { formatFencingToken } from '../../../api/placement/token.js';
import { allowFailover, type Adoption, type AdoptionContext } from './rules.js';
import type { PlacementObservation, VrgFacts, VrgWant } from '../contract/observation.js';
import type { RecordedPlan } from '../contract.js';
import { decideAdoption, highestFence, inferRamenPlan, findOrphanedVrgs } from './adoption.js';
import { clusterAnswerOf, foundVrgOf, isSecondaryProven, vrgWorkOf } from '../facts.js';
import {
  clearWait,
  isHubRolledBack,
  isGenerationRolledBack,
  applyObservation,
  recordPlacementAnnotations,
  mirrorPlacementStatus,
  queuePlacementEvent,
  placementTimesFor,
  noteRefusal,
  reportAndWait,
} from '../context.js';
import { EpochOver } from '../epoch-over.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { adoptProtectedClaims, findUnlistedRestore } from '../claims.js';
import { reportPaused } from './pause.js';
import { RECORDED_ANNOTATIONS, atStep } from '../moves/plan.js';
import { enterStep, archivePlan } from '../moves/planning.js';
import { adoptAtCluster, adoptEndedPlan, adoptRunningPlan } from './resuming.js';
import type { PlacementState, RunningPlan } from '../state.js';
import { pollAfter } from '../status/waits.js';
import { FAILURE_EVENT, warningEvent } from '../../../api/core/warning.js';

/** The longest delay with which Ramen's operator retries a VRG. */
const CLAIM_LIST_MS = 60_000;

/** Adopts the placement and returns true. If it cannot be adopted yet, waits and returns false. */
export async function adoptPlacement(placement: PlacementContext): Promise<boolean> {
  const { effects, state } = placement;
  const obs = await effects.observe(
    { clusters: 'both', fresh: 'both', awaited: {}, pace: 'fast', ...validationOptions(placement) },
    'observe both clusters',
  );
  applyObservation(placement, obs);
  if (await yieldToRamen(placement, obs)) return false;
  // Without a DRPolicy, use the recorded clusters if the hub knows them.
  const recordedClusters = parseRecordedPlan(obs.hub.drpc?.plan)?.clusters;
  if (recordedClusters?.every((cluster) => cluster in obs.hub.clusters) === true)
    state.clusters ??= recordedClusters;
  const { clusters } = state;
  const { judgement } = obs.hub;
  if (clusters === undefined || (judgement?.kind === 'Refused' && judgement.isForeign === true))
    return refuseAdoption(placement);
  const unlisted = findClaimListWait(placement, obs);
  if (unlisted !== undefined) return reportAndWait(placement, unlisted).then(() => false);
  const recorded = recordedPlan(placement, {
    uid: placement.name.uid,
    desired: effects.desired(),
    obs,
    clusters,
  });
  const own = ownPlanUnlessStale(state.running?.record ?? state.last, recorded);
  const context: AdoptionContext = {
    uid: placement.name.uid,
    desired: effects.desired(),
    obs,
    clusters,
    ...((own ?? recorded) !== undefined && { plan: own ?? recorded }),
    ...(own !== undefined && {
      written: Object.fromEntries(
        Object.entries(state.written).map(([cluster, { token }]) => [cluster, token]),
      ),
    }),
    ...(placement.store !== undefined && { store: placement.store }),
  };
  const adoption = pauseForSilentTarget(placement, context, decideAdoption(context));
  if (adoption.kind === 'store') {
    placement.store = await effects.store('query the S3 stores');
    return adoptPlacement(placement);
  }
  adoptProtectedClaims({ state, obs }, placement.store);
  delete placement.store;
  const wasRolledBack =
    state.paused === undefined ? isHubRolledBack(placement, obs) : isGenerationRolledBack(state, obs);
  if (wasRolledBack && (own === undefined || adoption.kind !== 'plan'))
    return endEpochAfterRollback(placement, undefined);
  raiseFence(state, highestFence(context));
  if (isGenerationRolledBack(state, obs)) {
    await rewriteAll(placement);
    return endEpochAfterRollback(placement, own);
  }
  clearWait(placement);
  await adoptOrphans(placement, context);
  await applyAdoption(placement, adoption, recorded, own !== undefined);
  state.observed = Math.max(state.observed, state.handled);
  placement.mustAdopt = false;
  return true;
}

/** A move may have finished after the backup. Continuing on its source would then demote the newer copy (P13.3). */
function pauseForSilentTarget(
  { effects }: PlacementContext,
  { plan, obs }: AdoptionContext,
  adoption: Adoption,
): Adoption {
  if (adoption.kind !== 'Continue' || plan === undefined || plan.done !== undefined) return adoption;
  const isUnseen =
    !['deploy', 'revert'].includes(plan.sequence) &&
    plan.target !== adoption.home &&
    clusterAnswerOf(obs, plan.target).kind === 'Unknown';
  return isUnseen && effects.isPatched('placement-pauses-for-silent-target')
    ? allowFailover(
        adoption.row,
        `a move to ${plan.target} was recorded and may have finished, but ${plan.target} does not respond; wait for it, because a Failover to ${adoption.home ?? 'the other cluster'} discards what it has written`,
      )
    : adoption;
}

/** Returns the workflow's own plan, unless the recorded plan is newer, which means that the own plan was abandoned. */
const ownPlanUnlessStale = (
  own: RecordedPlan | undefined,
  recorded: RecordedPlan | undefined,
): RecordedPlan | undefined =>
  own !== undefined && recorded !== undefined && own.uid === recorded.uid && recorded.plan > own.plan
    ? undefined
    : own;

const validationOptions = ({ state }: PlacementContext) =>
  state.plan === 0 ? { judge: { deployed: state.home !== undefined } } : {};

/** Raises the fence above every fence that was ever written. */
function raiseFence(state: PlacementState, highest: number): void {
  if (state.fence > 0 && highest <= state.fence && state.paused !== undefined) return;
  state.fence = Math.max(state.fence, highest) + 1;
  state.writes = 0;
}

/**
 * Waits while Ramen's hub operator is running (P1.4).
 *
 * @returns whether it waited
 * @throws EpochOver if Ramen has run since the adoption, because this workflow's state may be out of date
 */
export async function yieldToRamen(
  placement: PlacementContext,
  { hub }: PlacementObservation,
): Promise<boolean> {
  const { effects, state } = placement;
  if (hub.leaseHeld) {
    await effects.checkpoint(state, false);
    await effects.wait(pollAfter(600_000, placementTimesFor(placement)));
    return true;
  }
  if (state.fence > 0 && hub.leaseRenewedAt !== undefined && hub.leaseRenewedAt !== state.leaseRenewedAt)
    throw new EpochOver(
      'OriginalControllerRan',
      `Ramen's hub operator was running until ${hub.leaseRenewedAt}`,
    );
  state.leaseRenewedAt = hub.leaseRenewedAt;
  return false;
}

/** Returns the plan recorded on the object, if it can be trusted (P4.1). */
function recordedPlan(placement: PlacementContext, context: AdoptionContext): RecordedPlan | undefined {
  const { plan: text, generation = 0 } = context.obs.hub.drpc ?? {};
  if (text === undefined) return inferRamenPlan(context);
  const plan = parseRecordedPlan(text);
  const isOfClusters = plan?.clusters.every((cluster) => context.clusters.includes(cluster)) === true;
  if (isOfClusters && (plan.uid !== context.uid || plan.generation <= generation)) return plan;
  if (placement.state.fence === 0 && placement.store === undefined)
    queuePlacementEvent(
      placement,
      warningEvent('PlanIgnored'),
      'PlanIgnored',
      `annotation ${RECORDED_ANNOTATIONS.plan} is not a valid plan for this placement; using the state of the clusters instead`,
    );
  return undefined;
}

/**
 * Ends the epoch after the hub was rolled back, because generations are reused from then on. The next epoch gets the
 * plan as it would on a restored hub, or no plan if a cluster has fallen behind it. It never gets the stale plan that
 * the hub shows (P13.3).
 */
async function endEpochAfterRollback(
  placement: PlacementContext,
  plan: RecordedPlan | undefined,
): Promise<never> {
  const message = 'the hub was rolled back to an earlier state';
  queuePlacementEvent(placement, warningEvent('HubPutBack'), 'HubPutBack', message);
  placement.state.observed = 0;
  const copy = plan && { ...plan, uid: '', fence: placement.state.fence, plan: placement.state.plan };
  await recordPlacementAnnotations(placement, {
    [RECORDED_ANNOTATIONS.plan]: copy === undefined ? null : JSON.stringify(copy),
  });
  throw new EpochOver('HubPutBack', message);
}

/**
 * Reports that the DRPolicy is not ready (P2.2), or that the clusters hold resources that must not be adopted (P2.8,
 * P2.9).
 */
async function refuseAdoption(placement: PlacementContext): Promise<boolean> {
  const { effects, state, obs } = placement;
  if (effects.retiring() !== undefined) {
    placement.mustAdopt = false;
    return true;
  }
  const judgement = obs?.hub.judgement;
  const message =
    judgement !== undefined && 'message' in judgement ? judgement.message : 'its DRPolicy is missing';
  const { generation } = effects.desired();
  state.observed = Math.max(state.observed, generation);
  const reason = judgement?.kind === 'Refused' ? 'ValidationFailed' : 'Error';
  const { available } = state.shown;
  const isChanged = noteRefusal(
    placement,
    message,
    available?.reason === reason ? available.message : undefined,
  );
  state.shown = {
    ...state.shown,
    phase: 'Initiating',
    available: { status: 'False', reason, message, observedGeneration: generation },
  };
  if (isChanged && judgement?.kind === 'Refused')
    queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCRequestRefused', message);
  mirrorPlacementStatus(placement);
  await effects.checkpoint(state, false);
  await effects.wait(pollAfter(600_000, placementTimesFor(placement)));
  return false;
}

/** Adopts VRGs that lack one of our ManifestWorks, because the agent would delete them after an hour (P13.3). */
export async function adoptOrphans(
  placement: PlacementContext,
  context: Parameters<typeof findOrphanedVrgs>[0],
): Promise<void> {
  for (const cluster of findOrphanedVrgs(context)) {
    const result = await writePlacementObject(
      placement,
      { kind: 'adopt', cluster },
      `adopt the VRG on ${cluster}`,
    );
    const vrg = foundVrgOf(context.obs, cluster)?.vrg;
    if (result.kind === 'done' && vrg !== undefined)
      placement.state.written[cluster] = toWrittenVrg(placement.state, vrg);
  }
}

/** The fields that a manifest and a VRG have in common. */
type CommonVrgFields = Pick<
  VrgFacts,
  'replicationState' | 'action' | 'dryRun' | 'prepareForFinalSync' | 'runFinalSync' | 'test'
>;

const toWrittenVrg = (
  { fence, plan, writes }: PlacementState,
  vrg: CommonVrgFields,
): PlacementState['written'][string] => ({
  ...toVrgWant(vrg),
  token: formatFencingToken({ fence, plan, write: writes }),
});

const toVrgWant = ({
  replicationState,
  action,
  dryRun,
  prepareForFinalSync,
  runFinalSync,
  test,
}: CommonVrgFields): VrgWant => ({
  replicationState: replicationState === 'primary' ? ('primary' as const) : ('secondary' as const),
  dryRun,
  prepareForFinalSync,
  runFinalSync,
  ...((action === 'Failover' || action === 'Relocate' || action === '') && {
    action,
  }),
  ...((test === 'true' || test === 'false') && { test }),
});

/** Treats the current ManifestWorks and decisions as if this workflow had written them. */
function trustHub(placement: PlacementContext): void {
  const { state, obs } = placement;
  if (obs === undefined) return;
  const adopted = state.written;
  state.written = {};
  for (const cluster of state.clusters ?? []) {
    const work = vrgWorkOf(obs, cluster);
    const own = adopted[cluster];
    if (own?.token.startsWith(`${state.fence}.`) === true) state.written[cluster] = own;
    else if (work !== undefined && work.malformed !== true)
      state.written[cluster] = { ...toVrgWant(work), token: work.token ?? '' };
  }
  const { current, retained, token } = obs.hub.decision;
  state.decision = { current: current ?? null, retained, token: token ?? '' };
  for (const cluster of state.clusters ?? []) {
    if (current === cluster || retained.includes(cluster)) state.placed[cluster] = true;
    else if (
      isSecondaryProven(clusterAnswerOf(obs, cluster)) ||
      clusterAnswerOf(obs, cluster).kind === 'Absent'
    )
      state.placed[cluster] = false;
  }
}

async function applyAdoption(
  placement: PlacementContext,
  adoption: Exclude<Adoption, { kind: 'store' }>,
  recorded: RecordedPlan | undefined,
  isOwn: boolean,
): Promise<void> {
  const { state, effects } = placement;
  const wasPaused = state.paused !== undefined;
  switch (adoption.kind) {
    case 'plan': {
      const { paused } = state;
      delete state.paused;
      if (isOwn) await rewriteAll(placement);
      else trustHub(placement);
      state.plan = Math.max(state.plan, adoption.plan.plan);
      if (adoption.home !== undefined) state.home = adoption.home;
      queuePlacementEvent(
        placement,
        'Normal',
        'DRPCAdopted',
        `found plan ${adoption.plan.plan}, which ${adoption.isOver ? 'has ended' : 'now resumes'}`,
      );
      if (isOwn) {
        if (state.running !== undefined) restartStep(placement, state.running);
        return;
      }
      if (adoption.isOver) await adoptEndedPlan(placement, adoption.plan, paused);
      else await adoptRunningPlan(placement, adoption.plan);
      return;
    }
    case 'Continue': {
      discardOwnPlans(placement);
      delete state.paused;
      if (adoption.home !== undefined)
        queuePlacementEvent(
          placement,
          'Normal',
          'DRPCAdopted',
          `no plan is recorded; the state of the clusters matches the spec (${adoption.row})`,
        );
      state.plan = Math.max(state.plan, recorded?.plan ?? 0);
      if (adoption.home !== undefined) await adoptAtCluster(placement, adoption.home);
      return;
    }
    case 'AllowFailover':
    case 'Stop': {
      discardOwnPlans(placement);
      state.plan = Math.max(state.plan, recorded?.plan ?? 0);
      const { kind, message, reason, remedy } = adoption;
      placement.texts.pause = message;
      state.paused = {
        answer: kind,
        message,
        ...(reason !== undefined && { reason }),
        ...(remedy !== undefined && effects.isPatched('placement-pause-has-remedy') && { remedy }),
        generation: state.paused?.generation ?? effects.desired().generation,
        word: state.paused?.word ?? false,
        since: state.paused?.since ?? effects.now(),
      };
      if (!wasPaused) queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCAdopted', `paused: ${message}`);
      reportPaused(placement);
    }
  }
}

/** Discards the workflow's own plans and takes the state from the hub. */
function discardOwnPlans(placement: PlacementContext): void {
  const { state } = placement;
  if (state.running !== undefined) archivePlan(placement, state.running, 'Abandoned');
  delete state.running;
  delete state.last;
  trustHub(placement);
}

/** Rewrites everything that this workflow has written, with tokens higher than any on a rolled-back hub. */
async function rewriteAll(placement: PlacementContext): Promise<void> {
  const { state } = placement;
  for (const [cluster, { token: _, ...want }] of Object.entries(state.written)) {
    await writePlacementObject(placement, { kind: 'vrg', cluster, want }, `rewrite the VRG of ${cluster}`);
  }
  if (state.decision === undefined) return;
  const { current, retained } = state.decision;
  await writePlacementObject(placement, { kind: 'decision', current, retained }, 'rewrite the decisions');
}

/** Restarts the current step of the running plan. The step detects work that is already done. */
function restartStep(placement: PlacementContext, running: RunningPlan): void {
  const { state, effects } = placement;
  const record = { ...running.record, fence: state.fence };
  const steps = running.steps.slice(0, -1);
  enterStep(placement, atStep({ ...running, record, steps }, running.index, effects.now()));
}

/** Adopting before the list arrives would record every claim as not restored (P27.5). */
function findClaimListWait(
  placement: PlacementContext,
  obs: PlacementObservation,
): PlacementWait | undefined {
  const { effects, state } = placement;
  const cluster = findUnlistedRestore(obs);
  if (cluster === undefined) {
    delete placement.unlistedSince;
    return undefined;
  }
  const since = (placement.unlistedSince ??= effects.now());
  if (effects.now() - since >= CLAIM_LIST_MS) return undefined;
  const awaited = `${cluster} lists the claims that it has restored`;
  return {
    reason: 'RestorePending',
    step: 'Observe',
    cluster,
    awaited,
    seen: 'none',
    plan: state.plan,
    since,
    bound: 'none',
  };
}
