/** Runs a plan step by step (P4.2). */
import { outlineOf, REQUEST_GATES } from '../../../api/placement/steps.js';
import type { PlacementMutation } from '../contract/activities.js';
import {
  clearWait,
  recordPlacementAnnotations,
  queuePlacementEvent,
  pollDelayOf,
  reportAndWait,
} from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementWriteOutcome } from '../writes.js';
import type { PlacementContext } from '../context-types.js';
import type { PlacementObservation } from '../contract/observation.js';
import { isVrgPrimary, clusterAnswerOf, otherClusterOf, foundVrgOf, hasRestored } from '../facts.js';
import { nextPlanOperation, advancePastWrite, promotionOf, type PlanOperation } from './next-operation.js';
import { yieldToHigherFence } from '../adoption/pause.js';
import {
  atStep,
  stepBoundOf,
  currentCheckOf,
  readsForCheck,
  stepNameOf,
  stepSummaryOf,
  fillClusterNames,
} from './plan.js';
import { endPlan, enterStep, reportCleanup, reportStepMoment } from './planning.js';
import { showsLastWrite } from './checks.js';
import { PROOFS } from './proofs.js';
import type { RunningPlan } from '../state.js';
import { findSpecialAdvice } from './special-advice.js';
import { placementStepOf } from './steps.js';
import {
  canSkipAskingSource,
  mustAskSource,
  reportsCleanupEarly,
  promotesWithDecision,
} from './short-path.js';
import { findUnrestoredClaims, noteProvenRestore } from '../claims.js';
import { findHeldPromotion } from '../requests/held-request.js';
import { findHeldRevert } from '../requests/revert-gate.js';
import { listClaims } from '../volsync.js';
import { restartsSyncingCopy } from '../../../api/placement/recorded-copy.js';
import { warningEvent, type WarningCode } from '../../../api/core/warning.js';

const USUAL_PROMOTION_MS = 15_000;

/** The position of a plan. An observation is valid only for the position at which it was made. */
export const planPositionOf = ({ record: { plan }, index, part, write: n }: RunningPlan): string =>
  `${plan}/${index}/${part}/${n}`;

/** Whether the current step is on hold because the failover is being reversed. */
export const isStepOnHold = (plan: RunningPlan): boolean => {
  const { cleansOldPrimary, makesPeerReady } = outlineOf(stepNameOf(plan));
  return plan.isBack === true && (cleansOldPrimary ?? makesPeerReady) !== undefined;
};

/** Runs the plan's steps until it needs a new observation or has to wait. */
export async function runPlanSteps(placement: PlacementContext): Promise<void> {
  const { state, effects } = placement;
  let hasJustObserved =
    state.running !== undefined && placement.observedPosition === planPositionOf(state.running);
  let isReadBack = false;
  let isPromoted = false;
  const observedAt = effects.now();
  for (;;) {
    const plan = state.running;
    const { obs } = placement;
    if (plan === undefined || obs === undefined) return;
    if (isStepOnHold(plan)) return waitForSourceCluster(placement, plan);
    const skipsRead =
      hasNoPendingRequest(placement) && canSkipAskingSource(placement, plan, effects.now() - observedAt);
    hasJustObserved ||= skipsRead;
    if (skipsRead) state.sourceQuery = 'skipped';
    const isSeen =
      skipsRead ||
      placement.observedPosition === planPositionOf(plan) ||
      (hasJustObserved && canReuseObservation(placement, plan, obs)) ||
      (isReadBack && currentCheckOf(plan) === PROOFS.decided && hasNoPendingRequest(placement));
    if (currentCheckOf(plan) !== undefined && !isSeen) return waitForAgents(placement, plan);
    const context = { plan, state, obs, ...(placement.store !== undefined && { store: placement.store }) };
    const step = nextPlanOperation(context, effects.now());
    hasJustObserved &&= step.kind === 'move' || step.kind === 'proven';
    isReadBack &&= step.kind === 'move';
    switch (step.kind) {
      case 'move':
        if (stepNameOf(step.plan) !== stepNameOf(plan) || step.plan.part === 'end')
          advanceToStep(placement, plan, step.plan);
        else advanceWithinStep(placement, plan, step.plan);
        break;
      case 'store':
        placement.store = await effects.store(
          `query the S3 stores: ${stepSummaryOf(stepNameOf(plan) ?? 'F3', plan)}`,
        );
        break;
      case 'proven':
        handleProof(placement, plan, step.plan);
        // Every record includes what a test copy lacks, which must be stored before its workload starts (P27.5).
        if (outlineOf(stepNameOf(plan)).restoresTarget && state.unrestored?.[plan.record.target]?.length)
          await recordPlacementAnnotations(placement, {});
        break;
      case 'done':
        endPlan(placement);
        await effects.checkpoint(state, true);
        return;
      case 'wait':
        return waitStep(placement, plan, step);
      case 'record':
        if (hasUnevaluatedSpec(placement)) return;
        if (step.record.done !== undefined) return finishPlan(placement, plan, step.annotations);
        await recordStep(placement, plan, step.annotations);
        break;
      case 'write': {
        const name = stepNameOf(plan);
        if (isPromoted && outlineOf(name).failsOver === 'promote') {
          state.running = advancePastWrite(plan);
          break;
        }
        if (hasUnevaluatedSpec(placement)) return;
        const following = promotesWithDecision(placement, plan) ? promotionOf(context) : undefined;
        const summary = name === undefined ? 'write' : stepSummaryOf(name, plan);
        const result = await writePlacementObject(placement, step.mutation, summary, following);
        if (result.kind === 'adopt') return yieldToHigherFence(placement);
        if (result.kind === 'failed') return waitForHub(placement, plan, result);
        state.running = advancePastWrite(state.running ?? plan, step.mutation);
        if (outlineOf(name).restoresTarget) reportDroppedClaims(placement, step.mutation);
        const { decision } = result;
        isPromoted = result.isPromoted === true;
        isReadBack = decision !== undefined;
        if (decision !== undefined) placement.obs = { ...obs, hub: { ...obs.hub, decision } };
      }
    }
  }
}

