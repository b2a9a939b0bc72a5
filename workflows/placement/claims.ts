/**
 * Compares the claims that a target restores with those that were protected (P27). Pure.
 *
 * Ramen's operator restores whatever the first usable S3 store holds, and reports Ready even if that is nothing.
 * VolSync claims come from snapshots instead, and have their own checks in `volsync.ts`.
 */
import type { AwaitedClaims } from '../../api/placement/awaited-claims.js';
import { parseRecordedPlan } from '../../api/placement/recorded-plan.js';
import { outlineOf, planStepsOf } from '../../api/placement/steps.js';
import { compareFencingTokens, formatFencingToken } from '../../api/placement/token.js';
import type { StoreAnswer } from './contract/activities.js';
import {
  lastVrgOf,
  type ClusterAnswer,
  type PlacementObservation,
  type VrgFacts,
} from './contract/observation.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasTrueCondition,
  hasRestored,
  isSecondaryProven,
  isVrgReady,
} from './facts.js';
import type { PlacementState, RunningPlan } from './state.js';
import { listClaims } from './volsync.js';

type Known = { state: PlacementState; obs: PlacementObservation };

/** Why a move must wait, and the claims that a skip gives up. */
export interface ClaimsAtRisk {
  seen: string;
  claims: string[];
}

const unite = (...lists: (readonly string[] | undefined)[]): string[] => [
  ...new Set(lists.flatMap((list) => list ?? [])),
];

function primaryVrgOf(answer: ClusterAnswer): VrgFacts | undefined {
  const vrg = lastVrgOf(answer);
  return vrg?.replicationState === 'primary' && !vrg.dryRun ? vrg : undefined;
}

/** Follows the claims of the cluster that runs the application. Without a record, a plan's source provides one. */
export function observeProtectedClaims({ state, obs }: Known): void {
  const { current, retained } = obs.hub.decision;
  for (const [cluster, answer] of Object.entries(obs.clusters)) {
    if (isSecondaryProven(answer)) delete state.unrestored?.[cluster];
    const vrg = primaryVrgOf(answer);
    if (vrg?.claims === undefined) continue;
    const { home, running, protectedClaims: known } = state;
    const isRunningThere = cluster === home && [current, ...retained].includes(cluster);
    const isSource = running !== undefined && cluster !== running.record.target;
    // A plan that a new epoch resumes may have left its source long ago.
    if (isSource && obs.hub.drpc?.lastCluster === running.record.target) continue;
    if (!isRunningThere && !(known === undefined && isSource)) continue;
    const all = unite(known, vrg.claims);
    // A VRG that was created again has only what it could restore, so it is trusted once it lists every claim.
    if (state.claimsVrg === undefined || all.length === vrg.claims.length) state.claimsVrg = vrg.uid;
    state.protectedClaims = state.claimsVrg === vrg.uid && listsAllClaims(vrg) ? vrg.claims : all;
  }
}

/** Gives a new epoch its record: that of the running plan, or else what the primaries and the stores list (P27.5). */
export function adoptProtectedClaims({ state, obs }: Known, store: StoreAnswer | undefined): void {
  const { drpc, decision } = obs.hub;
  const placed = findPlacedTarget(obs);
  if (placed?.claims !== undefined) {
    state.protectedClaims ??= placed.claims;
    return;
  }
  const isStoreNeeded = store?.kind === 'Found' && clusterAnswerOf(obs, store.cluster).kind === 'Unknown';
  const primaries = Object.entries(obs.clusters).filter(([, answer]) => primaryVrgOf(answer) !== undefined);
  const found = primaries
    // A single primary without a decision may be a target that has lost claims, and must not be compared with itself.
    .filter(([cluster]) => primaries.length > 1 || [decision.current, ...decision.retained].includes(cluster))
    .map(([, answer]) => lastVrgOf(answer)?.claims);
  if (isStoreNeeded) found.push(store.claims);
  state.protectedClaims ??=
    drpc?.awaitedClaims?.protected ?? (found.some(Boolean) ? unite(...found) : undefined);
  state.claimsVrg ??= drpc?.awaitedClaims?.vrg;
  state.unrestored ??= drpc?.awaitedClaims?.unrestored;
  // A restored hub may give any primary a decision (P13.3).
  if (decision.token === undefined)
    for (const cluster of Object.keys(obs.clusters))
      if (hasRestored(obs, cluster)) keepUnrestored({ state, obs }, cluster);
}

/** On a restored hub: a cluster whose operator has reported its restore, but lists the claims only in its next pass. */
export const findUnlistedRestore = (obs: PlacementObservation): string | undefined =>
  Object.keys(obs.hub.decision.token === undefined ? obs.clusters : {}).find((cluster) => {
    const { claims, staleClaims = [] } = foundVrgOf(obs, cluster)?.vrg ?? {};
    return (
      claims?.length === staleClaims.length &&
      hasRestored(obs, cluster) &&
      !isVrgReady(clusterAnswerOf(obs, cluster))
    );
  });

