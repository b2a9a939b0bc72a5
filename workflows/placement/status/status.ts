/** Computes status from a plan (P10). Pure. */
import { outlineOf } from '../../../api/placement/steps.js';
import type { PlacementCondition, PlacementUpdate } from '../contract.js';
import type { PlacementState, RunningPlan, PlacementStatusFields } from '../state.js';
import { placementStepOf } from '../moves/steps.js';
import type { StepStatusChange, PlacementStepName } from '../moves/steps.js';
import { stepNameOf, stepSummaryOf } from '../moves/plan.js';

/** A point in a step at which status changes. */
export type StepMoment = StepStatusChange['at'];

/** Returns the status at a moment of the current step, or the same object if nothing changes (P10.1, P10.2). */
export function statusAtMoment(
  shown: PlacementStatusFields,
  plan: RunningPlan,
  at: StepMoment,
  { isDiscovered, isMetro }: { isDiscovered: boolean; isMetro: boolean },
): PlacementStatusFields {
  const name = stepNameOf(plan);
  if (name === undefined) return shown;
  const step = placementStepOf(name);
  let now = shown;
  for (const change of step.shows) {
    if (change.at !== at) continue;
    const progression =
      (isDiscovered ? change.discovered : undefined) ??
      (isMetro ? change.metro : undefined) ??
      change.progression;
    now = {
      ...now,
      ...(change.phase !== undefined && { phase: change.phase }),
      ...(progression !== undefined && { progression }),
    };
    if (change.phase !== undefined) now = { ...now, ...availableIn(now, change.phase, plan) };
  }
  if (at === 'enter' && step.peer !== undefined)
    now = { ...now, peerReady: condition('False', step.peer, stepSummaryOf(name, plan), plan) };
  if (at === 'proven') now = applyProof(now, name, plan);
  return JSON.stringify(now) === JSON.stringify(shown) ? shown : now;
}

const condition = (
  status: PlacementCondition['status'],
  reason: string,
  message: string,
  { record: { generation } }: RunningPlan,
): PlacementCondition => ({ status, reason, message, observedGeneration: generation });

/** The Available condition for a phase (P10.2). */
function availableIn(
  shown: PlacementStatusFields,
  phase: NonNullable<StepStatusChange['phase']>,
  plan: RunningPlan,
): Pick<PlacementStatusFields, 'available'> {
  switch (phase) {
    case 'Initiating':
      return { ...(shown.available !== undefined && { available: shown.available }) };
    case 'Deploying':
    case 'FailingOver':
    case 'Relocating':
      return { available: condition('False', phase, phase, plan) };
    case 'FailedOver':
      // At T1 a test enters this phase again, after its restore has finished.
      return plan.sequence === 'test' && outlineOf(stepNameOf(plan)).holdsTest
        ? { ...(shown.available !== undefined && { available: shown.available }) }
        : { available: condition('False', phase, 'the target is not ready yet', plan) };
    case 'Deployed':
    case 'Relocated':
      return { available: condition('True', phase, 'Completed', plan) };
  }
}

/** Sets the conditions that a step's proof makes True. */
function applyProof(
  shown: PlacementStatusFields,
  name: PlacementStepName,
  plan: RunningPlan,
): PlacementStatusFields {
  const { restoresTarget, makesAvailable, makesPeerReady } = outlineOf(name);
  if (restoresTarget && makesAvailable)
    return { ...shown, available: condition('True', 'FailedOver', 'Completed', plan) };
  return makesPeerReady ? { ...shown, peerReady: condition('True', 'Success', 'Ready', plan) } : shown;
}

/**
 * Builds the complete status update.
 *
 * @param failing describes an activity that keeps failing
 */
export function buildPlacementUpdate(
  state: PlacementState,
  progressing: Omit<PlacementCondition, 'observedGeneration'>,
  failing?: string,
): PlacementUpdate {
  const { shown, observed, handled, running, trouble: problem } = state;
  const stuck = failing === undefined ? state.stuck : { reason: 'ActivityFailing', message: failing };
  const { phase, progression, preferredDecision, actionStartTime, actionDuration } = shown;
  const peerReady =
    problem?.ofPeer === undefined || shown.peerReady === undefined
      ? shown.peerReady
      : { ...shown.peerReady, status: 'False' as const, reason: 'NotSecondary', message: problem.ofPeer };
  // A condition stays valid for a later spec that needed no plan. Otherwise `kubectl wait` would wait forever (P10.3).
  const withCurrentGeneration = (proven: PlacementCondition | undefined): PlacementCondition | undefined =>
    proven === undefined || proven.observedGeneration < (running?.record.generation ?? 0)
      ? proven
      : { ...proven, observedGeneration: Math.max(proven.observedGeneration, handled) };
  return {
    phase,
    progression,
    preferredDecision,
    observedGeneration: observed,
    actionStartTime: actionStartTime ?? null,
    actionDuration: actionDuration ?? null,
    conditions: {
      Available: withCurrentGeneration(shown.available),
      PeerReady: withCurrentGeneration(peerReady),
      Stuck: {
        status: stuck === undefined ? 'False' : 'True',
        reason: stuck?.reason ?? 'NotStuck',
        message: stuck?.message ?? '',
        observedGeneration: observed,
      },
      Progressing: { ...progressing, observedGeneration: observed },
    },
  };
}