async function recordStep(
  placement: PlacementContext,
  plan: RunningPlan,
  annotations: Record<string, string | null>,
): Promise<void> {
  const { state, effects } = placement;
  if (reportsCleanupEarly(placement, plan))
    advanceToStep(placement, plan, atStep(plan, plan.index + 1, effects.now()));
  await recordPlacementAnnotations(placement, annotations);
  if (state.running?.index === plan.index) state.running = advancePastWrite(plan);
}

function reportDroppedClaims(placement: PlacementContext, mutation: PlacementMutation): void {
  if (mutation.kind !== 'volSync' || mutation.remove === undefined) return;
  const message = `${listClaims(mutation.remove)} had no snapshot on ${mutation.cluster}, so the application starts with these claims empty or incomplete`;
  queuePlacementEvent(placement, warningEvent('ClaimsNotRestored'), 'ClaimsNotRestored', message);
}

/** Ends the plan, and writes its last record together with the final status. */
async function finishPlan(
  placement: PlacementContext,
  plan: RunningPlan,
  annotations: Record<string, string | null>,
): Promise<void> {
  const { state, effects } = placement;
  advanceToStep(placement, plan, atStep(plan, plan.index + 1, effects.now()));
  endPlan(placement);
  await recordPlacementAnnotations(placement, annotations);
  await effects.checkpoint(state, true);
}

const waitForHub = (
  placement: PlacementContext,
  plan: RunningPlan,
  { reason, message }: Extract<PlacementWriteOutcome, { kind: 'failed' }>,
): Promise<void> =>
  reportAndWait(placement, {
    reason,
    awaited: 'the hub accepts the write',
    seen: message,
    since: plan.since,
    step: stepNameOf(plan) ?? '',
    plan: plan.record.plan,
    bound: 'answer',
    isFinal: reason === 'Forbidden' || reason === 'Rejected',
  });

/**
 * A cluster never shows a manifest immediately, so the next read waits for a view to change or for the first poll. A
 * deploy reads at once, because only a read speeds up its views (P3.6).
 */
async function waitForAgents(placement: PlacementContext, plan: RunningPlan): Promise<void> {
  const isAwaited =
    placement.hasWritten === true && plan.part === 'proof' && lastWrittenOf(plan) !== undefined;
  if (isAwaited && plan.sequence !== 'deploy' && !hasUnevaluatedSpec(placement))
    await placement.effects.wait(pollDelayOf(placement, 0));
}

/**
 * Whether the previous check's observation can be reused: it covers the clusters that this check reads, and no request
 * is pending.
 */
