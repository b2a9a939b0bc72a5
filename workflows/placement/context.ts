/**
 * The operations that all parts of a placement's reconcile loop share. The loop adopts, evaluates
 * the latest request, repairs drift, runs the plan and waits. It does not depend on Temporal: all side effects go
 * through `PlacementEffects`, so tests can run it against two in-memory clusters.
 */
import type { PlacementObservation } from './contract/observation.js';
import type { PlacementEvent, PlacementTimes, PlacementUpdate, WriteToken } from './contract.js';
import { clusterAnswerOf, foundVrgOf, isSecondaryProven } from './facts.js';
import { PLACEMENT_ANNOTATIONS, vrgWorkName } from '../../api/placement/names.js';
import { formatRecordedSteps, outlineOf } from '../../api/placement/steps.js';
import { compareFencingTokens, parseFencingToken } from '../../api/placement/token.js';
import { formatAwaitedClaims } from '../../api/placement/awaited-claims.js';
import { awaitedClaimsOf, observeProtectedClaims } from './claims.js';
import { knownDecision, stepNameOf } from './moves/plan.js';
import type { PlacementState } from './state.js';
import { buildPlacementUpdate } from './status/status.js';
import { observePromotion } from './writes.js';
import { isOverrulable, listWaitRecords, toWaitRecord } from './status/wait-records.js';
import {
  STUCK_REASONS,
  stuckAdviceFor,
  boundMs,
  crowdedPollAfter,
  isCrowded,
  slowPollAfter,
  pollAfter,
  withDefaultTimes,
} from './status/waits.js';
import { observeVolSync } from './volsync.js';
import { explainWait, findFix } from './status/explain.js';
import { explainConditions, progressingOf } from './status/conditions.js';
import type { PlacementContext, PlacementEffects, PlacementWait } from './context-types.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

export const placementTimesFor = ({ effects }: PlacementContext): PlacementTimes =>
  withDefaultTimes(effects.desired().spec.times);

/** Queues an Event for the next status update. */
export function queuePlacementEvent(
  placement: PlacementContext,
  type: PlacementEvent['type'],
  reason: string,
  message: string,
): void {
  placement.events.push({ type, reason, message });
}

const omitMessages = (key: string, value: unknown): unknown => (key === 'message' ? '' : value);

/**
 * The texts that can change while no field does. None is carried from an earlier workflow run, so on replay both sides of
 * a comparison have the same wording.
 */
const listOwnTexts = ({ texts, waiting, request, failing }: PlacementContext): string =>
  JSON.stringify({
    ...texts,
    failing,
    request: request && [request.generation, request.until],
    wait: waiting?.step === 'pause' ? undefined : waiting?.message,
  });

/** Whether a refusal differs from the one that status has, whose wording may be that of an earlier release. */
export function noteRefusal(
  placement: PlacementContext,
  message: string,
  shown: string | undefined,
): boolean {
  const known =
    placement.comparesFields && shown !== undefined ? (placement.texts.refusal ?? message) : shown;
  placement.texts.refusal = message;
  return known !== message;
}

/** Builds the current status update, and drains the queued Events and ended steps into it. */
function takeUpdate(placement: PlacementContext): { update: PlacementUpdate; isNew: boolean } {
  const lasting = buildPlacementUpdate(placement.state, progressingOf(placement), placement.failing);
  const waits = listWaitRecords(placement);
  const text = placement.comparesFields
    ? JSON.stringify({ ...lasting, waits }, omitMessages)
    : JSON.stringify(lasting);
  const texts = listOwnTexts(placement);
  const isDown = placement.answers[placement.state.home ?? '']?.kind === 'Unknown';
  const isNew =
    text !== placement.sent ||
    (placement.comparesFields && texts !== placement.sentTexts) ||
    placement.events.length > 0 ||
    placement.ended.length > 0 ||
    // The explanation of a wait says whether the primary cluster responds.
    (placement.waiting !== undefined &&
      isDown !== placement.wasPrimaryDown &&
      placement.effects.isPatched('placement-explains-outage'));
  placement.sent = text;
  placement.sentTexts = texts;
  placement.wasPrimaryDown = isDown;
  return {
    update: {
      ...lasting,
      conditions: explainConditions(placement, lasting.conditions),
      waits,
      events: placement.events.splice(0),
      ended: placement.ended.splice(0),
    },
    isNew,
  };
}

