/**
 * Compares the claims that a target restores with those that were protected (P27). Pure.
 *
 * Ramen's operator restores whatever the first usable S3 store holds, and reports Ready even if that is nothing.
 * VolSync claims come from snapshots instead, and have their own checks in `volsync.ts`.
 */
import { outlineOf, planStepsOf } from '../../api/placement/steps.js';
import { lastVrgOf, type PlacementObservation, type VrgFacts } from './contract/observation.js';
import { foundVrgOf, hasTrueCondition } from './facts.js';
import type { PlacementState, RunningPlan } from './state.js';
import { listClaims } from './volsync.js';

type Known = { state: PlacementState; obs: PlacementObservation };

/** Why a move must wait, and the claims that a skip gives up. */
export interface ClaimsAtRisk {
  seen: string;
  claims: string[];
}

/** Follows the claims of the cluster that runs the application. Without a record, a plan's source provides one. */
export function observeProtectedClaims({ state, obs }: Known): void {
  const { current, retained } = obs.hub.decision;
  for (const [cluster, answer] of Object.entries(obs.clusters)) {
    const vrg = lastVrgOf(answer);
    if (vrg?.claims === undefined || vrg.replicationState !== 'primary' || vrg.dryRun) continue;
    const { home, running, protectedClaims: known } = state;
    const isRunningThere = cluster === home && [current, ...retained].includes(cluster);
    const isSource = running !== undefined && cluster !== running.record.target;
    if (isRunningThere || (known === undefined && isSource))
      state.protectedClaims = listsAllClaims(vrg)
        ? vrg.claims
        : [...new Set([...(known ?? []), ...vrg.claims])];
  }
}

/** Only such a list shows that a claim was deleted on purpose. */
const listsAllClaims = (vrg: VrgFacts): boolean =>
  hasTrueCondition(vrg, 'ClusterDataReady') && !vrg.deleting && !vrg.prepareForFinalSync && !vrg.runFinalSync;

/** The claims whose restore the running plan has yet to prove. */
export function awaitedClaimsOf({ running, protectedClaims }: PlacementState): string[] | undefined {
  if (running === undefined || running.sequence === 'deploy') return undefined;
  const remaining = planStepsOf(running.record).slice(running.index);
  return remaining.some((step) => outlineOf(step).restoresTarget) ? protectedClaims : undefined;
}

/** The protected claims that a Ready target lacks, or undefined if there is nothing to compare. */
export function findUnrestoredClaims({ state, obs }: Known, plan: RunningPlan): string[] | undefined {
  const { claims, unreadyClaims = [], volSync } = foundVrgOf(obs, plan.record.target)?.vrg ?? {};
  if (claims === undefined || state.protectedClaims === undefined) return undefined;
  const restored = new Set([...claims, ...Object.keys(volSync?.claims ?? {})]);
  for (const claim of unreadyClaims) restored.delete(claim);
  const missing = state.protectedClaims.filter((claim) => !restored.has(claim));
  return [...new Set([...missing, ...(plan.unrestored ?? [])])];
}

/** F6 and R6: the target has every claim whose loss the user has not accepted. */
export function checkRestoredClaims(known: Known, plan: RunningPlan): ClaimsAtRisk | undefined {
  const { generation, target } = plan.record;
  const claims = withoutAccepted(known.state, generation, findUnrestoredClaims(known, plan) ?? []);
  if (claims.length === 0) return undefined;
  return { claims, seen: `${target} has not restored the claims ${listClaims(claims)}` };
}

/** R1 and R3: the store from which the target will restore has every claim. */
export function checkStoredClaims(
  { state, obs: { stored } }: Known,
  generation: number,
): ClaimsAtRisk | undefined {
  const needed = withoutAccepted(state, generation, state.protectedClaims ?? []);
  if (stored === undefined || needed.length === 0) return undefined;
  if (stored.kind === 'Unknown')
    // Skipping this wait gives up no claim, so R6 still checks them all.
    return state.skippedClaims?.generation === generation
      ? undefined
      : { claims: [], seen: `no S3 store is usable: ${stored.message}` };
  const claims = needed.filter((claim) => !stored.claims.includes(claim));
  if (claims.length === 0) return undefined;
  return { claims, seen: `S3 profile ${stored.profile} lacks the claims ${listClaims(claims)}` };
}

const skippedClaimsOf = ({ skippedClaims }: PlacementState, generation: number): string[] =>
  skippedClaims?.generation === generation ? skippedClaims.claims : [];

const withoutAccepted = (state: PlacementState, generation: number, claims: string[]): string[] =>
  state.lossAcceptedFor === generation
    ? []
    : claims.filter((claim) => !skippedClaimsOf(state, generation).includes(claim));

/** Accepts the loss of these claims, and of no others, for one move. */
export function skipClaims(state: PlacementState, generation: number, claims: readonly string[]): void {
  state.skippedClaims = { generation, claims: [...skippedClaimsOf(state, generation), ...claims] };
}