function canReuseObservation(
  placement: PlacementContext,
  plan: RunningPlan,
  obs: PlacementObservation,
): boolean {
  const { clusters = [], fresh = [] } = readsForCheck(placement.state, plan) ?? {};
  // A cluster may have been unfenced while the observation waited for a response.
  if (obs.hub.policy?.isMetro === true) return false;
  return (
    hasNoPendingRequest(placement) &&
    fresh.length === 0 &&
    clusters.every((cluster) => cluster in obs.clusters)
  );
}

/** Whether there is neither a newer spec nor a deletion pending. */
export const hasNoPendingRequest = ({ effects, state }: PlacementContext): boolean =>
  effects.desired().generation <= state.handled && effects.retiring() === undefined;

/** A newer spec or a deletion must be evaluated before anything else is written (P4.2). */
const hasUnevaluatedSpec = ({ effects, evaluatedGeneration, state }: PlacementContext): boolean =>
  effects.desired().generation > Math.max(evaluatedGeneration, state.handled);

function advanceWithinStep(placement: PlacementContext, before: RunningPlan, after: RunningPlan): void {
  placement.state.running = after;
  if (before.part === 'gate') clearWait(placement);
  if (before.part === 'write' && after.part === 'proof') reportStepMoment(placement, after, 'written');
}

function advanceToStep(placement: PlacementContext, before: RunningPlan, after: RunningPlan): void {
  const { effects } = placement;
  const last = before.steps.at(-1);
  const name = stepNameOf(before);
  if (last !== undefined && name !== undefined) {
    placement.ended.push({
      action: before.record.dryRun ? 'Test' : before.record.action,
      step: name,
      seconds: (effects.now() - Date.parse(last.startedAt)) / 1000,
    });
  }
  enterStep(placement, after);
}

/** Updates state and status after a step's proof has passed. */
function handleProof(placement: PlacementContext, before: RunningPlan, after: RunningPlan): void {
  const { state, obs } = placement;
  const name = stepNameOf(before);
  const { home, target, dryRun } = before.record;
  const isDemoted =
    (['revert', 'failoverHome'].includes(before.sequence) || restartsSyncingCopy(before.record)) &&
    outlineOf(name).makesPeerReady === true;
  state.running = isDemoted ? { ...after, record: { ...after.record, demotedAt: obs?.at } } : after;
  clearWait(placement);
  if (outlineOf(name).restoresTarget && obs !== undefined) {
    reportRestoredClaims(placement, before, obs);
    noteProvenRestore({ state, obs }, before);
  }
  if (outlineOf(name).restoresTarget && before.sequence !== 'test') state.home = target;
  if (before.sequence === 'failover' && before.index === 0 && obs !== undefined && !dryRun)
    reportOldPrimary(placement, obs, home);
  reportStepMoment(placement, before, 'seen');
  reportStepMoment(placement, before, 'proven');
}

/** Warns of a restore that is incomplete or that could not be checked (P27.2). */
function reportRestoredClaims(
  placement: PlacementContext,
  plan: RunningPlan,
  obs: PlacementObservation,
): void {
  const { home, target } = plan.record;
  // The observations in released histories have no `stores`.
  if (plan.sequence === 'deploy' || foundVrgOf(obs, target)?.vrg.stores === undefined) return;
  const missing = findUnrestoredClaims({ state: placement.state, obs }, target);
  const warn = (reason: WarningCode, message: string): void =>
    queuePlacementEvent(placement, warningEvent(reason), reason, message);
  // In a test, the stored volumes belong to the live primary.
  const advice =
    plan.sequence === 'test'
      ? ''
      : '; delete their old PersistentVolumes from every S3 store, or the next restore from that store fails';
  if (missing !== undefined && missing.length > 0)
    warn(
      'ClaimsNotRestored',
      `the application starts on ${target} without the data of ${listClaims(missing)}${advice}`,
    );
  else if (missing === undefined && home !== target)
    warn(
      'ClaimsNotChecked',
      `there is no record of the claims that ${home} protected; check that ${target} has all volumes`,
    );
}

