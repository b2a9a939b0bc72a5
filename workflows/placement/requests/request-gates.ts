/** The gates that a request passes before its plan begins: F1, R1 and P8.1. Pure. */
import {
  clusterAnswerOf,
  foundVrgOf,
  hasTrueCondition,
  isVrgPrimary,
  isVrgReady,
  isSecondaryProven,
  describeClusterAnswer,
  describeDeletingWork,
  vrgWorkOf,
  lacksClaims,
  describeUnprotectedClaims,
} from '../facts.js';
import { checkStoredClaims } from '../claims.js';
import { clustersWithWorkload } from '../moves/plan.js';
import type { PlacementState, PlacementIntent } from '../state.js';
import type { StuckReason } from '../terms.js';
import {
  describeMissingDestinations,
  describeUncopiedClaims,
  findObsoleteDestinations,
  listClaims,
} from '../volsync.js';
import { checkFailoverCopy, checkRelocationCopy, describeUntestableCopy } from './copy-gate.js';
import type { PlacementRequestContext, RequestGateResult } from './gate-types.js';
import { formatMoveKey, type StaleRequest } from '../../../api/placement/requests.js';

/** The gate of a request: F1, R1, and P8.1 for a test. */
export function checkRequestGate(
  context: PlacementRequestContext,
  intent: PlacementIntent,
  home: string,
): RequestGateResult {
  const wanted = checkRequestIsWanted(context, home, intent);
  const { cause, isHeld } = context.state.stale ?? {};
  // A failover that is still waiting is not held yet, because its source may fail in the meantime.
  if (!wanted.ok && (cause !== 'wait' || isHeld)) return wanted;
  const result = checkClusters(context, intent, home);
  return result.ok && !wanted.ok ? wanted : result;
}

function checkClusters(
  context: PlacementRequestContext,
  intent: PlacementIntent,
  home: string,
): RequestGateResult {
  switch (intent.action) {
    case 'Deploy':
      return { ok: true };
    case 'Failover': {
      const target = failoverGate(context, intent.to);
      if (!target.ok) return target;
      const copies = volSyncGate(context, home, intent);
      if (!copies.ok) return copies;
      return intent.dryRun ? testGate(context, home, intent) : checkFailoverCopy(context, home, intent);
    }
    case 'Relocate': {
      const clusters = relocateGate(context, home, intent);
      return clusters.ok ? checkRelocationCopy(context, home, intent) : clusters;
    }
  }
}

const STALE_CAUSES: Record<StaleRequest['cause'], string> = {
  wait: 'the request had to wait',
  apply: 'an apply has put an earlier move back into the spec',
  abandon: 'its target was abandoned after the request',
};

/** A stale request does not leave a healthy primary (P9.5 to P9.7). */
export function checkRequestIsWanted(
  { state, obs }: PlacementRequestContext,
  source: string,
  { generation, action, to, dryRun }: PlacementIntent,
): RequestGateResult {
  const stale =
    state.paused === undefined && !dryRun && state.stale?.move === formatMoveKey(action, to)
      ? state.stale
      : undefined;
  // Release 0.4.0 knows only this cause.
  const isLate = state.heldInOutage === generation && state.lossAcceptedFor !== generation;
  if (stale === undefined && !isLate) return { ok: true };
  const answer = clusterAnswerOf(obs, source);
  // The target of a running plan is not Ready yet.
  const isHealthy =
    stale?.cause === 'apply' && state.running !== undefined ? answer.kind === 'Found' : isVrgReady(answer);
  const isFenced = stale !== undefined && obs.hub.clusters[source]?.drCluster?.fenced === true;
  if (stale?.isHeld !== true && action === 'Failover' && (!isHealthy || isFenced)) return { ok: true };
  const seen =
    stale === undefined
      ? `${source} has become a healthy primary since the failover was requested`
      : `${STALE_CAUSES[stale.cause]}, so it needs a new request to leave ${source}`;
  return { ok: false, reason: 'SourceRecovered', cluster: source, seen };
}

/** F1: a fresh read shows that the target is confirmed Secondary or already primary. */
function failoverGate({ state, obs }: PlacementRequestContext, target: string): RequestGateResult {
  const answer = clusterAnswerOf(obs, target);
  const refuse = (reason: StuckReason, seen = describeClusterAnswer(answer)): RequestGateResult => ({
    ok: false,
    reason,
    cluster: target,
    seen,
  });
  const { policy, clusters } = obs.hub;
  if (answer.kind === 'Unknown') return refuse('ClusterUnreachable');
  if (policy?.isMetro === true && clusters[target]?.drCluster?.fenced === true)
    return refuse('TargetNotSecondary', `DRCluster ${target} is fenced`);
  const work = vrgWorkOf(obs, target);
  if (work?.deleting === true) return refuse('WorkConflict', describeDeletingWork(work));
  if (answer.kind === 'Absent')
    return {
      ok: false,
      reason: 'TargetNotSecondary',
      cluster: target,
      seen: describeClusterAnswer(answer),
      ...(answer.fresh && work === undefined && { provision: true as const }),
    };
  if (isSecondaryProven(answer)) return { ok: true };
  const { prepareForFinalSync, runFinalSync } = answer.vrg;
  // A primary whose decision was removed may be losing its volumes (P4.4b), so it must go through Secondary first.
  const hasWorkload = clustersWithWorkload({ state, obs }).includes(target);
  const isFlagged = prepareForFinalSync || runFinalSync;
  if (answer.fresh && isVrgPrimary(answer) && hasWorkload && !isFlagged) return { ok: true };
  return refuse('TargetNotSecondary');
}

