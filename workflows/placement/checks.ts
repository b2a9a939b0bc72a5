/**
 * The named checks that steps use as gates (before their writes) and proofs (after them). Each has a description, the
 * clusters that it reads, and a function that evaluates the observation (P3.5, P5 to P8). Pure. Unknown is never
 * treated as Absent, and no effect depends on it (P3.3).
 */
import { compareFencingTokens } from '../../api/placement/token.js';
import { lastVrgOf } from './contract-activities.js';
import type { ReplicationId, StoreAnswer, PlacementObservation } from './contract-activities.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasTrueCondition,
  isVrgPrimary,
  isVrgReady,
  isSecondaryProven,
  isVrgUpToDate,
  otherClusterOf,
  describeClusterAnswer,
  describeDeletingWork,
  describeDecisions,
  describeNoClaims,
  vrgWorkOf,
} from './facts.js';
import type { PlacementState, RunningPlan } from './state.js';
import type { PlanClusterRole, StuckReason } from './terms.js';
import { describeMissingDestinations, listClaims } from './volsync.js';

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
      /** The S3 stores must be queried first. */
      needsStore?: true;
      /** The wait never counts as stuck, however long it lasts. */
      endless?: true;
    };

export interface PlacementCheck {
  /**
   * The awaited condition, with the placeholders `{home}`, `{target}` and `{old}`. Stored in carried state: see
   * `upgrade-messages.ts`.
   */
  description: string;
  /** Clusters whose existing view is read. A result that carries the plan's own token counts as fresh. */
  reads: readonly PlanClusterRole[];
  /** Clusters that need a fresh read (P3.4). */
  freshReads: readonly PlanClusterRole[];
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

const OK: PlacementCheckResult = { ok: true };

/**
 * Builds a failed result. An unreachable cluster, then a manifest that was not applied, take precedence over the given
 * reason.
 */
function failedCheck(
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

const isMetro = ({ obs }: PlacementCheckContext): boolean => obs.hub.policy?.isMetro === true;

function oldIsFenced(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, state, obs } = context;
  const old = clusterForRole(plan, 'old');
  const { fenced, pendingFence } = obs.hub.clusters[old]?.drCluster ?? {};
  if (state.placed[old] === false || fenced === true) return OK;
  const seen = `DRCluster ${old} is not Fenced${pendingFence === undefined ? '' : ` yet: ${pendingFence}`}`;
  return { ok: false, reason: 'NotFenced', cluster: old, seen };
}

function isActivated(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, obs } = context;
  const { target } = plan.record;
  const { claims = [], drCluster } = obs.hub.clusters[target] ?? {};
  const missing = (findReplicationIds(context) ?? []).filter(
    ({ replicationId }) =>
      !claims.includes(replicationId) || drCluster?.activated.includes(replicationId) !== true,
  );
  if (missing.length === 0) return OK;
  const ids = missing.map(({ replicationId }) => replicationId).join(', ');
  return {
    ok: false,
    reason: 'MaintenanceModePending',
    cluster: target,
    seen: `not activated on ${target}: ${ids}`,
  };
}

const isSkipped = ({ plan }: PlacementCheckContext, step: string): boolean => plan.skipped.includes(step);

function isRestored(context: PlacementCheckContext): boolean {
  const { target } = context.plan.record;
  if (!showsLastWrite(context, target)) return false;
  const answer = foundVrgOf(context.obs, target);
  return (
    answer !== undefined && (isSkipped(context, 'D2') || hasTrueCondition(answer.vrg, 'ClusterDataReady'))
  );
}

function isSecondaryOf(context: PlacementCheckContext, role: PlanClusterRole): boolean {
  const cluster = clusterForRole(context.plan, role);
  return showsLastWrite(context, cluster) && isSecondaryProven(clusterAnswerOf(context.obs, cluster));
}

/** Explains why a cluster is not Secondary yet. */
function notSecondary(
  context: PlacementCheckContext,
  role: PlanClusterRole,
  reason: StuckReason,
): PlacementCheckResult {
  const cluster = clusterForRole(context.plan, role);
  const vrg = foundVrgOf(context.obs, cluster)?.vrg;
  if (vrg === undefined || !showsLastWrite(context, cluster)) return failedCheck(context, role, reason);
  if (vrg.holdingPvcs.length > 0)
    return failedCheck(
      context,
      role,
      'VolumesInUse',
      `PersistentVolumeClaims that are in use or not deleted: ${vrg.holdingPvcs.join(', ')}`,
    );
  if (!hasTrueCondition(vrg, 'DataProtected'))
    return failedCheck(
      context,
      role,
      'DataNotProtected',
      vrg.conditions.DataProtected?.message ?? 'DataProtected is not True',
    );
  return failedCheck(context, role, reason);
}

/**
 * If the target protects no claim, nothing was restored there, and releasing the old primary would delete the only copy
 * of its volumes (P18.2).
 */
