/** Taking a placement over, and what holds while that is not allowed (P13.3, P13.4). */
import { parsePlan } from '../../api/placement/recorded-plan.js';
import { formatToken } from '../../api/placement/token.js';
import type { RecordedPlan } from './contract.js';
import type { Observation, VrgFacts, VrgWant } from './contract-activities.js';
import { adopt, highestFence, inheritedPlan, lostDecision, orphansOf, resumeAt } from './adoption.js';
import type { Adoption, AdoptionContext } from './adoption.js';
import { answerOf, found, hasFinalSyncFlag, isSecondaryProven, otherOf, workOf } from './facts.js';
import {
  clearWait,
  EpochOver,
  isPutBack,
  isRewound,
  learn,
  noteWait,
  record,
  show,
  tell,
  timesFor,
  write,
} from './life.js';
import type { Life } from './life.js';
import { ANNOTATIONS, atStep, awaitedOf, stepNameOf } from './plan.js';
import { begin, enter, indexOf, keep, stayAt } from './planning.js';
import { gateFor, homeOf, isSameWish, wishOf } from './requests.js';
import type { Paused, PlacementState, RunningPlan, Wish } from './state.js';
import type { SequenceName } from './terms.js';
import { pollAfter } from './waits.js';

/** Takes everything over; gives back whether that is done, else waits a moment. */
export async function adoptNow(life: Life): Promise<boolean> {
  const { effects, state } = life;
  const obs = await effects.observe(
    { clusters: 'both', fresh: 'both', awaited: {}, pace: 'fast', ...judging(life) },
    'look at both clusters',
  );
  learn(life, obs);
  if (await yieldsToOriginal(life, obs)) return false;
  // Without a policy, the recorded clusters count as far as the hub bears them out.
  const said = parsePlan(obs.hub.drpc?.plan)?.clusters;
  if (said?.every((cluster) => cluster in obs.hub.clusters) === true) state.clusters ??= said;
  const { clusters } = state;
  const { judgement } = obs.hub;
  if (clusters === undefined || (judgement?.kind === 'Refused' && judgement.isForeign === true))
    return refuseAdoption(life);
  const recorded = recordedPlan(life, { uid: life.name.uid, desired: effects.desired(), obs, clusters });
  const own = newest(state.running?.record ?? state.last, recorded);
  const context: AdoptionContext = {
    ...{ uid: life.name.uid, desired: effects.desired(), obs, clusters },
    ...((own ?? recorded) !== undefined && { plan: own ?? recorded }),
    ...(own !== undefined && {
      written: Object.fromEntries(
        Object.entries(state.written).map(([cluster, { token }]) => [cluster, token]),
      ),
    }),
    ...(life.store !== undefined && { store: life.store }),
  };
  const adoption = adopt(context);
  if (adoption.kind === 'store') {
    life.store = await effects.store('ask the stores');
    return adoptNow(life);
  }
  delete life.store;
  const wasPutBack = state.paused === undefined ? isPutBack(life, obs) : isRewound(state, obs);
  if (wasPutBack && (own === undefined || adoption.kind !== 'plan')) return handOver(life, undefined);
  raise(state, highestFence(context));
  if (isRewound(state, obs)) {
    await rewriteAll(life);
    return handOver(life, own);
  }
  clearWait(life);
  await adoptOrphans(life, context);
  await takeOver(life, adoption, recorded, own !== undefined);
  state.observed = Math.max(state.observed, state.handled);
  life.mustAdopt = false;
  return true;
}

/** Own history, unless something newer is recorded: it was given up meanwhile. */
const newest = (
  own: RecordedPlan | undefined,
  recorded: RecordedPlan | undefined,
): RecordedPlan | undefined =>
  own !== undefined && recorded !== undefined && own.uid === recorded.uid && recorded.plan > own.plan
    ? undefined
    : own;

const judging = ({ state }: Life) =>
  state.plan === 0 ? { judge: { deployed: state.home !== undefined } } : {};

/** Above everything that was ever written. */
function raise(state: PlacementState, highest: number): void {
  if (state.fence > 0 && highest <= state.fence && state.paused !== undefined) return;
  state.fence = Math.max(state.fence, highest) + 1;
  state.writes = 0;
}