function reportOldPrimary(placement: PlacementContext, obs: PlacementObservation, home: string): void {
  if (isVrgPrimary(clusterAnswerOf(obs, home)))
    queuePlacementEvent(
      placement,
      warningEvent('SourceAvailable'),
      'OldHomeReachable',
      `${home} was reachable and primary when last seen: any data that it writes from now on will be lost`,
    );
  const synced =
    foundVrgOf(obs, home)?.vrg.lastGroupSyncTime ?? placement.state.running?.record.before.lastGroupSyncTime;
  const message =
    synced === undefined
      ? `${home} has not synced since it was last promoted`
      : `data from ${home} is synced up to ${synced}`;
  queuePlacementEvent(placement, 'Normal', 'DRPCFailingOver', message);
}

/** A claim that was added after the last sync has no volume on the target, which then never becomes Ready (P27.6). */
function describeLatePromotion({ obs, effects }: PlacementContext, plan: RunningPlan): string | undefined {
  const { target, action } = plan.record;
  if (action !== 'Failover' || obs === undefined || !hasRestored(obs, target)) return undefined;
  const { status, message } = foundVrgOf(obs, target)?.vrg.conditions.DataReady ?? {};
  const isLate = status === 'False' && effects.now() - plan.since >= USUAL_PROMOTION_MS;
  return isLate && effects.isPatched('placement-names-unpromoted')
    ? `not every volume is promoted (${message}). If a claim never synced, and so has no volume on ${target}, delete it there`
    : undefined;
}

async function waitStep(
  placement: PlacementContext,
  plan: RunningPlan,
  { verdict, awaited }: Extract<PlanOperation, { kind: 'wait' }>,
): Promise<void> {
  const endOfTest =
    findHeldRevert(placement, plan) ??
    findHeldPromotion(placement, plan) ??
    (plan.sequence === 'test' ? placement.heldDeletion : undefined);
  if (endOfTest !== undefined) return reportAndWait(placement, endOfTest);
  if (verdict.endless === true) delete placement.state.sourceQuery;
  if (mustAskSource(placement, plan)) {
    placement.state.sourceQuery = 'due';
    return;
  }
  const name = stepNameOf(plan);
  const { obs } = placement;
  const shown = lastWrittenOf(plan);
  if (
    plan.part === 'proof' &&
    obs !== undefined &&
    shown !== undefined &&
    showsLastWrite({ state: placement.state, obs }, shown)
  )
    reportStepMoment(placement, plan, 'seen');
  reportCleanup(placement, plan);
  // When the old primary responds again, a new wait begins, so that polls and views are fast again (P11.1).
  const hasReturned = placement.waiting?.reason === 'WaitingForOldHome' && verdict.endless !== true;
  const since = hasReturned ? placement.effects.now() : plan.since;
  if (hasReturned) placement.state.running = { ...plan, since };
  const advice = findSpecialAdvice(placement, plan, verdict.reason);
  await reportAndWait(placement, {
    reason: verdict.reason,
    cluster: verdict.cluster,
    awaited,
    seen: (verdict.reason === 'RestorePending' && describeLatePromotion(placement, plan)) || verdict.seen,
    claims: verdict.claims,
    bound: stepBoundOf(plan),
    since,
    step: name ?? '',
    plan: plan.record.plan,
    ...(verdict.endless === true && { endless: true }),
    ...(advice !== undefined && { advice: fillClusterNames(advice, plan) }),
  });
  // The content of the S3 stores may change before the next reconcile.
  delete placement.store;
}

/** The cluster whose manifest the current step wrote last. */
function lastWrittenOf(plan: RunningPlan): string | undefined {
  const name = stepNameOf(plan);
  if (name === undefined) return undefined;
  const write = placementStepOf(name).writes.findLast(({ kind }) =>
    ['vrg', 'refresh', 'volSync'].includes(kind),
  );
  if (write === undefined || !('on' in write)) return undefined;
  return fillClusterNames(`{${write.on}}`, plan);
}

/** Holds F8 and F9 and waits for the source cluster (P9). */
async function waitForSourceCluster(placement: PlacementContext, plan: RunningPlan): Promise<void> {
  const { clusters, target, home } = plan.record;
  const old = otherClusterOf(clusters, target);
  await reportAndWait(placement, {
    reason: 'ClusterUnreachable',
    cluster: old,
    bound: 'none',
    endless: true,
    awaited: `${home} responds as Secondary or primary, so that it can take over again`,
    seen: placement.request?.until ?? 'nothing',
    since: plan.since,
    step: REQUEST_GATES.failover,
    plan: plan.record.plan,
  });
}
