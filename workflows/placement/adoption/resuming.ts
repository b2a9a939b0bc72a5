/** Resumes from the state left by an earlier epoch, hub or controller (P13.3). */
import { holdsStoppedVolumes } from '../upkeep/safe-deletion.js';
import { outlineOf } from '../../../api/placement/steps.js';
import type { PlacementObservation } from '../contract/observation.js';
import type { RecordedPlan } from '../contract.js';
import { findLostDecision, findResumeStep } from './adoption.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasFinalSyncFlag,
  isSecondaryProven,
  isUnflaggedPrimary,
  otherClusterOf,
  vrgWorkOf,
} from '../facts.js';
import { recordPlacementAnnotations, queuePlacementEvent } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementContext } from '../context-types.js';
import { reportPaused } from './pause.js';
import { RECORDED_ANNOTATIONS, atStep } from '../moves/plan.js';
import { enterStep, stepIndexOf } from '../moves/planning.js';
import { isRevertOf, isSameIntent, placementIntentOf } from '../requests/requests.js';
import { beginPlanInPlace } from '../moves/reverse-plan.js';
import type { PlacementPause, PlacementState, RunningPlan, PlacementIntent } from '../state.js';
import { PLACEMENT_SEQUENCES } from '../moves/steps.js';
import type { PlacementSequenceName } from '../terms.js';
import { findCopyOrigin } from '../requests/copy-gate.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { recordUsedRequests } from '../requests/used-requests.js';

const intentOfPlan = ({ generation, action, target, dryRun }: RecordedPlan): PlacementIntent => ({
  generation,
  action,
  to: target,
  dryRun,
});

/**
 * Whether the plan was recorded for a different object, as on a hub restored from a backup, where generations restart.
 */
const isForeign = ({ name }: PlacementContext, { uid }: RecordedPlan): boolean => uid !== name.uid;

/** The end of a test may have waited for hours before the backup (P8.3). A copy that was kept since then stays. */
const isEndOfTestRequested = (
  { effects }: PlacementContext,
  plan: RecordedPlan,
  obs: PlacementObservation,
): boolean =>
  plan.sequence === 'test' &&
  isRevertOf(effects.desired().spec, plan) &&
  foundVrgOf(obs, plan.target)?.vrg.dryRun === true &&
  effects.isPatched('placement-revert-asks-home');

/** Resumes a recorded plan at the step that the state of the clusters confirms. */
export async function adoptRunningPlan(placement: PlacementContext, plan: RecordedPlan): Promise<void> {
  const { state, effects, obs } = placement;
  if (obs === undefined) return;
  const now = effects.now();
  const confirmed = findResumeStep(plan, obs);
  // Before the write of F4, a plan can be dropped, which would leave the source with only its retained decision.
  const isRetained = outlineOf(confirmed).failsOver === 'retain' && obs.hub.decision.current === undefined;
  const name = isRetained && effects.isPatched('placement-resumes-after-retain') ? 'F5' : confirmed;
  const { desired } = effects;
  const isEnding = isForeign(placement, plan) && isEndOfTestRequested(placement, plan, obs);
  // A restored spec counts as handled, unless it ends a test.
  const generation = isForeign(placement, plan) ? desired().generation - Number(isEnding) : plan.generation;
  const volSync = state.volSync !== undefined && { volSync: true as const };
  const own = { ...plan, ...volSync, uid: placement.name.uid, fence: state.fence, generation };
  state.settled = intentOfPlan(own);
  state.handled = Math.max(state.handled, generation);
  const intent = placementIntentOf(desired(), state);
  if (
    isForeign(placement, plan) &&
    !isEnding &&
    intent !== undefined &&
    plan.sequence !== 'revert' &&
    !isSameIntent(state.settled, intent)
  )
    queuePlacementEvent(
      placement,
      FAILURE_EVENT,
      'DRPCRequestSuperseded',
      `the restored spec requests ${intent.action} to ${intent.to}, which had not started and will not start automatically; edit the spec to request it again`,
    );
  state.shown = idleStatusOf(placement, plan.before.phase === '' ? undefined : plan.before.phase);
  const running: RunningPlan = {
    record: own,
    sequence: plan.sequence,
    index: 0,
    part: 'write',
    write: 0,
    since: now,
    skipped: [],
    claimed: claimsOf(placement),
    steps: [],
    before: { shown: state.shown },
  };
  const lost = findLostDecision(plan, name, obs);
  // The next epoch trusts no plan whose fence is lower than that of the decision.
  const recordsFirst = lost !== undefined && effects.isPatched('placement-records-fence-first');
  const restoreDecisions = () =>
    lost && writePlacementObject(placement, { kind: 'decision', ...lost }, 'restore lost decisions');
  if (lost !== undefined && !recordsFirst) await restoreDecisions();
  state.shown = { ...state.shown, phase: phaseOf(plan.sequence), actionStartTime: plan.startedAt };
  const index = stepIndexOf(own, name);
  if (isUnavailableAt(plan.sequence, index, obs)) {
    const reason = phaseOf(plan.sequence);
    const available = { status: 'False', reason, message: reason, observedGeneration: generation } as const;
    state.shown = { ...state.shown, available };
  }
  enterStep(placement, atStep(running, index, now));
  await recordPlacementAnnotations(placement, { [RECORDED_ANNOTATIONS.plan]: JSON.stringify(own) });
  if (recordsFirst) await restoreDecisions();
}