/**
 * Waits while the original runs (P1.4). @returns whether it has waited
 *
 * @throws EpochOver once the original has run since the adoption: what this workflow remembers may be wrong by now
 */
export async function yieldsToOriginal(life: Life, { hub }: Observation): Promise<boolean> {
  const { effects, state } = life;
  if (hub.leaseHeld) {
    await effects.rest(state, false);
    await effects.wait(pollAfter(600_000, timesFor(life)));
    return true;
  }
  if (state.fence > 0 && hub.leaseRenewedAt !== undefined && hub.leaseRenewedAt !== state.leaseRenewedAt)
    throw new EpochOver('OriginalControllerRan', `Ramen's hub operator has run until ${hub.leaseRenewedAt}`);
  state.leaseRenewedAt = hub.leaseRenewedAt;
  return false;
}

/** The plan that the object tells of, if it can be believed (P4.1). */
function recordedPlan(life: Life, context: AdoptionContext): RecordedPlan | undefined {
  const { plan: text, generation = 0 } = context.obs.hub.drpc ?? {};
  if (text === undefined) return inheritedPlan(context);
  const plan = parsePlan(text);
  const isOfClusters = plan?.clusters.every((cluster) => context.clusters.includes(cluster)) === true;
  if (isOfClusters && (plan.uid !== context.uid || plan.generation <= generation)) return plan;
  if (life.state.fence === 0 && life.store === undefined)
    tell(
      life,
      'Warning',
      'PlanIgnored',
      `annotation ${ANNOTATIONS.plan} is no plan of this placement; what the clusters show counts instead`,
    );
  return undefined;
}

/**
 * The hub was put back: generations count anew, which takes a new epoch. That gets the plan as a restored hub would, or none
 * where a cluster has fallen behind it; never the old one that the hub shows (P13.3).
 */
async function handOver(life: Life, plan: RecordedPlan | undefined): Promise<never> {
  const message = 'the hub shows an older state than it has shown before';
  tell(life, 'Warning', 'HubPutBack', message);
  life.state.observed = 0;
  const copy = plan && { ...plan, uid: '', fence: life.state.fence, plan: life.state.plan };
  await record(life, { [ANNOTATIONS.plan]: copy === undefined ? null : JSON.stringify(copy) });
  throw new EpochOver('HubPutBack', message);
}

/** Its DRPolicy is awaited (P2.2), or what the clusters hold is not ours to take (P2.8, P2.9). */
async function refuseAdoption(life: Life): Promise<boolean> {
  const { effects, state, obs } = life;
  if (effects.retiring() !== undefined) {
    life.mustAdopt = false;
    return true;
  }
  const judgement = obs?.hub.judgement;
  const message =
    judgement !== undefined && 'message' in judgement ? judgement.message : 'its DRPolicy is missing';
  const { generation } = effects.desired();
  state.observed = Math.max(state.observed, generation);
  const reason = judgement?.kind === 'Refused' ? 'ValidationFailed' : 'Error';
  const isNews = state.shown.available?.message !== message;
  state.shown = {
    ...state.shown,
    phase: 'Initiating',
    available: { status: 'False', reason, message, observedGeneration: generation },
  };
  if (isNews && judgement?.kind === 'Refused') tell(life, 'Warning', 'DRPCRequestRefused', message);
  show(life);
  await effects.rest(state, false);
  await effects.wait(pollAfter(600_000, timesFor(life)));
  return false;
}

/** A VRG without a ManifestWork of ours is deleted by its agent after an hour (P13.3). */
async function adoptOrphans(life: Life, context: AdoptionContext): Promise<void> {
  for (const cluster of orphansOf(context)) {
    const result = await write(life, { kind: 'adopt', cluster }, `adopt the copy on ${cluster}`);
    const vrg = found(context.obs, cluster)?.vrg;
    if (result.kind === 'done' && vrg !== undefined) life.state.written[cluster] = wantedBy(life.state, vrg);
  }
}

/** What a manifest and a VRG say alike. */
type Said = Pick<
  VrgFacts,
  'replicationState' | 'action' | 'dryRun' | 'prepareForFinalSync' | 'runFinalSync' | 'test'
>;

