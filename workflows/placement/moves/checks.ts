/**
 * The named checks that steps use as gates (before their writes) and proofs (after them). Each has a description, the
 * clusters that it reads, and a function that evaluates the observation (P3.5, P5 to P8). Pure. Unknown is never
 * treated as Absent, and no effect depends on it (P3.3).
 */
import { compareFencingTokens } from '../../../api/placement/token.js';
import type { StoreAnswer } from '../contract/activities.js';
import { lastVrgOf, type ReplicationId, type PlacementObservation } from '../contract/observation.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasTrueCondition,
  isVrgUpToDate,
  otherClusterOf,
  describeClusterAnswer,
  describeDeletingWork,
  vrgWorkOf,
} from '../facts.js';
import type { PlacementState, RunningPlan } from '../state.js';
import type { PlanClusterRole, StuckReason } from '../terms.js';

export interface PlacementCheckContext {
  plan: RunningPlan;
  state: PlacementState;
  obs: PlacementObservation;
  /** The response of the S3 stores, if they were queried. */
  store?: StoreAnswer;
}

export type PlacementCheckResult =
  | { ok: true }
  | {
      ok: false;
      reason: StuckReason;
      /** The cluster that the check is waiting for. */
      cluster?: string;
      /** The last observed state, for the status message. */
      seen: string;
      /** The claims that a skip gives up. */
      claims?: string[];
      /** The S3 stores must be queried first. */
      needsStore?: true;
      /** The wait never counts as stuck, however long it lasts. */
      endless?: true;
    };

export interface PlacementCheck {
  /** The awaited condition, with the placeholders `{home}`, `{target}` and `{old}`. */
  description: string;
  /** Clusters whose existing view is read. A result that carries the plan's own token counts as fresh. */
  reads: readonly PlanClusterRole[];
  /** Clusters that need a fresh read (P3.4). */
  freshReads: readonly PlanClusterRole[];
  /** The check also needs the claims in the S3 stores. */
  listsStoredClaims?: 'ifBothRespond' | 'ifDiscovered';
  /** For a gate that most plans pass without an observation. */
  appliesTo?: (plan: RunningPlan) => boolean;
  evaluate: (context: PlacementCheckContext) => PlacementCheckResult;
}

export function clusterForRole(
  { record: { home, target, clusters } }: RunningPlan,
  role: PlanClusterRole,
): string {
  switch (role) {
    case 'home':
      return home;
    case 'target':
      return target;
    case 'old':
      return otherClusterOf(clusters, target);
  }
}

export const OK: PlacementCheckResult = { ok: true };

/**
 * Builds a failed result. An unreachable cluster, then a manifest that was not applied, take precedence over the given
 * reason.
 */
export function failedCheck(
  context: PlacementCheckContext,
  role: PlanClusterRole,
  reason: StuckReason,
  seen?: string,
): PlacementCheckResult {
  const cluster = clusterForRole(context.plan, role);
  const answer = clusterAnswerOf(context.obs, cluster);
  const base = { ok: false as const, cluster, seen: seen ?? describeClusterAnswer(answer) };
  if (answer.kind === 'Unknown')
    return { ...base, reason: 'ClusterUnreachable', seen: describeClusterAnswer(answer) };
  const work = vrgWorkOf(context.obs, cluster);
  if (work?.deleting === true) return { ...base, reason: 'WorkConflict', seen: describeDeletingWork(work) };
  if (work?.malformed === true)
    return { ...base, reason: 'WorkConflict', seen: 'its ManifestWork cannot be read' };
  const written = context.state.written[cluster];
  const isBehind =
    written !== undefined &&
    (answer.kind === 'Absent' || compareFencingTokens(answer.vrg.token, written.token) < 0);
  if (isBehind && isWrittenByPlan(context, cluster))
    return { ...base, reason: 'WorkNotApplied', seen: work?.notApplied ?? describeClusterAnswer(answer) };
  return { ...base, reason };
}

/** Whether the running plan wrote the cluster's current manifest. */
export function isWrittenByPlan(
  { plan, state }: Pick<PlacementCheckContext, 'plan' | 'state'>,
  cluster: string,
): boolean {
  const { fence } = state;
  return state.written[cluster]?.token.startsWith(`${fence}.${plan.record.plan}.`) === true;
}

/** Whether the cluster's view shows the last written manifest, with an up-to-date status. */
export function showsLastWrite(
  { state, obs }: Pick<PlacementCheckContext, 'state' | 'obs'>,
  cluster: string,
): boolean {
  const answer = foundVrgOf(obs, cluster);
  const written = state.written[cluster];
  if (answer === undefined || written === undefined || !answer.fresh) return false;
  const { vrg } = answer;
  return (
    isVrgUpToDate(vrg) &&
    compareFencingTokens(vrg.token, written.token) === 0 &&
    vrg.replicationState === written.replicationState &&
    vrg.prepareForFinalSync === written.prepareForFinalSync &&
    vrg.runFinalSync === written.runFinalSync &&
    vrg.dryRun === written.dryRun &&
    (written.action === undefined || vrg.action === written.action)
  );
}

/** The replication IDs that the target must be prepared for, or undefined while they are unknown (F3). */
export function findReplicationIds({
  plan,
  state,
  obs,
  store,
}: PlacementCheckContext): ReplicationId[] | undefined {
  const { home } = plan.record;
  const seen = lastVrgOf(clusterAnswerOf(obs, home));
  if (seen?.replicationState === 'primary') return seen.failoverIds;
  const known = state.replicationIds[home];
  if (known !== undefined) return known;
  if (store === undefined) return undefined;
  switch (store.kind) {
    case 'Found':
      return store.failoverIds;
    case 'None':
      return [];
    case 'Unknown':
      return undefined;
  }
}

export const isMetro = ({ obs }: PlacementCheckContext): boolean => obs.hub.policy?.isMetro === true;

export function oldIsFenced(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, state, obs } = context;
  const old = clusterForRole(plan, 'old');
  const { fenced, pendingFence } = obs.hub.clusters[old]?.drCluster ?? {};
  if (state.placed[old] === false || fenced === true) return OK;
  const seen = `DRCluster ${old} is not Fenced${pendingFence === undefined ? '' : ` yet: ${pendingFence}`}`;
  return { ok: false, reason: 'NotFenced', cluster: old, seen };
}

export const isSkipped = ({ plan }: PlacementCheckContext, step: string): boolean =>
  plan.skipped.includes(step);

export function isRestored(context: PlacementCheckContext): boolean {
  const { target } = context.plan.record;
  if (!showsLastWrite(context, target)) return false;
  const answer = foundVrgOf(context.obs, target);
  return (
    answer !== undefined && (isSkipped(context, 'D2') || hasTrueCondition(answer.vrg, 'ClusterDataReady'))
  );
}

/** The claims that the promoted target reports as impossible to restore (P19.9). */
export function findClaimsWithoutSnapshot(context: PlacementCheckContext): string[] {
  const { target } = context.plan.record;
  if (!showsLastWrite(context, target)) return [];
  return foundVrgOf(context.obs, target)?.vrg.volSync?.withoutSnapshot ?? [];
}