/** Whether a plan that resumes at this step has left the source and not yet reached the target. */
const isUnavailableAt = (
  sequence: PlacementSequenceName,
  index: number,
  { hub }: PlacementObservation,
): boolean =>
  (index > 0 || hub.decision.current === undefined) &&
  PLACEMENT_SEQUENCES[sequence].slice(index).some((step) => outlineOf(step).makesAvailable);

const claimsOf = ({ obs, state }: PlacementContext): string[] =>
  (state.clusters ?? []).flatMap((cluster) => obs?.hub.clusters[cluster]?.claims ?? []);

const phaseOf = (sequence: PlacementSequenceName): string => {
  switch (sequence) {
    case 'deploy':
      return 'Deploying';
    case 'relocate':
    case 'relocateHome':
      return 'Relocating';
    case 'failover':
    case 'failoverHome':
    case 'test':
    case 'promote':
    case 'revert':
      return 'FailingOver';
  }
};

/** The status of an idle placement, for the fields that the object does not provide. */
function idleStatusOf(placement: PlacementContext, phase: string | undefined): PlacementState['shown'] {
  const { state, effects } = placement;
  const observedGeneration = effects.desired().generation;
  const shownPhase = phase ?? idlePhase(effects.desired().spec.action);
  return {
    ...state.shown,
    phase: shownPhase,
    progression: 'Completed',
    available: { status: 'True', reason: shownPhase, message: 'Completed', observedGeneration },
  };
}

const idlePhase = (action: string | undefined): string => {
  switch (action) {
    case 'Failover':
      return 'FailedOver';
    case 'Relocate':
      return 'Relocated';
    default:
      return 'Deployed';
  }
};

/** Adopts an ended plan and becomes idle. Pauses if a restored spec requests a different action. */
export async function adoptEndedPlan(
  placement: PlacementContext,
  plan: RecordedPlan,
  paused: PlacementPause | undefined,
): Promise<void> {
  const { state, effects } = placement;
  const desired = effects.desired();
  const home = state.home ?? plan.home;
  state.settled = plan.done === 'Completed' && plan.sequence !== 'revert' ? intentOfPlan(plan) : undefined;
  const { lastAction } = plan.before;
  // A dropped or reverted plan leaves the previous action in effect.
  if (state.settled === undefined && plan.done !== 'Abandoned' && lastAction !== undefined)
    state.settled = { generation: plan.generation, action: lastAction, to: home, dryRun: false };
  const intent = placementIntentOf(desired, state);
  const isRequested = intent !== undefined && !isSameIntent(state.settled, intent);
  if (!isForeign(placement, plan)) state.handled = Math.max(state.handled, plan.generation);
  else if (!isRequested) state.handled = desired.generation;
  else {
    // A stale `action: Failover` in a backup must not start a failover (P13.4).
    state.paused = {
      answer: 'AllowFailover',
      message: 'the hub was restored, and the spec differs from the last action performed',
      generation: paused?.generation ?? desired.generation,
      word: paused?.word ?? false,
      since: paused?.since ?? effects.now(),
    };
    reportPaused(placement);
    return;
  }
  // A plan in place would wait for the claims that an abandoned relocation has deleted (P12.7).
  const isLeftStopped = plan.done === 'Abandoned' && holdsStoppedVolumes(state);
  if (isLeftStopped && effects.isPatched('placement-guards-last-copy')) state.home = home;
  else await idleOrComplete(placement, home, idlePhaseOf(plan));
}