const wantedBy = ({ fence, plan, writes }: PlacementState, vrg: Said): PlacementState['written'][string] => ({
  ...said(vrg),
  token: formatToken({ fence, plan, write: writes }),
});

const said = ({
  replicationState,
  action,
  dryRun,
  prepareForFinalSync,
  runFinalSync,
  test,
}: Said): VrgWant => ({
  replicationState: replicationState === 'primary' ? ('primary' as const) : ('secondary' as const),
  ...{ dryRun, prepareForFinalSync, runFinalSync },
  ...((action === 'Failover' || action === 'Relocate' || action === '') && {
    action,
  }),
  ...((test === 'true' || test === 'false') && { test }),
});

/** What stands in the ManifestWorks and decisions counts as written by us. */
function trustHub(life: Life): void {
  const { state, obs } = life;
  if (obs === undefined) return;
  const adopted = state.written;
  state.written = {};
  for (const cluster of state.clusters ?? []) {
    const work = workOf(obs, cluster);
    const own = adopted[cluster];
    if (own?.token.startsWith(`${state.fence}.`) === true) state.written[cluster] = own;
    else if (work !== undefined && work.malformed !== true)
      state.written[cluster] = { ...said(work), token: work.token ?? '' };
  }
  const { current, retained, token } = obs.hub.decision;
  state.decision = { current: current ?? null, retained, token: token ?? '' };
  for (const cluster of state.clusters ?? []) {
    if (current === cluster || retained.includes(cluster)) state.placed[cluster] = true;
    else if (isSecondaryProven(answerOf(obs, cluster)) || answerOf(obs, cluster).kind === 'Absent')
      state.placed[cluster] = false;
  }
}

async function takeOver(
  life: Life,
  adoption: Exclude<Adoption, { kind: 'store' }>,
  recorded: RecordedPlan | undefined,
  isOwn: boolean,
): Promise<void> {
  const { state, effects } = life;
  const wasPaused = state.paused !== undefined;
  switch (adoption.kind) {
    case 'plan': {
      const { paused } = state;
      delete state.paused;
      if (isOwn) await rewriteAll(life);
      else trustHub(life);
      state.plan = Math.max(state.plan, adoption.plan.plan);
      if (adoption.home !== undefined) state.home = adoption.home;
      tell(
        life,
        'Normal',
        'DRPCAdopted',
        `plan ${adoption.plan.plan} is known; it ${adoption.isOver ? 'is over' : 'goes on'}`,
      );
      if (isOwn) {
        if (state.running !== undefined) again(life, state.running);
        return;
      }
      if (adoption.isOver) await takeOverIdle(life, adoption.plan, paused);
      else await takeOverRunning(life, adoption.plan);
      return;
    }
    case 'Continue': {
      forget(life);
      delete state.paused;
      if (adoption.home !== undefined)
        tell(
          life,
          'Normal',
          'DRPCAdopted',
          `nothing is recorded; what is there agrees with the spec (${adoption.row})`,
        );
      state.plan = Math.max(state.plan, recorded?.plan ?? 0);
      if (adoption.home !== undefined) await settleAt(life, adoption.home);
      return;
    }
    case 'AllowFailover':
    case 'Stop': {
      forget(life);
      state.plan = Math.max(state.plan, recorded?.plan ?? 0);
      const { kind, message, reason } = adoption;
      state.paused = {
        answer: kind,
        message,
        ...(reason !== undefined && { reason }),
        generation: state.paused?.generation ?? effects.desired().generation,
        word: state.paused?.word ?? false,
        since: state.paused?.since ?? effects.now(),
      };
      if (!wasPaused) tell(life, 'Warning', 'DRPCAdopted', `it waits: ${message}`);
      showPaused(life);
    }
  }
}

/** What own history knew does not count any more. */
function forget(life: Life): void {
  const { state } = life;
  if (state.running !== undefined) keep(life, state.running, 'Abandoned');
  delete state.running;
  delete state.last;
  trustHub(life);
}

/** All that own history has written is written again, above whatever an old hub says. */
async function rewriteAll(life: Life): Promise<void> {
  const { state } = life;
  for (const [cluster, { token: _, ...want }] of Object.entries(state.written)) {
    await write(life, { kind: 'vrg', cluster, want }, `write ${cluster} again`);
  }
  if (state.decision === undefined) return;
  const { current, retained } = state.decision;
  await write(life, { kind: 'decision', current, retained }, 'write the decisions again');
}

