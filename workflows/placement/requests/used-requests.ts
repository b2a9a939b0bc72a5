/** The requests that were used or withdrawn, so that a manifest cannot make one again (P9.6). Pure. */
import { parseRecordedPlan, type RecordedPlan } from '../../../api/placement/recorded-plan.js';
import { formatMoveKey } from '../../../api/placement/requests.js';
import type { PlacementObservation } from '../contract/observation.js';
import type { PlacementState } from '../state.js';

type Known = { state: PlacementState; obs?: PlacementObservation | undefined };
type UsedRequests = NonNullable<RecordedPlan['used']>;

export const findLatestRecord = ({ state, obs }: Known): RecordedPlan | undefined =>
  state.running?.record ?? state.last ?? parseRecordedPlan(obs?.hub.drpc?.plan);

/** The plans of 0.4.0 record none, so the plans that the workflow remembers count too. */
export function findUsedRequests({ state, obs }: Known): UsedRequests {
  const latest = findLatestRecord({ state, obs });
  const { used, before } = latest ?? {};
  const moves = [...state.past, ...(latest === undefined ? [] : [latest])]
    .filter(({ dryRun, sequence }) => !dryRun && sequence !== 'revert')
    .map(({ action, target }) => formatMoveKey(action, target));
  if (before?.lastAction !== undefined) moves.push(formatMoveKey(before.lastAction, before.lastCluster));
  // The creator of the object may have written the recorded plan.
  const earlier = Array.isArray(used?.moves) ? used.moves : [];
  return { moves: [...new Set([...earlier, ...moves])], requestedAt: used?.requestedAt };
}

export const isLaterRequestTime = (at: string | undefined, than: string | undefined): boolean =>
  at !== undefined && (than === undefined || at > than);

/** What a plan that begins now records. It uses up the object's request time. */
export function recordUsedRequests(known: Known): UsedRequests {
  const used = findUsedRequests(known);
  const requestedAt = known.obs?.hub.drpc?.requestedAt;
  return isLaterRequestTime(requestedAt, used.requestedAt) ? { ...used, requestedAt } : used;
}
