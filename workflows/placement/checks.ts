/**
 * The named checks that steps use as gates (before their writes) and proofs (after them). Each has a description, the
 * clusters that it reads, and a function that evaluates the observation (P3.5, P5 to P8). Pure. Unknown is never
 * treated as Absent, and no effect depends on it (P3.3).
 */
import { compareTokens } from '../../api/placement/token.js';
import { lastVrgOf } from './contract-activities.js';
import type { ReplicationId, StoreAnswer, Observation } from './contract-activities.js';
import {
  answerOf,
  found,
  holds,
  isPrimary,
  isReady,
  isSecondaryProven,
  isSettled,
  otherOf,
  seenOf,
  whyHeld,
  decisionWords,
  workOf,
} from './facts.js';
import type { PlacementState, RunningPlan } from './state.js';
import type { Role, StuckReason } from './terms.js';

export interface CheckContext {
  plan: RunningPlan;
  state: PlacementState;
  obs: Observation;
  /** The response of the S3 stores, if they were queried. */
  store?: StoreAnswer;
}

export type Verdict =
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

export interface Check {
  /**
   * The awaited condition, with the placeholders `{home}`, `{target}` and `{old}`. Stored in carried state: see
   * `upgrade-messages.ts`.
   */
  words: string;
  /** Clusters whose existing view is read. A result that carries the plan's own token counts as fresh. */
  reads: readonly Role[];
  /** Clusters that need a fresh read (P3.4). */
  asks: readonly Role[];
  judge: (context: CheckContext) => Verdict;
}

export function clusterOf({ record: { home, target, clusters } }: RunningPlan, role: Role): string {
  switch (role) {
    case 'home':
      return home;
    case 'target':
      return target;
    case 'old':
      return otherOf(clusters, target);
  }
}

const OK: Verdict = { ok: true };

/**
 * Builds a failed result. An unreachable cluster, then a manifest that was not applied, take precedence over the given
 * reason.
 */
function waits(context: CheckContext, role: Role, reason: StuckReason, seen?: string): Verdict {
  const cluster = clusterOf(context.plan, role);
  const answer = answerOf(context.obs, cluster);
  const base = { ok: false as const, cluster, seen: seen ?? seenOf(answer) };
  if (answer.kind === 'Unknown') return { ...base, reason: 'ClusterUnreachable', seen: seenOf(answer) };
  const work = workOf(context.obs, cluster);
  if (work?.deleting === true) return { ...base, reason: 'WorkConflict', seen: whyHeld(work) };
  if (work?.malformed === true)
    return { ...base, reason: 'WorkConflict', seen: 'its ManifestWork cannot be read' };
  const written = context.state.written[cluster];
  const isBehind =
    written !== undefined && (answer.kind === 'Absent' || compareTokens(answer.vrg.token, written.token) < 0);
  if (isBehind && isOfPlan(context, cluster))
    return { ...base, reason: 'WorkNotApplied', seen: work?.notApplied ?? seenOf(answer) };
  return { ...base, reason };
}

/** Whether the running plan wrote the cluster's current manifest. */
export function isOfPlan({ plan, state }: Pick<CheckContext, 'plan' | 'state'>, cluster: string): boolean {
  const { fence } = state;
  return state.written[cluster]?.token.startsWith(`${fence}.${plan.record.plan}.`) === true;
}

/** Whether the cluster's view shows the last written manifest, with an up-to-date status. */
export function showsOurs({ state, obs }: Pick<CheckContext, 'state' | 'obs'>, cluster: string): boolean {
  const answer = found(obs, cluster);
  const written = state.written[cluster];
  if (answer === undefined || written === undefined || !answer.fresh) return false;
  const { vrg } = answer;
  return (
    isSettled(vrg) &&
    compareTokens(vrg.token, written.token) === 0 &&
    vrg.replicationState === written.replicationState &&
    vrg.prepareForFinalSync === written.prepareForFinalSync &&
    vrg.runFinalSync === written.runFinalSync &&
    vrg.dryRun === written.dryRun &&
    (written.action === undefined || vrg.action === written.action)
  );
}