/** The running plan's step begins anew, and finds its own work. */
function again(life: Life, running: RunningPlan): void {
  const { state, effects } = life;
  const record = { ...running.record, fence: state.fence };
  const steps = running.steps.slice(0, -1);
  enter(life, atStep({ ...running, record, steps }, running.index, effects.now()));
}

const wishOfPlan = ({ generation, action, target, dryRun }: RecordedPlan): Wish => ({
  ...{ generation, action, to: target, dryRun },
});

/** Whether the object is another than the plan was recorded for: a hub from a backup. Its generations count anew. */
const isForeign = ({ name }: Life, { uid }: RecordedPlan): boolean => uid !== name.uid;

async function takeOverRunning(life: Life, plan: RecordedPlan): Promise<void> {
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
      `the restored spec asks for ${wish.action} to ${wish.to}, which had not begun and does not begin; edit the spec to ask again`,
    );
  state.shown = shownOf(life, plan.before.phase === '' ? undefined : plan.before.phase);
  const running: RunningPlan = {
    ...{ record: own, sequence: plan.sequence, index: 0, part: 'write', write: 0, since: now },
    ...{ skipped: [], claimed: claimsOf(life), steps: [] },
    before: { shown: state.shown },
  };
  const lost = lostDecision(plan, name, obs);
  if (lost !== undefined) await write(life, { kind: 'decision', ...lost }, 'write lost decisions again');
  state.shown = { ...state.shown, phase: phaseOf(plan.sequence), actionStartTime: plan.startedAt };
  enter(life, atStep(running, indexOf(plan.sequence, name), now));
  await record(life, { [ANNOTATIONS.plan]: JSON.stringify(own) });
}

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

/** Status of a placement that rests, as far as the object does not say it. */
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