/** Whether the user has allowed this failover although claims may have no copy on its target. */
export const isFailoverSkipped = (
  { volSync, lossAcceptedFor }: PlacementState,
  { generation, dryRun }: PlacementIntent,
): boolean =>
  (lossAcceptedFor === generation && !dryRun) ||
  (volSync?.held?.generation === generation && volSync.held.isSkipped === true);

/** F1: the target has a copy of each VolSync claim, or has kept the claims themselves (P19.9). */
function volSyncGate(
  context: PlacementRequestContext,
  home: string,
  intent: PlacementIntent,
): RequestGateResult {
  const { state, obs } = context;
  const { to: cluster, dryRun } = intent;
  const hasClaims =
    isVrgPrimary(clusterAnswerOf(obs, cluster)) || clustersWithWorkload(context).includes(cluster);
  const seen = describeUncopiedClaims(context, home, cluster);
  if (seen === undefined || hasClaims || isFailoverSkipped(state, intent)) return { ok: true };
  return { ok: false, reason: 'TargetNotSecondary', cluster, seen, ...(!dryRun && { isSkippable: true }) };
}

/**
 * R1: fresh reads show both clusters, a single primary, a confirmed Secondary on the target, and a protected source.
 */
function relocateGate(
  { state, obs }: PlacementRequestContext,
  home: string,
  { to: target, generation }: PlacementIntent,
): RequestGateResult {
  const targetAnswer = clusterAnswerOf(obs, target);
  const sourceAnswer = clusterAnswerOf(obs, home);
  const refuse = (reason: StuckReason, cluster: string, seen: string): RequestGateResult => ({
    ok: false,
    reason,
    cluster,
    seen,
  });
  if (sourceAnswer.kind === 'Unknown' || !sourceAnswer.fresh)
    return refuse(
      'ClusterUnreachable',
      home,
      `${describeClusterAnswer(sourceAnswer)}: use Failover to leave an unreachable cluster`,
    );
  if (targetAnswer.kind === 'Unknown')
    return refuse('ClusterUnreachable', target, describeClusterAnswer(targetAnswer));
  if (isVrgPrimary(sourceAnswer) && isVrgPrimary(targetAnswer))
    return refuse('TwoPrimaries', target, 'both VolumeReplicationGroups are primary');
  const work = vrgWorkOf(obs, target);
  if (work?.deleting === true) return refuse('WorkConflict', target, describeDeletingWork(work));
  if (!isSecondaryProven(targetAnswer))
    return refuse('TargetNotSecondary', target, describeClusterAnswer(targetAnswer));
  if (!isVrgPrimary(sourceAnswer) || sourceAnswer.kind !== 'Found')
    return refuse('DataNotProtected', home, describeClusterAnswer(sourceAnswer));
  const unreceived = describeMissingDestinations({ state, obs }, home, target);
  if (unreceived !== undefined) return refuse('TargetNotSecondary', target, unreceived);
  // The promotion would bring these claims back.
  const obsolete = state.running === undefined ? findObsoleteDestinations(obs, home, target) : [];
  if (obsolete.length > 0)
    return refuse(
      'TargetNotSecondary',
      target,
      `${target} still receives the removed claims ${listClaims(obsolete)}`,
    );
  const missing = ['DataReady', 'ClusterDataProtected'].find(
    (type) => !hasTrueCondition(sourceAnswer.vrg, type),
  );
  if (missing !== undefined)
    return refuse(
      'DataNotProtected',
      home,
      sourceAnswer.vrg.conditions[missing]?.message ?? `${missing} is not True`,
    );
  if (obs.hub.policy?.isMetro === true && obs.hub.clusters[target]?.drCluster?.fenced === true)
    return refuse('TargetNotSecondary', target, `DRCluster ${target} is fenced`);
  // R3 deletes the claims that are not protected together with their only copy (P18.2).
  const unprotected = describeUnprotectedClaims(obs, home);
  if (unprotected !== undefined && state.relocatesWithoutClaims !== generation)
    return refuse('NoClaimsProtected', home, unprotected);
  const atRisk = checkStoredClaims({ state, obs }, generation);
  return atRisk === undefined
    ? { ok: true }
    : { ok: false, reason: 'ClaimsNotStored', cluster: home, ...atRisk };
}

/** P8.1: the source is primary, protected and recently synced. */
function testGate(
  context: PlacementRequestContext,
  home: string,
  intent: PlacementIntent,
): RequestGateResult {
  const { obs } = context;
  const vrg = foundVrgOf(obs, home)?.vrg;
  const answer = clusterAnswerOf(obs, home);
  const refuse = (reason: StuckReason, seen: string): RequestGateResult => ({
    ok: false,
    reason,
    cluster: home,
    seen,
  });
  if (vrg === undefined || answer.kind !== 'Found' || !answer.fresh)
    return refuse('ClusterUnreachable', describeClusterAnswer(answer));
  if (!isVrgPrimary(answer)) return refuse('DataNotProtected', describeClusterAnswer(answer));
  const needsNoVolume = vrg.hasNoClaims === true && !lacksClaims(obs, home);
  if (!vrg.protected.ok && !needsNoVolume) return refuse('DataNotProtected', vrg.protected.message);
  const seen = describeUntestableCopy(context, home, intent);
  return seen === undefined ? { ok: true } : refuse('DataNotProtected', seen);
}