/** The replication IDs that the target must be prepared for, or undefined while they are unknown (F3). */
export function identifiersOf({ plan, state, obs, store }: CheckContext): ReplicationId[] | undefined {
  const { home } = plan.record;
  const seen = lastVrgOf(answerOf(obs, home));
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

const isMetro = ({ obs }: CheckContext): boolean => obs.hub.policy?.isMetro === true;

function oldIsFenced(context: CheckContext): Verdict {
  const { plan, state, obs } = context;
  const old = clusterOf(plan, 'old');
  if (state.placed[old] === false || obs.hub.clusters[old]?.drCluster?.fenced === true) return OK;
  return { ok: false, reason: 'NotFenced', cluster: old, seen: `DRCluster ${old} is not Fenced` };
}

function isActivated(context: CheckContext): Verdict {
  const { plan, obs } = context;
  const { target } = plan.record;
  const { claims = [], drCluster } = obs.hub.clusters[target] ?? {};
  const missing = (identifiersOf(context) ?? []).filter(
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

const isSkipped = ({ plan }: CheckContext, step: string): boolean => plan.skipped.includes(step);

function isRestored(context: CheckContext): boolean {
  const { target } = context.plan.record;
  if (!showsOurs(context, target)) return false;
  const answer = found(context.obs, target);
  return answer !== undefined && (isSkipped(context, 'D2') || holds(answer.vrg, 'ClusterDataReady'));
}

function isSecondaryOf(context: CheckContext, role: Role): boolean {
  const cluster = clusterOf(context.plan, role);
  return showsOurs(context, cluster) && isSecondaryProven(answerOf(context.obs, cluster));
}

/** Explains why a cluster is not Secondary yet. */
function notSecondary(context: CheckContext, role: Role, reason: StuckReason): Verdict {
  const cluster = clusterOf(context.plan, role);
  const vrg = found(context.obs, cluster)?.vrg;
  if (vrg === undefined || !showsOurs(context, cluster)) return waits(context, role, reason);
  if (vrg.holdingPvcs.length > 0)
    return waits(
      context,
      role,
      'VolumesInUse',
      `PersistentVolumeClaims that are in use or not deleted: ${vrg.holdingPvcs.join(', ')}`,
    );
  if (!holds(vrg, 'DataProtected'))
    return waits(
      context,
      role,
      'DataNotProtected',
      vrg.conditions.DataProtected?.message ?? 'DataProtected is not True',
    );
  return waits(context, role, reason);
}

export const GATES = {
  identifiersKnown: {
    words: 'the storage of the volumes on {home} is known',
    reads: ['home'],
    asks: [],
    judge: (context) =>
      isMetro(context) || isSkipped(context, 'F3') || identifiersOf(context) !== undefined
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
    words: 'Metro: {old} is still fenced',
    reads: [],
    asks: [],
    judge: (context) => (isMetro(context) ? oldIsFenced(context) : OK),
  },
  targetStillReady: {
    words: '{old} has applied the secondary manifest and {target} is still Ready (I4)',
    reads: ['old'],
    asks: ['target'],
    judge: (context) => {
      if (!showsOurs(context, clusterOf(context.plan, 'old'))) return waits(context, 'old', 'WorkNotApplied');
      const target = answerOf(context.obs, context.plan.record.target);
      return isReady(target) && isPrimary(target) ? OK : waits(context, 'target', 'RestorePending');
    },
  },
  bothStillThere: {
    words: '{home} is still prepared for the final sync and {target} is still Secondary (P9.2)',
    reads: [],
    asks: ['home', 'target'],
    judge: (context) => {
      const { home, target } = context.plan.record;
      if (!isSecondaryProven(answerOf(context.obs, target)))
        return waits(context, 'target', 'TargetNotSecondary');
      const isPrepared =
        showsOurs(context, home) && found(context.obs, home)?.vrg.prepareForFinalSyncComplete === true;
      return isPrepared ? OK : waits(context, 'home', 'FinalSyncPending');
    },
  },
  oldSaysSecondary: {
    words: 'the manifest of {old} is secondary (I2)',
    reads: ['old'],
    asks: [],
    judge: (context) => {
      const old = clusterOf(context.plan, 'old');
      const work = workOf(context.obs, old);
      const isSecondary =
        work === undefined || (work.replicationState === 'secondary' && work.malformed !== true);
      if (isSecondary && !isPrimary(answerOf(context.obs, old))) return OK;
      return { ok: false, reason: 'TwoPrimaries', cluster: old, seen: seenOf(answerOf(context.obs, old)) };
    },
  },
  onePrimary: {
    words: 'fresh reads show that {target} is primary and {old} is not',
    reads: [],
    asks: ['target', 'old'],
    judge: (context) => {
      const { target } = context.plan.record;
      if (!isPrimary(answerOf(context.obs, target))) return waits(context, 'target', 'TargetNotSecondary');
      const old = answerOf(context.obs, clusterOf(context.plan, 'old'));
      if (old.kind === 'Unknown') return waits(context, 'old', 'ClusterUnreachable');
      return isPrimary(old) ? waits(context, 'old', 'TwoPrimaries') : OK;
    },
  },
} as const satisfies Record<string, Check>;

export const PROOFS = {
  nothing: { words: 'the write is complete', reads: [], asks: [], judge: () => OK },
  never: {
    words: 'the spec requests a different action',
    reads: [],
    asks: [],
    judge: () => ({ ok: false, reason: 'WorkNotApplied', seen: 'the test is running', endless: true }),
  },
  decided: {
    words: 'the decisions are read back as they were written',
    reads: [],
    asks: [],
    judge: ({ state, obs: { hub } }) => {
      const { decision } = state;
      const is = hub.decision;
      const isOurs =
        decision === undefined ||
        (!is.stray &&
          (is.current ?? null) === decision.current &&
          JSON.stringify([...is.retained].sort()) === JSON.stringify([...decision.retained].sort()));
      if (isOurs) return OK;
      return { ok: false, reason: 'WorkConflict', seen: `decision ${decisionWords(is)}` };
    },
  },
  targetRestored: {
    words: '{target} has applied the primary manifest and is ClusterDataReady',
    reads: ['target'],
    asks: [],
    judge: (context) => (isRestored(context) ? OK : waits(context, 'target', 'RestorePending')),
  },
  homeWasAsked: {
    words: '{home} has responded or 5 s have passed',
    reads: [],
    asks: ['home'],
    judge: () => OK,
  },
  fencedOrActivated: {
    words: 'Metro: {home} is fenced. Regional: {target} has MaintenanceMode Failover for all its storage',
    reads: ['home'],
    asks: [],
    judge: (context) => {
      if (isMetro(context)) return oldIsFenced(context);
      return isSkipped(context, 'F3') ? OK : isActivated(context);
    },
  },
  targetShowsPrimary: {
    words: '{target} has applied the primary manifest',
    reads: ['target'],
    asks: [],
    judge: (context) =>
      showsOurs(context, context.plan.record.target) ? OK : waits(context, 'target', 'WorkNotApplied'),
  },
  targetIsReady: {
    words: '{target} is Ready: Primary, DataReady, ClusterDataReady',
    reads: ['target'],
    asks: [],
    judge: (context) => {
      const { target } = context.plan.record;
      const isOurs = !isOfPlan(context, target) || showsOurs(context, target);
      return isOurs && isReady(answerOf(context.obs, target))
        ? OK
        : waits(context, 'target', 'RestorePending');
    },
  },
  oldShowsSecondary: {
    words: '{old} has applied the secondary manifest (no time limit while it is unreachable)',
    reads: ['old'],
    asks: [],
    judge: (context) => {
      if (showsOurs(context, clusterOf(context.plan, 'old'))) return OK;
      const waiting = waits(context, 'old', 'WorkNotApplied');
      // The application is already running on the target, and this wait can normally last for days.
      return !waiting.ok && waiting.reason === 'ClusterUnreachable' ? { ...waiting, endless: true } : waiting;
    },
  },
  oldIsSecondary: {
    words: '{old} is confirmed Secondary',
    reads: ['old'],
    asks: [],
    judge: (context) => (isSecondaryOf(context, 'old') ? OK : notSecondary(context, 'old', 'WorkNotApplied')),
  },
  homeIsPrepared: {
    words: '{home} reports that prepareForFinalSync is complete',
    reads: ['home'],
    asks: [],
    judge: (context) => {
      const { home } = context.plan.record;
      return showsOurs(context, home) && found(context.obs, home)?.vrg.prepareForFinalSyncComplete === true
        ? OK
        : waits(context, 'home', 'FinalSyncPending');
    },
  },
  homeIsSynced: {
    words: '{home} reports that runFinalSync is complete',
    reads: ['home'],
    asks: [],
    judge: (context) => {
      const { home } = context.plan.record;
      const isComplete = isSkipped(context, 'R4') || found(context.obs, home)?.vrg.finalSyncComplete === true;
      return showsOurs(context, home) && isComplete ? OK : waits(context, 'home', 'FinalSyncPending');
    },
  },
  homeIsSecondary: {
    words: '{home} is confirmed Secondary and DataProtected',
    reads: ['home'],
    asks: [],
    judge: (context) => {
      const vrg = found(context.obs, context.plan.record.home)?.vrg;
      return vrg !== undefined && isSecondaryOf(context, 'home') && holds(vrg, 'DataProtected')
        ? OK
        : notSecondary(context, 'home', 'VolumesInUse');
    },
  },
  targetShowsSecondary: {
    words: '{target} has applied the secondary manifest',
    reads: ['target'],
    asks: [],
    judge: (context) =>
      showsOurs(context, context.plan.record.target) ? OK : waits(context, 'target', 'WorkNotApplied'),
  },
  targetIsSecondary: {
    words: '{target} is confirmed Secondary',
    reads: ['target'],
    asks: [],
    judge: (context) =>
      isSecondaryOf(context, 'target') ? OK : notSecondary(context, 'target', 'WorkNotApplied'),
  },
} as const satisfies Record<string, Check>;

export type GateName = keyof typeof GATES;
export type ProofName = keyof typeof PROOFS;

/** Looks up a check, widened to the common type. */
export const gateOf = (name: GateName): Check => GATES[name];
export const proofOf = (name: ProofName): Check => PROOFS[name];
