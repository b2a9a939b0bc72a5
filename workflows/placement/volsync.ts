/** What a placement knows about its VolSync claims, and the checks that depend on it (P19). Pure. */
import { formatTruncatedList } from '../../api/core/text.js';
import { planStepsOf } from '../../api/placement/steps.js';
import {
  lastVrgOf,
  type PlacementObservation,
  type VolSyncClaims,
  type VrgWant,
} from './contract/observation.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  isVrgPrimary,
  isVrgReady,
  hasFinalSyncFlag,
  vrgWorkOf,
} from './facts.js';
import type { PlacementState, RunningPlan } from './state.js';

type Known = { state: PlacementState; obs: PlacementObservation };

const MAX_LISTED_CLAIMS = 10;

/** Names claims in a status message. */
export const listClaims = (claims: readonly string[]): string =>
  formatTruncatedList(claims, MAX_LISTED_CLAIMS);

/** Whether a cluster's last known VRG or its manifest has VolSync claims. */
export const showsVolSync = (obs: PlacementObservation, cluster: string): boolean =>
  lastVrgOf(clusterAnswerOf(obs, cluster))?.volSync !== undefined ||
  vrgWorkOf(obs, cluster)?.destinations !== undefined;

/** Remembers the claims of each primary, because a failover needs them after the view of its cluster is lost. */
export function observeVolSync({ state, obs }: Known): void {
  const clusters = Object.keys(obs.hub.clusters);
  if (clusters.some((cluster) => showsVolSync(obs, cluster))) state.volSync ??= { claims: {} };
  const { volSync } = state;
  if (volSync === undefined) return;
  for (const cluster of clusters) {
    const vrg = lastVrgOf(clusterAnswerOf(obs, cluster));
    if (vrg?.replicationState !== 'primary' || vrg.dryRun) continue;
    // A relocation deletes the claims, which does not make them dispensable.
    const kept = hasFinalSyncFlag(obs, cluster) ? volSync.claims[cluster] : {};
    volSync.claims[cluster] = { ...kept, ...vrg.volSync?.claims };
  }
  if (state.running !== undefined) state.running = withVolSyncStep(state.running);
  else if (findStoppedClaims(state).length === 0) delete volSync.stopped;
}

/** Adds S1 to a plan that has not passed its position, so that the plan's index keeps its meaning (P25.1). */
function withVolSyncStep(plan: RunningPlan): RunningPlan {
  const record = { ...plan.record, volSync: true as const };
  const position = planStepsOf(record).indexOf('S1');
  return position < 0 || plan.index < position ? { ...plan, record } : plan;
}

/** Notes the writes after which earlier syncs prove nothing. Call it before `written` is updated. */
export function noteVolSyncWrite(state: PlacementState, cluster: string, want: VrgWant, now: number): void {
  const { volSync, written } = state;
  if (volSync === undefined) return;
  // A promotion deletes the cluster's ReplicationDestinations together with their snapshots.
  if (written[cluster]?.replicationState === 'primary' && want.replicationState === 'secondary')
    volSync.demotedAt = { ...volSync.demotedAt, [cluster]: now };
  if (want.prepareForFinalSync) volSync.stopped = { cluster, at: now };
}

/** The operator does not resume the schedule of a claim after a relocation was dropped (P19.11). */
export function findStoppedClaims({ volSync, home }: PlacementState): string[] {
  if (volSync?.stopped === undefined || volSync.stopped.cluster !== home) return [];
  return findUnsyncedClaims(volSync.claims[volSync.stopped.cluster] ?? {}, volSync.stopped.at);
}

/** Whether the primary still reports syncs from before a test, whose snapshots are gone (P19.12). */
export function awaitsResync({ volSync, home = '' }: PlacementState): boolean {
  const [, since] = Object.entries(volSync?.demotedAt ?? {}).find(([cluster]) => cluster !== home) ?? [];
  return Object.values(volSync?.claims[home] ?? {}).some((at) => Date.parse(at) <= (since ?? 0));
}

/** The claims that have not synced after this time, in milliseconds. */
const findUnsyncedClaims = (claims: VolSyncClaims, since = 0): string[] =>
  Object.keys(claims).filter((claim) => !(Date.parse(claims[claim] ?? '') > since));

/** The claims of a cluster's last known primary, including those that it was still restoring. */
const claimsOn = ({ state, obs }: Known, cluster: string): VolSyncClaims => ({
  ...Object.fromEntries((vrgWorkOf(obs, cluster)?.destinations ?? []).map((claim) => [claim, ''])),
  ...state.volSync?.claims[cluster],
});

/** The source's claims that are not in both the target's manifest and its VRG. */
function findMissingDestinations(known: Known, source: string, target: string): string[] {
  const written = vrgWorkOf(known.obs, target)?.destinations ?? [];
  const applied = foundVrgOf(known.obs, target)?.vrg.volSync?.destinations ?? [];
  return Object.keys(claimsOn(known, source)).filter(
    (claim) => !written.includes(claim) || !applied.includes(claim),
  );
}

/** Describes the claims of which a failover would find no copy on the target (P19.9). */
export function describeUncopiedClaims(known: Known, source: string, target: string): string | undefined {
  const uncopied = new Set([
    ...findMissingDestinations(known, source, target),
    ...findUnsyncedClaims(claimsOn(known, source), known.state.volSync?.demotedAt?.[target]),
  ]);
  return uncopied.size === 0
    ? undefined
    : `${target} is not known to have a copy of the VolSync claims ${listClaims([...uncopied])}`;
}

/** Describes the claims that a final sync could not send, because the target does not receive them (P19.10). */
export function describeMissingDestinations(
  known: Known,
  source: string,
  target: string,
): string | undefined {
  const missing = findMissingDestinations(known, source, target);
  return missing.length === 0
    ? undefined
    : `${target} does not receive the VolSync claims ${listClaims(missing)} yet`;
}

/**
 * The destinations on the peer whose claims the primary has stopped protecting. Removing one deletes its replica, so
 * nothing is obsolete while the primary may have lost its claims by accident (P19.5).
 */
export function findObsoleteDestinations(obs: PlacementObservation, primary: string, peer: string): string[] {
  const answer = clusterAnswerOf(obs, primary);
  const vrg = foundVrgOf(obs, primary)?.vrg;
  if (vrg === undefined || !isVrgReady(answer) || !isVrgPrimary(answer)) return [];
  if (vrg.hasNoClaims === true || hasFinalSyncFlag(obs, primary) || obs.hub.decision.current !== primary)
    return [];
  return (vrgWorkOf(obs, peer)?.destinations ?? []).filter(
    (claim) => vrg.volSync?.claims[claim] === undefined,
  );
}