function checkTargetHasClaims(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, obs } = context;
  const { target } = plan.record;
  const old = clusterForRole(plan, 'old');
  const isAtRisk =
    foundVrgOf(obs, target)?.vrg.hasNoClaims === true && obs.hub.decision.retained.includes(old);
  if (!isAtRisk || isSkipped(context, 'F9')) return OK;
  return { ok: false, reason: 'NoClaimsProtected', cluster: old, seen: describeNoClaims(obs, target) };
}

/** The claims that the promoted target reports as impossible to restore (P19.9). */
export function findClaimsWithoutSnapshot(context: PlacementCheckContext): string[] {
  const { target } = context.plan.record;
  if (!showsLastWrite(context, target)) return [];
  return foundVrgOf(context.obs, target)?.vrg.volSync?.withoutSnapshot ?? [];
}

export const GATES = {
  identifiersKnown: {
    description: 'the storage of the volumes on {home} is known',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) =>
      isMetro(context) || isSkipped(context, 'F3') || findReplicationIds(context) !== undefined
        ? OK
        : {
            ok: false,
            reason: 'StorageIdentifiersUnknown',
            cluster: context.plan.record.home,
            needsStore: true,
            seen:
              context.store?.kind === 'Unknown'
                ? context.store.message
                : 'neither the view nor an S3 store has reported it',
          },
  },
  stillFenced: {
    description: 'Metro: {old} is still fenced',
    reads: [],
    freshReads: [],
    evaluate: (context) => (isMetro(context) ? oldIsFenced(context) : OK),
  },
  targetStillReady: {
    description: '{old} has applied the secondary manifest and {target} is still Ready (I4)',
    reads: ['old'],
    freshReads: ['target'],
    evaluate: (context) => {
      if (!showsLastWrite(context, clusterForRole(context.plan, 'old')))
        return failedCheck(context, 'old', 'WorkNotApplied');
      const target = clusterAnswerOf(context.obs, context.plan.record.target);
      // F6 has proven the restore. A claim that is new since then gets its address only after this step (P19.6).
      const without = lastVrgOf(target)?.volSync?.needsAddresses === true ? 'DataReady' : undefined;
      return isVrgReady(target, without) && isVrgPrimary(target)
        ? checkTargetHasClaims(context)
        : failedCheck(context, 'target', 'RestorePending');
    },
  },
  bothStillThere: {
    description: '{home} is still prepared for the final sync and {target} is still Secondary (P9.2)',
    reads: [],
    freshReads: ['home', 'target'],
    evaluate: (context) => {
      const { home, target } = context.plan.record;
      if (!isSecondaryProven(clusterAnswerOf(context.obs, target)))
        return failedCheck(context, 'target', 'TargetNotSecondary');
      const missing = describeMissingDestinations(context, home, target);
      if (missing !== undefined) return failedCheck(context, 'target', 'TargetNotSecondary', missing);
      const isPrepared =
        showsLastWrite(context, home) &&
        foundVrgOf(context.obs, home)?.vrg.prepareForFinalSyncComplete === true;
      return isPrepared ? OK : failedCheck(context, 'home', 'FinalSyncPending');
    },
  },
  oldSaysSecondary: {
    description: 'the manifest of {old} is secondary (I2)',
    reads: ['old'],
    freshReads: [],
    evaluate: (context) => {
      const old = clusterForRole(context.plan, 'old');
      const work = vrgWorkOf(context.obs, old);
      const isSecondary =
        work === undefined || (work.replicationState === 'secondary' && work.malformed !== true);
      if (isSecondary && !isVrgPrimary(clusterAnswerOf(context.obs, old))) return OK;
      return {
        ok: false,
        reason: 'TwoPrimaries',
        cluster: old,
        seen: describeClusterAnswer(clusterAnswerOf(context.obs, old)),
      };
    },
  },
  onePrimary: {
    description: 'fresh reads show that {target} is primary and {old} is not',
    reads: [],
    freshReads: ['target', 'old'],
    evaluate: (context) => {
      const { target } = context.plan.record;
      if (!isVrgPrimary(clusterAnswerOf(context.obs, target)))
        return failedCheck(context, 'target', 'TargetNotSecondary');
      const old = clusterAnswerOf(context.obs, clusterForRole(context.plan, 'old'));
      if (old.kind === 'Unknown') return failedCheck(context, 'old', 'ClusterUnreachable');
      return isVrgPrimary(old) ? failedCheck(context, 'old', 'TwoPrimaries') : OK;
    },
  },
} as const satisfies Record<string, PlacementCheck>;