/** The target of a recorded move that is past its restore. Its source and an older record are out of date. */
function findPlacedTarget(obs: PlacementObservation): VrgFacts | undefined {
  const { plan: text, lastCluster, awaitedClaims } = obs.hub.drpc ?? {};
  const plan = parseRecordedPlan(text);
  if (plan === undefined || plan.done !== undefined || plan.home === plan.target) return undefined;
  const source = foundVrgOf(obs, plan.home)?.vrg;
  const isCleanedUp =
    source?.replicationState === 'secondary' &&
    source.action === 'Failover' &&
    compareFencingTokens(source.token, formatFencingToken({ ...plan, write: 0 })) > 0;
  const isPlaced = isCleanedUp || (lastCluster === plan.target && awaitedClaims === undefined);
  return isPlaced ? primaryVrgOf(clusterAnswerOf(obs, plan.target)) : undefined;
}

/** Call it before a workload starts. A claim of the same name that appears later may be empty. */
function keepUnrestored(known: Known, cluster: string, skipped: readonly string[] = []): void {
  known.state.unrestored = {
    ...known.state.unrestored,
    [cluster]: unite(findUnrestoredClaims(known, cluster), skipped),
  };
}

/** What a test copy lacks is still lacking if the copy is kept. After any other restore, the target is the reference. */
export function noteProvenRestore(
  known: Known,
  { sequence, record: { target, generation } }: RunningPlan,
): void {
  if (sequence === 'test') return keepUnrestored(known, target, skippedClaimsOf(known.state, generation));
  delete known.state.unrestored?.[target];
  delete known.state.claimsVrg;
}

/** Only such a list shows that a claim was deleted on purpose. */
const listsAllClaims = (vrg: VrgFacts): boolean =>
  hasTrueCondition(vrg, 'ClusterDataReady') && !vrg.deleting && !vrg.prepareForFinalSync && !vrg.runFinalSync;

/** The claims whose restore the running plan has yet to prove. */
export function awaitedClaimsOf({
  running,
  protectedClaims,
  claimsVrg,
  unrestored = {},
}: PlacementState): AwaitedClaims | undefined {
  if (running === undefined || running.sequence === 'deploy' || protectedClaims === undefined)
    return undefined;
  const remaining = planStepsOf(running.record).slice(running.index).map(outlineOf);
  return remaining.some((step) => step.restoresTarget ?? step.holdsTest)
    ? { protected: protectedClaims, vrg: claimsVrg, unrestored }
    : undefined;
}

/** The protected claims that a restored target lacks, or undefined if there is nothing to compare. */
export function findUnrestoredClaims({ state, obs }: Known, target: string): string[] | undefined {
  const { claims, unreadyClaims = [], staleClaims = [], volSync } = foundVrgOf(obs, target)?.vrg ?? {};
  if (claims === undefined || state.protectedClaims === undefined) return undefined;
  const restored = new Set([...claims, ...Object.keys(volSync?.claims ?? {})]);
  // Until the target is Ready, an unready claim of this generation is only being promoted.
  for (const claim of isVrgReady(clusterAnswerOf(obs, target)) ? unreadyClaims : staleClaims)
    restored.delete(claim);
  const missing = state.protectedClaims.filter((claim) => !restored.has(claim));
  return unite(missing, state.unrestored?.[target]);
}

/** F6 and R6: the target has every claim whose loss the user has not accepted. */
export function checkRestoredClaims(known: Known, plan: RunningPlan): ClaimsAtRisk | undefined {
  const { generation, target } = plan.record;
  const claims = withoutAccepted(known.state, generation, findUnrestoredClaims(known, target) ?? []);
  if (claims.length === 0) return undefined;
  return { claims, seen: `${target} has not restored the claims ${listClaims(claims)}` };
}

/** Before a promotion: the store from which the target will restore has every claim. */
export function checkStoredClaims(
  { state, obs: { stored } }: Known,
  generation: number,
): ClaimsAtRisk | undefined {
  const needed = state.protectedClaims ?? [];
  if (stored === undefined || needed.length === 0) return undefined;
  if (stored.kind === 'Unknown')
    // Skipping this wait gives up no claim, so R6 still checks them all.
    return state.storesSkippedFor === generation
      ? undefined
      : { claims: [], seen: `no S3 store is usable: ${stored.message}` };
  const claims = withoutAccepted(state, generation, needed).filter((claim) => !stored.claims.includes(claim));
  if (claims.length === 0) return undefined;
  return { claims, seen: `S3 profile ${stored.profile} lacks the claims ${listClaims(claims)}` };
}

const skippedClaimsOf = ({ skippedClaims }: PlacementState, generation: number): string[] =>
  skippedClaims?.generation === generation ? skippedClaims.claims : [];

/** A promotion waits for its test's restore, so its acceptance covers that restore too (P27.4). */
export const isLossAccepted = (
  { lossAcceptedFor, observed, refused, running }: PlacementState,
  generation: number,
): boolean =>
  lossAcceptedFor === generation ||
  (running?.sequence === 'test' && lossAcceptedFor === observed && refused === undefined);

const withoutAccepted = (state: PlacementState, generation: number, claims: string[]): string[] =>
  isLossAccepted(state, generation)
    ? []
    : claims.filter((claim) => !skippedClaimsOf(state, generation).includes(claim));

/** Accepts the loss of these claims, and of no others, for one move. A wait that names none is for the stores. */
export function skipClaims(state: PlacementState, generation: number, claims: readonly string[]): void {
  if (claims.length === 0) state.storesSkippedFor = generation;
  state.skippedClaims = { generation, claims: [...skippedClaimsOf(state, generation), ...claims] };
}
