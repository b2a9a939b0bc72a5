/** Adopts the existing state of a placement (P13.3). */
import { parsePlan } from '../../api/placement/recorded-plan.js';
import { formatToken } from '../../api/placement/token.js';
import type { RecordedPlan } from './contract.js';
import type { Observation, VrgFacts, VrgWant } from './contract-activities.js';
import { adopt, highestFence, inheritedPlan, orphansOf } from './adoption.js';
import type { Adoption, AdoptionContext } from './adoption.js';
import { answerOf, found, isSecondaryProven, workOf } from './facts.js';
import {
  clearWait,
  EpochOver,
  isPutBack,
  isRewound,
  learn,
  record,
  show,
  tell,
  timesFor,
  write,
} from './life.js';
import type { Life } from './life.js';
import { showPaused } from './pause.js';
import { ANNOTATIONS, atStep } from './plan.js';
import { enter, keep } from './planning.js';
import { settleAt, takeOverIdle, takeOverRunning } from './resuming.js';
import type { PlacementState, RunningPlan } from './state.js';
import { pollAfter } from './waits.js';

/** Adopts the placement and returns true. If it cannot be adopted yet, waits and returns false. */
export async function adoptNow(life: Life): Promise<boolean> {
  const { effects, state } = life;
  const obs = await effects.observe(
    { clusters: 'both', fresh: 'both', awaited: {}, pace: 'fast', ...judging(life) },
    'observe both clusters',
  );
  learn(life, obs);
  if (await yieldsToOriginal(life, obs)) return false;
  // Without a DRPolicy, use the recorded clusters if the hub knows them.
  const said = parsePlan(obs.hub.drpc?.plan)?.clusters;
  if (said?.every((cluster) => cluster in obs.hub.clusters) === true) state.clusters ??= said;
  const { clusters } = state;
  const { judgement } = obs.hub;
  if (clusters === undefined || (judgement?.kind === 'Refused' && judgement.isForeign === true))
    return refuseAdoption(life);
  const recorded = recordedPlan(life, { uid: life.name.uid, desired: effects.desired(), obs, clusters });
  const own = newest(state.running?.record ?? state.last, recorded);
  const context: AdoptionContext = {
    uid: life.name.uid,
    desired: effects.desired(),
    obs,
    clusters,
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
    life.store = await effects.store('query the S3 stores');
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

/** Returns the workflow's own plan, unless the recorded plan is newer, which means that the own plan was abandoned. */
const newest = (
  own: RecordedPlan | undefined,
  recorded: RecordedPlan | undefined,
): RecordedPlan | undefined =>
  own !== undefined && recorded !== undefined && own.uid === recorded.uid && recorded.plan > own.plan
    ? undefined
    : own;

const judging = ({ state }: Life) =>
  state.plan === 0 ? { judge: { deployed: state.home !== undefined } } : {};

/** Raises the fence above every fence that was ever written. */
function raise(state: PlacementState, highest: number): void {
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
export async function yieldsToOriginal(life: Life, { hub }: Observation): Promise<boolean> {
  const { effects, state } = life;
  if (hub.leaseHeld) {
    await effects.rest(state, false);
    await effects.wait(pollAfter(600_000, timesFor(life)));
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
      `annotation ${ANNOTATIONS.plan} is not a valid plan for this placement; using the state of the clusters instead`,
    );
  return undefined;
}

/**
 * Ends the epoch after the hub was rolled back, because generations are reused from then on. The next epoch gets the
 * plan as it would on a restored hub, or no plan if a cluster has fallen behind it. It never gets the stale plan that
 * the hub shows (P13.3).
 */
async function handOver(life: Life, plan: RecordedPlan | undefined): Promise<never> {
  const message = 'the hub was rolled back to an earlier state';
  tell(life, 'Warning', 'HubPutBack', message);
  life.state.observed = 0;
  const copy = plan && { ...plan, uid: '', fence: life.state.fence, plan: life.state.plan };
  await record(life, { [ANNOTATIONS.plan]: copy === undefined ? null : JSON.stringify(copy) });
  throw new EpochOver('HubPutBack', message);
}

/**
 * Reports that the DRPolicy is not ready (P2.2), or that the clusters hold resources that must not be adopted (P2.8,
 * P2.9).
 */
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

/** Adopts VRGs that lack one of our ManifestWorks, because the agent would delete them after an hour (P13.3). */
async function adoptOrphans(life: Life, context: AdoptionContext): Promise<void> {
  for (const cluster of orphansOf(context)) {
    const result = await write(life, { kind: 'adopt', cluster }, `adopt the VRG on ${cluster}`);
    const vrg = found(context.obs, cluster)?.vrg;
    if (result.kind === 'done' && vrg !== undefined) life.state.written[cluster] = wantedBy(life.state, vrg);
  }
}

/** The fields that a manifest and a VRG have in common. */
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
  dryRun,
  prepareForFinalSync,
  runFinalSync,
  ...((action === 'Failover' || action === 'Relocate' || action === '') && {
    action,
  }),
  ...((test === 'true' || test === 'false') && { test }),
});

/** Treats the current ManifestWorks and decisions as if this workflow had written them. */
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
        `found plan ${adoption.plan.plan}, which ${adoption.isOver ? 'has ended' : 'now resumes'}`,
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
          `no plan is recorded; the state of the clusters matches the spec (${adoption.row})`,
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
      if (!wasPaused) tell(life, 'Warning', 'DRPCAdopted', `paused: ${message}`);
      showPaused(life);
    }
  }
}

/** Discards the workflow's own plans and takes the state from the hub. */
function forget(life: Life): void {
  const { state } = life;
  if (state.running !== undefined) keep(life, state.running, 'Abandoned');
  delete state.running;
  delete state.last;
  trustHub(life);
}

/** Rewrites everything that this workflow has written, with tokens higher than any on a rolled-back hub. */
async function rewriteAll(life: Life): Promise<void> {
  const { state } = life;
  for (const [cluster, { token: _, ...want }] of Object.entries(state.written)) {
    await write(life, { kind: 'vrg', cluster, want }, `rewrite the VRG of ${cluster}`);
  }
  if (state.decision === undefined) return;
  const { current, retained } = state.decision;
  await write(life, { kind: 'decision', current, retained }, 'rewrite the decisions');
}

/** Restarts the current step of the running plan. The step detects work that is already done. */
function again(life: Life, running: RunningPlan): void {
  const { state, effects } = life;
  const record = { ...running.record, fence: state.fence };
  const steps = running.steps.slice(0, -1);
  enter(life, atStep({ ...running, record, steps }, running.index, effects.now()));
}