const idlePhaseOf = ({ done, before, action, sequence }: RecordedPlan): string => {
  const isBack = done === 'Dropped' || sequence === 'revert';
  return isBack && before.phase !== '' ? before.phase : idlePhase(action === 'Deploy' ? undefined : action);
};

/** Adopts a placement whose spec and clusters agree on the primary cluster. */
export async function adoptAtCluster(placement: PlacementContext, home: string): Promise<void> {
  const { state, effects } = placement;
  const desired = effects.desired();
  state.home = home;
  const { action } = desired.spec;
  state.settled = { generation: desired.generation, action: action ?? 'Deploy', to: home, dryRun: false };
  state.handled = Math.max(state.handled, desired.generation);
  await idleOrComplete(placement, home, idlePhase(action));
}

/** Becomes idle on the primary cluster if the setup is complete. Otherwise begins a plan that completes it in place. */
async function idleOrComplete(placement: PlacementContext, home: string, phase: string): Promise<void> {
  const { state, obs, effects } = placement;
  if (obs === undefined || state.clusters === undefined) return;
  state.home = home;
  const peer = otherClusterOf(state.clusters, home);
  const { generation } = effects.desired();
  state.shown = idleStatusOf(placement, phase);
  const { current, retained } = obs.hub.decision;
  const isComplete =
    isSecondaryProven(clusterAnswerOf(obs, peer)) && current === home && retained.length === 0;
  // The cluster may still show the flag of a dropped relocation. Removing its decision would then delete the volumes (P4.4a).
  const isDropped = current === home && isUnflaggedPrimary(vrgWorkOf(obs, home));
  if (hasFinalSyncFlag(obs, home) && !(isDropped && effects.isPatched('placement-ignores-cleared-flag')))
    return beginPlanInPlace(placement, home, 'relocate');
  if (!isComplete)
    return beginPlanInPlace(
      placement,
      home,
      phase === 'FailedOver' ? 'failoverHome' : phase === 'Relocated' ? 'relocateHome' : 'deploy',
    );
  state.shown = {
    ...state.shown,
    peerReady: { status: 'True', reason: 'Success', message: 'Ready', observedGeneration: generation },
  };
  state.observed = Math.max(state.observed, state.handled);
  const now = new Date(effects.now()).toISOString();
  state.last = {
    uid: placement.name.uid,
    fence: state.fence,
    plan: state.plan,
    generation,
    dryRun: false,
    action: phase === 'FailedOver' ? 'Failover' : phase === 'Relocated' ? 'Relocate' : 'Deploy',
    sequence: phase === 'FailedOver' ? 'failover' : phase === 'Relocated' ? 'relocate' : 'deploy',
    home,
    target: home,
    clusters: state.clusters,
    startedAt: now,
    done: 'Completed',
    decision: { current: home, retained: [] },
    before: { phase, copyOrigin: findCopyOrigin({ state, obs }, home) },
    used: recordUsedRequests(placement),
  };
  await recordPlacementAnnotations(placement, {
    [RECORDED_ANNOTATIONS.plan]: JSON.stringify(state.last),
    [RECORDED_ANNOTATIONS.lastCluster]: home,
    [RECORDED_ANNOTATIONS.appNamespace]: obs.hub.vrgNamespace,
  });
}