/** Mirrors the current status if it has changed (P10.1). */
export function mirrorPlacementStatus(placement: PlacementContext): void {
  const { update, isNew } = takeUpdate(placement);
  if (isNew) placement.effects.mirror(update);
}

/** Reports the last error of an activity that keeps failing or, with undefined, that it has ended (P11.5). */
export function reportFailingActivity(placement: PlacementContext, failure: string | undefined): void {
  placement.failing = failure && `${failure}. To fix: ${STUCK_REASONS.ActivityFailing.todo}`;
  if (placement.failing !== undefined)
    queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCStuck', placement.failing);
  mirrorPlacementStatus(placement);
}

/** Writes annotations together with the status, and waits until they are stored. */
export async function recordPlacementAnnotations(
  placement: PlacementContext,
  annotations: Record<string, string | null>,
): Promise<void> {
  await placement.effects.record(
    {
      ...annotations,
      ...buildStepsAnnotation(placement.state),
      [PLACEMENT_ANNOTATIONS.claims]: formatAwaitedClaims(awaitedClaimsOf(placement.state)),
    },
    takeUpdate(placement).update,
  );
}

/** The times of the steps are added to writes that happen anyway, so they cost no request of their own (P4.5). */
function buildStepsAnnotation({ running, past }: PlacementState): Record<string, string> {
  const plan = running === undefined ? past[0] : { ...running.record, steps: running.steps };
  return plan === undefined ? {} : { [PLACEMENT_ANNOTATIONS.steps]: formatRecordedSteps(plan) };
}

/** Updates the context and state from an observation. */
export function applyObservation(placement: PlacementContext, obs: PlacementObservation): void {
  const { state } = placement;
  placement.obs = obs;
  placement.hasWritten = false;
  if (obs.hub.drpc?.isStatusStale === true) placement.sent = '';
  state.vrgNamespace = obs.hub.vrgNamespace;
  state.oldCopy ??= obs.hub.drpc?.oldCopy;
  if (state.clusters === undefined && obs.hub.policy !== undefined) state.clusters = obs.hub.policy.clusters;
  observePromotion(placement, obs);
  observeVolSync({ state, obs });
  observeProtectedClaims({ state, obs });
  const decision = knownDecision({ state, obs });
  for (const cluster of Object.keys(obs.clusters)) {
    placement.answers[cluster] = { ...clusterAnswerOf(obs, cluster), at: obs.at };
    const vrg = foundVrgOf(obs, cluster)?.vrg;
    if (vrg?.replicationState === 'primary') state.replicationIds[cluster] = vrg.failoverIds;
    const isNamed = decision.current === cluster || decision.retained.includes(cluster);
    if (!isNamed && isSecondaryProven(clusterAnswerOf(obs, cluster))) state.placed[cluster] = false;
  }
}

/** Whether another controller has written with a higher fence than ours (P13.4). */
export function isOverwritten({ state }: PlacementContext, obs: PlacementObservation): boolean {
  const isHigher = (token: WriteToken | undefined): boolean =>
    (parseFencingToken(token)?.fence ?? 0) > state.fence;
  return (
    isHigher(obs.hub.decision.token) ||
    Object.values(obs.clusters).some(
      (answer) => answer.kind === 'Found' && answer.fresh && isHigher(answer.vrg.token),
    ) ||
    Object.values(obs.hub.clusters).some(({ work }) => isHigher(work?.token))
  );
}

/** Whether the object's generation is lower than one that was already evaluated. */
export const isGenerationRolledBack = (
  { observed }: PlacementState,
  { hub }: PlacementObservation,
): boolean => (hub.drpc?.generation ?? observed) < observed;

/** Whether the hub was rolled back, so that it shows an older state than the workflow has written (P3.8). */
export const isHubRolledBack = ({ state }: PlacementContext, obs: PlacementObservation): boolean =>
  isGenerationRolledBack(state, obs) ||
  (obs.hub.decision.token !== undefined &&
    state.decision !== undefined &&
    compareFencingTokens(obs.hub.decision.token, state.decision.token) < 0) ||
  Object.entries(state.written).some(([cluster, { token }]) => {
    const work = obs.hub.clusters[cluster]?.work;
    return (
      work?.token !== undefined && work.malformed !== true && compareFencingTokens(work.token, token) < 0
    );
  });

