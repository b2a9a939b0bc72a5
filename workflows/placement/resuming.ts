/** Resumes from the state left by an earlier epoch, hub or controller (P13.3). */
import type { RecordedPlan } from './contract.js';
import type { Observation } from './contract-activities.js';
import { lostDecision, resumeAt } from './adoption.js';
import { answerOf, hasFinalSyncFlag, isSecondaryProven, otherOf } from './facts.js';
import { record, tell, write } from './life.js';
import type { Life } from './life.js';
import { showPaused } from './pause.js';
import { ANNOTATIONS, atStep } from './plan.js';
import { enter, indexOf, stayAt } from './planning.js';
import { isSameWish, wishOf } from './requests.js';
import type { Paused, PlacementState, RunningPlan, Wish } from './state.js';
import { SEQUENCES, type StepName } from './steps.js';
import type { SequenceName } from './terms.js';

const wishOfPlan = ({ generation, action, target, dryRun }: RecordedPlan): Wish => ({
  generation,
  action,
  to: target,
  dryRun,
});

/**
 * Whether the plan was recorded for a different object, as on a hub restored from a backup, where generations restart.
 */
const isForeign = ({ name }: Life, { uid }: RecordedPlan): boolean => uid !== name.uid;

/** Resumes a recorded plan at the step that the state of the clusters confirms. */
export async function takeOverRunning(life: Life, plan: RecordedPlan): Promise<void> {
  const { state, effects, obs } = life;
  if (obs === undefined) return;
  const now = effects.now();
  const name = resumeAt(plan, obs);
  const { desired } = effects;
  const generation = isForeign(life, plan) ? desired().generation : plan.generation;
  const own = { ...plan, uid: life.name.uid, fence: state.fence, generation };
  state.settled = wishOfPlan(own);
  state.handled = Math.max(state.handled, generation);
  const wish = wishOf(desired(), state);
  if (
    isForeign(life, plan) &&
    wish !== undefined &&
    plan.sequence !== 'revert' &&
    !isSameWish(state.settled, wish)
  )
    tell(
      life,
      'Warning',
      'DRPCRequestSuperseded',
      `the restored spec requests ${wish.action} to ${wish.to}, which had not started and will not start automatically; edit the spec to request it again`,
    );
  state.shown = shownOf(life, plan.before.phase === '' ? undefined : plan.before.phase);
  const running: RunningPlan = {
    record: own,
    sequence: plan.sequence,
    index: 0,
    part: 'write',
    write: 0,
    since: now,
    skipped: [],
    claimed: claimsOf(life),
    steps: [],
    before: { shown: state.shown },
  };
  const lost = lostDecision(plan, name, obs);
  if (lost !== undefined) await write(life, { kind: 'decision', ...lost }, 'restore lost decisions');
  state.shown = { ...state.shown, phase: phaseOf(plan.sequence), actionStartTime: plan.startedAt };
  const index = indexOf(plan.sequence, name);
  if (isUnavailableAt(plan.sequence, index, obs)) {
    const reason = phaseOf(plan.sequence);
    const available = { status: 'False', reason, message: reason, observedGeneration: generation } as const;
    state.shown = { ...state.shown, available };
  }
  enter(life, atStep(running, index, now));
  await record(life, { [ANNOTATIONS.plan]: JSON.stringify(own) });
}

/** The steps that make Available True (P10.2). */
const MAKE_AVAILABLE: ReadonlySet<StepName> = new Set(['D3', 'F6', 'R7']);

/** Whether a plan that resumes at this step has left the source and not yet reached the target. */
const isUnavailableAt = (sequence: SequenceName, index: number, { hub }: Observation): boolean =>
  (index > 0 || hub.decision.current === undefined) &&
  SEQUENCES[sequence].slice(index).some((step) => MAKE_AVAILABLE.has(step));

const claimsOf = ({ obs, state }: Life): string[] =>
  (state.clusters ?? []).flatMap((cluster) => obs?.hub.clusters[cluster]?.claims ?? []);

const phaseOf = (sequence: SequenceName): string => {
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
function shownOf(life: Life, phase: string | undefined): PlacementState['shown'] {
  const { state, effects } = life;
  const observedGeneration = effects.desired().generation;
  const shownPhase = phase ?? restPhase(effects.desired().spec.action);
  return {
    ...state.shown,
    phase: shownPhase,
    progression: 'Completed',
    available: { status: 'True', reason: shownPhase, message: 'Completed', observedGeneration },
  };
}

const restPhase = (action: string | undefined): string => {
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
export async function takeOverIdle(
  life: Life,
  plan: RecordedPlan,
  paused: Paused | undefined,
): Promise<void> {
  const { state, effects } = life;
  const desired = effects.desired();
  const home = state.home ?? plan.home;
  state.settled = plan.done === 'Completed' && plan.sequence !== 'revert' ? wishOfPlan(plan) : undefined;
  const { lastAction } = plan.before;
  // A dropped or reverted plan leaves the previous action in effect.
  if (state.settled === undefined && plan.done !== 'Abandoned' && lastAction !== undefined)
    state.settled = { generation: plan.generation, action: lastAction, to: home, dryRun: false };
  const wish = wishOf(desired, state);
  const isAsked = wish !== undefined && !isSameWish(state.settled, wish);
  if (!isForeign(life, plan)) state.handled = Math.max(state.handled, plan.generation);
  else if (!isAsked) state.handled = desired.generation;
  else {
    // A stale `action: Failover` in a backup must not start a failover (P13.4).
    state.paused = {
      answer: 'AllowFailover',
      message: 'the hub was restored, and the spec differs from the last action performed',
      generation: paused?.generation ?? desired.generation,
      word: paused?.word ?? false,
      since: paused?.since ?? effects.now(),
    };
    showPaused(life);
    return;
  }
  await settle(life, home, restPhaseOf(plan));
}

const restPhaseOf = ({ done, before, action, sequence }: RecordedPlan): string => {
  const isBack = done === 'Dropped' || sequence === 'revert';
  return isBack && before.phase !== '' ? before.phase : restPhase(action === 'Deploy' ? undefined : action);
};

/** Adopts a placement whose spec and clusters agree on the primary cluster. */
export async function settleAt(life: Life, home: string): Promise<void> {
  const { state, effects } = life;
  const desired = effects.desired();
  state.home = home;
  const { action } = desired.spec;
  state.settled = { generation: desired.generation, action: action ?? 'Deploy', to: home, dryRun: false };
  state.handled = Math.max(state.handled, desired.generation);
  await settle(life, home, restPhase(action));
}

/** Becomes idle on the primary cluster if the setup is complete. Otherwise begins a plan that completes it in place. */
async function settle(life: Life, home: string, phase: string): Promise<void> {
  const { state, obs, effects } = life;
  if (obs === undefined || state.clusters === undefined) return;
  state.home = home;
  const peer = otherOf(state.clusters, home);
  const { generation } = effects.desired();
  state.shown = shownOf(life, phase);
  const { current, retained } = obs.hub.decision;
  const isWhole = isSecondaryProven(answerOf(obs, peer)) && current === home && retained.length === 0;
  if (hasFinalSyncFlag(obs, home)) return stayAt(life, home, 'relocate');
  if (!isWhole)
    return stayAt(
      life,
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
    uid: life.name.uid,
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
    before: { phase },
  };
  await record(life, {
    [ANNOTATIONS.plan]: JSON.stringify(state.last),
    [ANNOTATIONS.lastCluster]: home,
    [ANNOTATIONS.appNamespace]: obs.hub.vrgNamespace,
  });
}
