/** What shows that a step's writes have taken effect (P4.2). Pure. */
import type { PlacementCheck, PlacementCheckContext, PlacementCheckResult } from './checks.js';
import {
  clusterForRole,
  OK,
  failedCheck,
  isWrittenByPlan,
  showsLastWrite,
  isMetro,
  oldIsFenced,
  isSkipped,
  isRestored,
  findClaimsWithoutSnapshot,
  findReplicationIds,
} from './checks.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasTrueCondition,
  isVrgReady,
  describeDecisions,
  isSecondaryProven,
} from '../facts.js';
import type { PlanClusterRole, StuckReason } from '../terms.js';
import { checkRestoredClaims, checkStoredClaims } from '../claims.js';
import { listClaims } from '../volsync.js';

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
    // The operator starts a discovered application by itself, so F6 would come too late (P27.3).
    listsStoredClaims: 'ifDiscovered',
    evaluate: (context) => {
      const { generation, home, target } = context.plan.record;
      const isRestoring = context.obs.stored?.kind === 'Listed' && context.state.placed[target] !== true;
      const atRisk = isRestoring ? checkStoredClaims(context, generation) : undefined;
      return atRisk === undefined ? OK : { ok: false, reason: 'ClaimsNotStored', cluster: home, ...atRisk };
    },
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
      if (isOurs && isVrgReady(clusterAnswerOf(context.obs, target))) {
        const atRisk = checkRestoredClaims(context, context.plan);
        return atRisk === undefined ? OK : { ok: false, reason: 'ClaimsMissing', cluster: target, ...atRisk };
      }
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

export type ProofName = keyof typeof PROOFS;

export const proofOf = (name: ProofName): PlacementCheck => PROOFS[name];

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
