/** The round trips that a failover saves on its way to the decision (P6.2). */
import { outlineOf } from '../../../api/placement/steps.js';
import type { PlacementContext } from '../context-types.js';
import { placementTimesFor } from '../context.js';
import { lastVrgOf, type PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf } from '../facts.js';
import { isCrowded, slowPollAfter } from '../status/waits.js';
import type { RunningPlan } from '../state.js';
import { currentCheckOf, stepNameOf } from './plan.js';
import { PROOFS } from './proofs.js';
import { stepAt } from './steps.js';

/** How old the observation of F1 may be when it stands in for that of F2. */
const MAX_REUSE_MS = 10_000;

const takesShortPath = ({ effects }: PlacementContext, { sequence }: RunningPlan): boolean =>
  sequence === 'failover' && effects.isPatched('placement-short-failover');

const isUnavailable = (obs: PlacementObservation, cluster: string): boolean => {
  const answer = clusterAnswerOf(obs, cluster);
  return answer.kind === 'Unknown' && answer.reason === 'NotAvailable';
};

/** F2 need not ask a source that cannot answer. In a crowd, the view of a protected source is recent enough. */
export function canSkipAskingSource(placement: PlacementContext, plan: RunningPlan, ageMs: number): boolean {
  const { obs, effects, hasWritten } = placement;
  if (placement.observedPosition !== undefined) return false;
  if (obs === undefined || hasWritten === true || ageMs > MAX_REUSE_MS) return false;
  // These need a current fence and a listing of the stores.
  if (obs.hub.policy?.isMetro === true || effects.desired().spec.isDiscovered === true) return false;
  const { home } = plan.record;
  const vrg = lastVrgOf(clusterAnswerOf(obs, home));
  const isKnown = isCrowded(obs) && vrg?.replicationState === 'primary' && vrg.protected.ok;
  return (
    currentCheckOf(plan) === PROOFS.homeWasAsked &&
    (isKnown || isUnavailable(obs, home)) &&
    takesShortPath(placement, plan)
  );
}

/** Whether the write of the current step also makes those of F5. */
export const promotesWithDecision = (placement: PlacementContext, plan: RunningPlan): boolean =>
  outlineOf(stepNameOf(plan)).failsOver === 'retain' && !plan.isPromoted && takesShortPath(placement, plan);

/** In a crowd, the record that ends F7 also reports F8, which then needs no report until its proof is read. */
export const reportsCleanupEarly = (placement: PlacementContext, plan: RunningPlan): boolean =>
  outlineOf(stepAt(plan.record, plan.index + 1)).cleansOldPrimary === 'demote' &&
  isCrowded(placement.obs) &&
  takesShortPath(placement, plan);

/** Whether F8 has waited so long for a source that F2 did not ask, that it must ask now. */
export const mustAskSource = (placement: PlacementContext, plan: RunningPlan): boolean =>
  placement.state.sourceQuery === 'skipped' &&
  currentCheckOf(plan) === PROOFS.oldShowsSecondary &&
  placement.effects.now() - plan.since >= slowPollAfter(0, placementTimesFor(placement));

/** The target of a plain failover, whose Secondary this epoch has confirmed itself. */
export function findTrustedTarget({ state, effects, obs }: PlacementContext): string | undefined {
  const { action, failoverCluster, dryRun, isDiscovered } = effects.desired().spec;
  const isPlain =
    action === 'Failover' &&
    dryRun !== true &&
    isDiscovered !== true &&
    (state.volSync ?? state.running) === undefined &&
    state.past[0]?.done === 'Completed' &&
    obs?.hub.policy?.isMetro === false;
  return isPlain ? failoverCluster : undefined;
}

/** In a crowd, the next turn reports the promotion together with its result. */
export const hasJustPromoted = (placement: PlacementContext | undefined): boolean =>
  placement?.state.running !== undefined &&
  outlineOf(stepNameOf(placement.state.running)).failsOver === 'promote' &&
  placement.waiting === undefined;