async function takeOverIdle(life: Life, plan: RecordedPlan, paused: Paused | undefined): Promise<void> {
  const { state, effects } = life;
  const desired = effects.desired();
  const home = state.home ?? plan.home;
  state.settled = plan.done === 'Completed' && plan.sequence !== 'revert' ? wishOfPlan(plan) : undefined;
  const { lastAction } = plan.before;
  // A plan that was taken back leaves what was before it.
  if (state.settled === undefined && plan.done !== 'Abandoned' && lastAction !== undefined)
    state.settled = { generation: plan.generation, action: lastAction, to: home, dryRun: false };
  const wish = wishOf(desired, state);
  const isAsked = wish !== undefined && !isSameWish(state.settled, wish);
  if (!isForeign(life, plan)) state.handled = Math.max(state.handled, plan.generation);
  else if (!isAsked) state.handled = desired.generation;
  else {
    // An old `action: Failover` in a backup starts nothing (P13.4).
    state.paused = {
      answer: 'AllowFailover',
      message: 'the hub was restored, and the spec asks for what was not done last',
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

/** The spec and the clusters agree on where it is. */
async function settleAt(life: Life, home: string): Promise<void> {
  const { state, effects } = life;
  const desired = effects.desired();
  state.home = home;
  const { action } = desired.spec;
  state.settled = { generation: desired.generation, action: action ?? 'Deploy', to: home, dryRun: false };
  state.handled = Math.max(state.handled, desired.generation);
  await settle(life, home, restPhase(action));
}

/** It rests at home if nothing is missing; else a plan to stay there brings the rest about. */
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
    ...{ uid: life.name.uid, fence: state.fence, plan: state.plan, generation, dryRun: false },
    action: phase === 'FailedOver' ? 'Failover' : phase === 'Relocated' ? 'Relocate' : 'Deploy',
    sequence: phase === 'FailedOver' ? 'failover' : phase === 'Relocated' ? 'relocate' : 'deploy',
    ...{ home, target: home, clusters: state.clusters, startedAt: now, done: 'Completed' },
    decision: { current: home, retained: [] },
    before: { phase },
  };
  await record(life, {
    [ANNOTATIONS.plan]: JSON.stringify(state.last),
    [ANNOTATIONS.lastCluster]: home,
    [ANNOTATIONS.appNamespace]: obs.hub.vrgNamespace,
  });
}

function showPaused(life: Life): void {
  const { state, effects } = life;
  if (state.paused === undefined) return;
  const { answer, message, reason, since } = state.paused;
  const observedGeneration = effects.desired().generation;
  state.observed = Math.max(state.observed, observedGeneration);
  const isAllowed = answer === 'AllowFailover';
  const status = isAllowed ? 'True' : 'False';
  state.shown = {
    ...state.shown,
    ...(isAllowed && { phase: 'WaitForUser' }),
    progression: 'Paused',
    available: { status, reason: isAllowed ? 'WaitForUser' : 'Paused', message, observedGeneration },
    peerReady: { status, reason: 'Paused', message, observedGeneration },
  };
  if (reason === undefined) delete state.stuck;
  else {
    const waiting = { reason, awaited: 'somebody decides', seen: message, bound: 'none' as const, since };
    noteWait(life, { ...waiting, step: 'pause', plan: state.plan, isFinal: true }, 0);
  }
  show(life);
}

/** Waits for a person, or for clusters to say something else (P13.4). */
export async function pausedTurn(life: Life): Promise<void> {
  const { state, effects } = life;
  const { paused } = state;
  if (paused === undefined) return;
  const desired = effects.desired();
  const wish = wishOf(desired, state);
  if (wish?.action === 'Failover' && (paused.word || desired.generation > paused.generation)) {
    if (await failoverAfterPause(life, wish)) return;
  }
  const isSuperseded = paused.reason === 'Superseded' && !paused.word;
  showPaused(life);
  await effects.rest(state, false);
  await effects.wait(timesFor(life).repair);
  // A plan of a higher fence is left alone until a person says otherwise.
  if (!isSuperseded) life.mustAdopt = true;
}

async function failoverAfterPause(life: Life, wish: Wish): Promise<boolean> {
  const { state, effects } = life;
  const { clusters } = state;
  if (clusters?.includes(wish.to) !== true) return false;
  const obs = await effects.observe(
    {
      ...{ clusters: 'both', fresh: 'both', awaited: awaitedOf(state, clusters), pace: 'fast' },
      judge: { deployed: true },
    },
    `ask ${wish.to}`,
  );
  learn(life, obs);
  const context = { state, desired: effects.desired(), obs, retiring: false };
  const isAccepted = obs.hub.judgement === undefined || obs.hub.judgement.kind === 'Accepted';
  const home = homeOf(context, wish.to);
  if (
    isAccepted &&
    !wish.dryRun &&
    hasFinalSyncFlag(obs, wish.to) &&
    isSecondaryProven(answerOf(obs, home))
  ) {
    // The request stays open, and is carried out where the application then is.
    delete state.paused;
    state.home = wish.to;
    await stayAt(life, wish.to, 'relocate');
    return true;
  }
  if (!isAccepted || hasFinalSyncFlag(obs, wish.to) || !gateFor(context, wish, home).ok) return false;
  delete state.paused;
  clearWait(life);
  const sequence = wish.dryRun ? 'test' : 'failover';
  await begin(life, { sequence, wish, home });
  return true;
}

/** Another writes under a higher fence: adopt again, or, the second time in a while, stop (P13.4). */
export function giveWay(life: Life): void {
  const { state, effects } = life;
  const now = effects.now();
  const times = timesFor(life);
  const isSecond = state.raisedAt !== undefined && now - state.raisedAt < times.superseded;
  state.raisedAt = now;
  if (!isSecond) {
    life.mustAdopt = true;
    return;
  }
  state.paused = {
    ...{ answer: 'Stop', reason: 'Superseded', message: 'another controller writes under a higher number' },
    ...{ generation: effects.desired().generation, word: false, since: now },
  };
  if (state.running !== undefined) keep(life, state.running, 'Abandoned');
  delete state.running;
  showPaused(life);
}

/** Whether a step is of those that the way back holds. */
export const isHeldBack = (plan: RunningPlan): boolean => {
  const name = stepNameOf(plan);
  return plan.isBack === true && (name === 'F8' || name === 'F9' || name === 'F10');
};