/**
 * Reports a wait in status, as Stuck once it exceeds its time limit, and then waits for a change or the next poll
 * (P10.4, P11).
 */
export async function reportAndWait(placement: PlacementContext, waiting: PlacementWait): Promise<void> {
  const { effects, state } = placement;
  const times = placementTimesFor(placement);
  const age = effects.now() - waiting.since;
  recordWait(placement, waiting, age);
  mirrorPlacementStatus(placement);
  await effects.checkpoint(state, false);
  const isPatient =
    waiting.endless === true && placement.request === undefined && state.running?.isBack !== true;
  // The return of a cluster is signalled, and hundreds of polls a minute would slow the failovers that remain.
  const patientMs = slowPollAfter(isCrowded(placement.obs) ? Infinity : age, times);
  await effects.wait(isPatient ? patientMs : pollDelayOf(placement, age));
}

/** In a crowd, polls would only find the same views again, and the cleanup yields to other failovers (P11.6). */
export function pollDelayOf(placement: PlacementContext, ageMs: number): number {
  const {
    obs,
    state: { running },
    request,
  } = placement;
  const times = placementTimesFor(placement);
  // The bridge does not signal the late answer to a request that it has not seen waiting.
  const awaitsAnswer = request !== undefined && obs?.pendingViews?.[request.cluster] !== undefined;
  if (!isCrowded(obs) || awaitsAnswer) return pollAfter(ageMs, times);
  const yields =
    running !== undefined &&
    request === undefined &&
    outlineOf(stepNameOf(running)).cleansOldPrimary === 'demote';
  return yields ? slowPollAfter(ageMs, times) : crowdedPollAfter(ageMs, times);
}

/** Records the current wait, and sets or clears Stuck. */
export function recordWait(placement: PlacementContext, waiting: PlacementWait, age: number): void {
  const { state, name, effects } = placement;
  const times = placementTimesFor(placement);
  const { reason, cluster = '', awaited, seen, step, plan } = waiting;
  const message = `${step}: waiting until ${awaited}; last seen: ${seen}`;
  const waitReason =
    waiting.endless === true && reason === 'ClusterUnreachable' ? 'WaitingForOldHome' : reason;
  const record = { ...toWaitRecord(placement, waiting), reason: waitReason };
  const isLasting = waitReason === 'WaitingForOldHome' || findFix(placement, waiting, false) !== undefined;
  placement.waiting = {
    record: isLasting ? record : undefined,
    reason: waitReason,
    step,
    message,
    explanation: explainWait(placement, waiting, false),
  };
  const bound = boundMs(waiting.bound, times);
  const isOver =
    waiting.isFinal === true ||
    isOverrulable(reason) ||
    (bound !== undefined && age >= bound && waiting.endless !== true);
  if (!isOver) {
    delete state.stuck;
    return;
  }
  const { vrgNamespace = name.namespace } = state;
  const work = vrgWorkName(name.name, vrgNamespace);
  const advice =
    waiting.advice ?? stuckAdviceFor(reason, { ...name, cluster, vrgNamespace, work, step, plan });
  const since =
    state.stuck?.step === step && state.stuck.plan === plan
      ? state.stuck.since
      : new Date(waiting.since).toISOString();
  const lastEventAt = state.stuck?.reason === reason ? state.stuck.told : undefined;
  const now = effects.now();
  const isDue = lastEventAt === undefined || now - lastEventAt >= times.remind;
  const at = new Date(isDue ? now : lastEventAt).toISOString();
  const explanation = explainWait(placement, waiting, true);
  state.stuck = {
    record,
    claims: waiting.claims,
    reason,
    message: `${message} (as of ${at}). To fix: ${advice}`,
    explanation,
    since,
    told: isDue ? now : lastEventAt,
    plan,
    step,
  };
  if (isDue) queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCStuck', explanation);
}

export const createPlacementContext = (
  effects: PlacementEffects,
  name: PlacementContext['name'],
  state: PlacementState,
): PlacementContext => ({
  effects,
  name,
  state,
  events: [],
  ended: [],
  sent: '',
  comparesFields: true,
  texts: {},
  sentTexts: '{}',
  wasPrimaryDown: false,
  evaluatedGeneration: 0,
  answers: {},
  mustAdopt: state.fence === 0,
});

export function clearWait(placement: PlacementContext): void {
  delete placement.waiting;
  delete placement.store;
  delete placement.state.stuck;
}