export const PROOFS = {
  nothing: { description: 'the write is complete', reads: [], freshReads: [], evaluate: () => OK },
  never: {
    description: 'the spec requests a different action',
    reads: [],
    freshReads: [],
    evaluate: () => ({ ok: false, reason: 'WorkNotApplied', seen: 'the test is running', endless: true }),
  },
  decided: {
    description: 'the decisions are read back as they were written',
    reads: [],
    freshReads: [],
    evaluate: ({ state, obs: { hub } }) => {
      const { decision } = state;
      const is = hub.decision;
      const isOurs =
        decision === undefined ||
        (!is.stray &&
          (is.current ?? null) === decision.current &&
          JSON.stringify([...is.retained].sort()) === JSON.stringify([...decision.retained].sort()));
      if (isOurs) return OK;
      return { ok: false, reason: 'WorkConflict', seen: `decision ${describeDecisions(is)}` };
    },
  },
  targetRestored: {
    description: '{target} has applied the primary manifest and is ClusterDataReady',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) => (isRestored(context) ? OK : failedCheck(context, 'target', 'RestorePending')),
  },
  homeWasAsked: {
    description: '{home} has responded or 5 s have passed',
    reads: [],
    freshReads: ['home'],
    evaluate: () => OK,
  },
  fencedOrActivated: {
    description:
      'Metro: {home} is fenced. Regional: {target} has MaintenanceMode Failover for all its storage',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) => {
      if (isMetro(context)) return oldIsFenced(context);
      return isSkipped(context, 'F3') ? OK : isActivated(context);
    },
  },
  targetShowsPrimary: {
    description: '{target} has applied the primary manifest',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) =>
      showsLastWrite(context, context.plan.record.target)
        ? OK
        : failedCheck(context, 'target', 'WorkNotApplied'),
  },
  targetIsReady: {
    description: '{target} is Ready: Primary, DataReady, ClusterDataReady',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) => {
      const { target } = context.plan.record;
      const isOurs = !isWrittenByPlan(context, target) || showsLastWrite(context, target);
      if (isOurs && isVrgReady(clusterAnswerOf(context.obs, target))) return OK;
      const lacking = findClaimsWithoutSnapshot(context);
      return lacking.length === 0
        ? failedCheck(context, 'target', 'RestorePending')
        : failedCheck(
            context,
            'target',
            'SnapshotMissing',
            `no snapshot of the VolSync claims ${listClaims(lacking)}`,
          );
    },
  },
  targetStoppedReceiving: {
    description: '{target} has applied the manifest without rdSpec',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) => {
      const { target } = context.plan.record;
      const vrg = foundVrgOf(context.obs, target)?.vrg;
      const isApplied = !isWrittenByPlan(context, target) || showsLastWrite(context, target);
      return vrg !== undefined && isApplied && (vrg.volSync?.destinations ?? []).length === 0
        ? OK
        : failedCheck(context, 'target', 'WorkNotApplied');
    },
  },
  oldShowsSecondary: {
    description: '{old} has applied the secondary manifest (no time limit while it is unreachable)',
    reads: ['old'],
    freshReads: [],
    evaluate: (context) => {
      if (showsLastWrite(context, clusterForRole(context.plan, 'old'))) return OK;
      const waiting = failedCheck(context, 'old', 'WorkNotApplied');
      // The application is already running on the target, and this wait can normally last for days.
      return !waiting.ok && waiting.reason === 'ClusterUnreachable' ? { ...waiting, endless: true } : waiting;
    },
  },
  oldIsSecondary: {
    description: '{old} is confirmed Secondary',
    reads: ['old'],
    freshReads: [],
    evaluate: (context) =>
      isSecondaryOf(context, 'old') ? OK : notSecondary(context, 'old', 'WorkNotApplied'),
  },
  homeIsPrepared: {
    description: '{home} reports that prepareForFinalSync is complete',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) => {
      const { home } = context.plan.record;
      return showsLastWrite(context, home) &&
        foundVrgOf(context.obs, home)?.vrg.prepareForFinalSyncComplete === true
        ? OK
        : failedCheck(context, 'home', 'FinalSyncPending');
    },
  },
  homeIsSynced: {
    description: '{home} reports that runFinalSync is complete',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) => {
      const { home } = context.plan.record;
      const isComplete =
        isSkipped(context, 'R4') || foundVrgOf(context.obs, home)?.vrg.finalSyncComplete === true;
      return showsLastWrite(context, home) && isComplete
        ? OK
        : failedCheck(context, 'home', 'FinalSyncPending');
    },
  },
  homeIsSecondary: {
    description: '{home} is confirmed Secondary and DataProtected',
    reads: ['home'],
    freshReads: [],
    evaluate: (context) => {
      const vrg = foundVrgOf(context.obs, context.plan.record.home)?.vrg;
      return vrg !== undefined && isSecondaryOf(context, 'home') && hasTrueCondition(vrg, 'DataProtected')
        ? OK
        : notSecondary(context, 'home', 'VolumesInUse');
    },
  },
  targetShowsSecondary: {
    description: '{target} has applied the secondary manifest',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) =>
      showsLastWrite(context, context.plan.record.target)
        ? OK
        : failedCheck(context, 'target', 'WorkNotApplied'),
  },
  targetIsSecondary: {
    description: '{target} is confirmed Secondary',
    reads: ['target'],
    freshReads: [],
    evaluate: (context) =>
      isSecondaryOf(context, 'target') ? OK : notSecondary(context, 'target', 'WorkNotApplied'),
  },
} as const satisfies Record<string, PlacementCheck>;

export type GateName = keyof typeof GATES;
export type ProofName = keyof typeof PROOFS;

/** Looks up a check, widened to the common type. */
export const gateOf = (name: GateName): PlacementCheck => GATES[name];
export const proofOf = (name: ProofName): PlacementCheck => PROOFS[name];
