/** The position of a plan, and what its current check reads (P4.2). Pure. */
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import { clusterForRole, isWrittenByPlan } from './checks.js';
import type { PlacementCheck, PlacementCheckContext } from './checks.js';
import type { PlacementObservation } from '../contract/observation.js';
import type { WriteToken } from '../contract.js';
import type { ObserveTask } from '../contract/activities.js';
import { clusterAnswerOf, isUnflaggedPrimary } from '../facts.js';
import { GATES, gateOf } from './gates.js';
import { PROOFS, proofOf } from './proofs.js';
import type { PlacementState, RunningPlan, WrittenDecision } from '../state.js';
import { stepAt, placementStepOf } from './steps.js';
import type { PlacementStep, PlacementStepName } from './steps.js';
import type { PlanClusterRole } from '../terms.js';
import { planStepsOf, outlineOf } from '../../../api/placement/steps.js';

/** The annotations that the placement workflow records (P1.5). */
export const RECORDED_ANNOTATIONS = {
  plan: PLACEMENT_ANNOTATIONS.plan,
  lastAction: RAMEN_ANNOTATIONS.lastAction,
  lastCluster: RAMEN_ANNOTATIONS.lastCluster,
  appNamespace: RAMEN_ANNOTATIONS.appNamespace,
  test: RAMEN_ANNOTATIONS.testFailover,
} as const;

/** The plan's current step, or undefined at its end. */
export const stepNameOf = ({ record, index }: RunningPlan): PlacementStepName | undefined =>
  stepAt(record, index);

/** A reversed relocate returns to its source cluster and has no final sync to run (P9). */
const isOmitted = (name: PlacementStepName, { record: { home, target }, sequence }: RunningPlan): boolean =>
  sequence === 'relocate' && home === target && outlineOf(name).runsFinalSync === true;

/** Returns the plan positioned at the start of the step with this index, or at its end. */
export function atStep(plan: RunningPlan, index: number, now: number): RunningPlan {
  const name = stepAt(plan.record, index);
  if (name === undefined) return { ...plan, index, part: 'end', write: 0, since: now };
  if (isOmitted(name, plan)) return atStep(plan, index + 1, now);
  const step = placementStepOf(name);
  const gate = step.gate && gateOf(step.gate);
  const entry = { step: name, summary: stepSummaryOf(name, plan), startedAt: new Date(now).toISOString() };
  return {
    ...plan,
    index,
    part: gate === undefined || gate.appliesTo?.(plan) === false ? 'write' : 'gate',
    write: 0,
    since: now,
    steps: [...plan.steps, entry],
  };
}

/** A step's summary, such as `F5 promote west`. */
export const stepSummaryOf = (name: PlacementStepName, plan: RunningPlan): string =>
  `${name} ${fillClusterNames(placementStepOf(name).title, plan)}`;

/** Replaces `{home}`, `{target}` and `{old}` with the names of the plan's clusters. */
export const fillClusterNames = (text: string, plan: RunningPlan): string =>
  text.replace(/\{(home|target|old)\}/g, (_, role: PlanClusterRole) => clusterForRole(plan, role));

/** The check that the plan is waiting for, or undefined while it is writing. */
export function currentCheckOf(plan: RunningPlan): PlacementCheck | undefined {
  const name = stepNameOf(plan);
  if (name === undefined) return undefined;
  const step = placementStepOf(name);
  if (plan.part === 'gate') return step.gate === undefined ? undefined : gateOf(step.gate);
  return plan.part === 'proof' ? proofOf(step.proof) : undefined;
}

/**
 * The reads that the current check needs. The plan's own writes are recognized by their tokens; everything else needs a
 * fresh read (P3.4).
 */
export function readsForCheck(
  state: PlacementState,
  plan: RunningPlan,
): { clusters: string[]; fresh: string[]; awaited: ObserveTask['awaited'] } | undefined {
  const check = currentCheckOf(plan);
  if (check === undefined) return undefined;
  const freshReads = check.freshReads.map((role) => clusterForRole(plan, role));
  const reads = check.reads.map((role) => clusterForRole(plan, role));
  const isKnown = (cluster: string): boolean => isWrittenByPlan({ plan, state }, cluster);
  const needsFresh = reads.filter(
    (cluster) => state.sourceQuery === 'due' || (!isKnown(cluster) && !CHECKS_WITHOUT_FRESH_READ.has(check)),
  );
  const clusters = [...new Set([...freshReads, ...reads])];
  return {
    clusters,
    fresh: [...new Set([...freshReads, ...needsFresh])],
    awaited: expectedTokensOf(state, clusters),
  };
}

/**
 * Whether an observation must include MaintenanceModes: in a step that claims them, and until the observed claims are
 * released.
 *
 * @param last the previous observation
 */
export function needsMaintenanceModes(
  { record, index }: RunningPlan,
  last: PlacementObservation | undefined,
): boolean {
  const [step, ...later] = planStepsOf(record).slice(index).map(placementStepOf);
  if (step === undefined) return false;
  if (step.writes.some(({ kind }) => kind === 'claims')) return true;
  const mayHaveClaims =
    last === undefined || Object.values(last.hub.clusters).some(({ claims }) => claims.length > 0);
  return (
    mayHaveClaims &&
    [step, ...later].some(({ writes, after = [] }) =>
      [...writes, ...after].some(({ kind }) => kind === 'release'),
    )
  );
}

/** Checks that do not depend on a fresh read. */
const CHECKS_WITHOUT_FRESH_READ: ReadonlySet<PlacementCheck> = new Set<PlacementCheck>([
  GATES.identifiersKnown,
  GATES.oldSaysSecondary,
  PROOFS.fencedOrActivated,
]);

/** The tokens that clusters are expected to show. */
export function expectedTokensOf(
  state: PlacementState,
  clusters: readonly string[],
): Record<string, WriteToken> {
  return Object.fromEntries(
    clusters.flatMap((cluster) => {
      const token = state.written[cluster]?.token;
      return token === undefined ? [] : [[cluster, token]];
    }),
  );
}

export type Decision = Omit<WrittenDecision, 'token'>;

/** The decisions as last written, or else as observed. */
export function knownDecision({ state, obs }: Pick<PlacementCheckContext, 'state' | 'obs'>): Decision {
  const { decision } = state;
  if (decision !== undefined) return { current: decision.current, retained: decision.retained };
  return { current: obs.hub.decision.current ?? null, retained: obs.hub.decision.retained };
}

export function decidedOn(context: Pick<PlacementCheckContext, 'state' | 'obs'>): string[] {
  const { current, retained } = knownDecision(context);
  return [...new Set([...retained, ...(current === null ? [] : [current])])];
}

/**
 * The clusters that may be running the workload. A restored hub has no decisions, but the workload still runs wherever
 * a primary is or was last known to be. The first decision that omits such a cluster deletes its volumes (P4.4a).
 */
export function clustersWithWorkload(context: Pick<PlacementCheckContext, 'state' | 'obs'>): string[] {
  const { state, obs } = context;
  const decided = decidedOn(context);
  if (decided.length > 0 || state.decision?.token !== '') return decided;
  return (state.clusters ?? []).filter((cluster) => {
    const last = state.written[cluster];
    if (last === undefined)
      return state.placed[cluster] !== false && clusterAnswerOf(obs, cluster).kind !== 'Absent';
    return isUnflaggedPrimary(last);
  });
}

/** The time limit of the plan's current step. */
export const stepBoundOf = (plan: RunningPlan): PlacementStep['bound'] => {
  const name = stepNameOf(plan);
  return name === undefined ? 'none' : placementStepOf(name).bound;
};
