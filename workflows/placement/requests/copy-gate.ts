/** The part of F1 and R1 that asks whether the target's copy is usable (P29.2). Pure. */
import {
  assessPeerCopy,
  describePeerCopy,
  withoutAge,
  withUnprotectedClaims,
  lacksData,
} from '../../../api/placement/peer-copy.js';
import type { CopyEvidence, CopyOrigin, PeerCopy } from '../../../api/placement/peer-copy.js';
import { parseRecordedPlan } from '../../../api/placement/recorded-plan.js';
import { lastVrgOf, type PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf, hasFinalSyncFlag, isVrgPrimary, isVrgReady, otherClusterOf } from '../facts.js';
import type { PlacementIntent, PlacementState } from '../state.js';
import { clustersWithWorkload, decidedOn } from '../moves/plan.js';
import { copyOriginOf } from '../../../api/placement/recorded-copy.js';
import type { PlacementRequestContext, RequestGateResult } from './gate-types.js';
import type { PlacementContext } from '../context-types.js';

type Known = { state: PlacementState; obs: PlacementObservation | undefined };

export function findCopyOrigin(
  { state: { running, last }, obs }: Known,
  source: string,
): CopyOrigin | undefined {
  // A request replaces a test only before that has touched the copy.
  if (running?.sequence === 'test') return running.record.before.copyOrigin;
  return copyOriginOf(running?.record ?? last ?? parseRecordedPlan(obs?.hub.drpc?.plan), source);
}

/** A fresh read discards the view's last result, which status still has. */
function findReport(obs: PlacementObservation, source: string): CopyEvidence['report'] {
  const vrg = lastVrgOf(clusterAnswerOf(obs, source));
  // A source that is being promoted or relocated may not list its claims.
  const isSettled = vrg?.state === 'Primary' && !hasFinalSyncFlag(obs, source);
  if (vrg?.replicationState === 'primary' && (isSettled || vrg.hasNoClaims !== true))
    return { hasClaims: vrg.hasNoClaims !== true, lastSync: vrg.lastGroupSyncTime };
  const { protectsClaims, lastGroupSyncTime } = obs.hub.drpc ?? {};
  return protectsClaims === undefined
    ? undefined
    : { hasClaims: protectsClaims, lastSync: lastGroupSyncTime };
}

const collectEvidence = (
  { obs }: { obs: PlacementObservation },
  source: string,
  cluster: string,
): CopyEvidence => ({
  cluster,
  intervalMs: obs.hub.policy?.isMetro === true ? undefined : (obs.hub.policy?.schedulingIntervalMs ?? 0),
  report: findReport(obs, source),
  answeredAt: clusterAnswerOf(obs, source).kind === 'Found' ? Date.parse(obs.at) : undefined,
  origin: undefined,
  hasNoData: obs.hub.drpc?.hasNoData,
});

/** What the view of the primary shows. Undefined without an answer. */
function assessViewedCopy(state: PlacementState, obs: PlacementObservation): PeerCopy | undefined {
  const { home, clusters } = state;
  if (home === undefined || clusters === undefined || clusterAnswerOf(obs, home).kind !== 'Found')
    return undefined;
  return assessPeerCopy({
    ...collectEvidence({ obs }, home, otherClusterOf(clusters, home)),
    origin: findCopyOrigin({ state, obs }, home),
  });
}

const isConfirmedOld = ({ oldCopy }: PlacementState, copy: PeerCopy): boolean =>
  (copy.kind === 'Old' || copy.kind === 'Unknown') &&
  oldCopy?.cluster === copy.cluster &&
  Date.parse(copy.lastSync ?? oldCopy.lastSync) === Date.parse(oldCopy.lastSync);

/** The view of a silent agent ages too, so only a fresh read shows that a copy is old (P29.8). */
export function observeCopyAge(
  state: PlacementState,
  obs: PlacementObservation,
  fresh: readonly string[],
): void {
  const copy = assessViewedCopy(state, obs);
  if (copy?.kind === 'Old' && fresh.includes(state.home ?? ''))
    state.oldCopy = { cluster: copy.cluster, lastSync: copy.lastSync };
  else if (copy !== undefined && !isConfirmedOld(state, copy)) delete state.oldCopy;
}

/** Whether an idle placement should ask its primary now, because a failover may find it dead. */
export function mustConfirmCopyAge({ state, obs, effects }: PlacementContext): boolean {
  const copy = obs && state.running === undefined ? assessViewedCopy(state, obs) : undefined;
  return (
    copy?.kind === 'Old' && !isConfirmedOld(state, copy) && effects.isPatched('placement-holds-known-loss')
  );
}

/** A target that is still primary has its own data, but nothing that was written since the application left it. */
function assessPrimaryTarget(context: PlacementRequestContext, source: string, cluster: string): PeerCopy {
  const { running, last, home } = context.state;
  // An abandoned cluster is still primary when it returns.
  const record = running?.record ?? (last?.done === 'Abandoned' ? last : undefined);
  const hasLeft = (record?.target ?? home) === source && context.obs.hub.decision.current === source;
  const left = record?.copy;
  const { report, intervalMs } = collectEvidence(context, source, cluster);
  // After a failover to an old copy, or to only some of the claims, each cluster has writes that the other lacks.
  const isPartial = left?.kind === 'Old' || (left?.unprotected !== undefined && intervalMs !== undefined);
  if (left?.kind === 'Incomplete' ? left.hasDiverged : isPartial && record?.loss === 'Pending' && hasLeft)
    return { cluster, kind: 'Incomplete', cause: 'failover', hasDiverged: true };
  // Either the target started from an incomplete copy, or this is the way back from one.
  if (left?.kind === 'Incomplete') return left;
  const hasClaims = report?.hasClaims !== false && (left?.kind !== 'NoClaims' || isPartial);
  return hasLeft && intervalMs !== undefined && hasClaims
    ? { cluster, kind: 'Incomplete', cause: 'failover' }
    : (left ?? { cluster, kind: 'Current' });
}

function assessTargetCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): PeerCopy {
  const { state, obs } = context;
  const { running, heldCopy } = state;
  if (isVrgPrimary(clusterAnswerOf(obs, intent.to))) return assessPrimaryTarget(context, source, intent.to);
  // An application that has not started yet has written nothing.
  const isFirstDeploy = running?.sequence === 'deploy' && running.record.before.phase === '';
  if (isFirstDeploy && decidedOn(context).length === 0) return { cluster: intent.to, kind: 'Current' };
  const origin = findCopyOrigin(context, source);
  const { report, ...evidence } = collectEvidence(context, source, intent.to);
  const known = heldCopy?.generation === intent.generation ? heldCopy.copy : running?.record.copy;
  if (report === undefined && known?.cluster === intent.to) return known;
  // The cleanup of the last failover has discarded the copy, and has not ended.
  const isResyncing = running?.record.target === source && origin?.cause === 'failover';
  return assessPeerCopy({
    ...evidence,
    origin,
    report: report ?? (isResyncing ? { hasClaims: true } : undefined),
  });
}

/** The copy that a plan records. Undefined if it is current, or if the history is older than this check. */
function findDoubtfulCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): PeerCopy | undefined {
  const copy = assessTargetCopy(context, source, intent);
  if (copy.kind === 'Current') return undefined;
  const mayHold = copy.kind === 'Incomplete' || (copy.kind === 'Old' && intent.action === 'Relocate');
  // Only what can hold a move changes the history, so a usual failover needs no marker.
  return !mayHold || context.checksCopy() ? copy : undefined;
}

export const isCopySkipped = ({ heldCopy }: PlacementState, generation: number): boolean =>
  heldCopy?.generation === generation && heldCopy.isSkipped === true;

/**
 * Whether a relocation that skipped R1 is stopping `source`. A demoted source cannot become primary again before its
 * peer has received its data (P4.4c), so a failover from it has no way back.
 */
const isLeavingWholeCopy = (
  { state: { running }, holdsKnownLoss }: PlacementRequestContext,
  source: string,
): boolean =>
  running?.sequence === 'relocate' &&
  running.record.home === source &&
  (running.record.copy?.kind === 'Incomplete' || (running.record.copy?.kind === 'Old' && holdsKnownLoss()));

/** Without an answer, a copy is old only if its source has confirmed that earlier. */
function findFailoverCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): PeerCopy | undefined {
  const { state, obs } = context;
  const copy = findDoubtfulCopy(context, source, intent);
  if (copy === undefined || clusterAnswerOf(obs, source).kind === 'Found') return copy;
  const { oldCopy, heldCopy } = state;
  if (oldCopy !== undefined && isConfirmedOld(state, copy) && context.holdsKnownLoss())
    return { ...oldCopy, kind: 'Old' };
  return copy.kind === 'Old' && copy === heldCopy?.copy && state.running?.record.copy?.kind !== 'Old'
    ? { cluster: copy.cluster, kind: 'Unknown', lastSync: copy.lastSync }
    : copy;
}

/** Adds the deployed claims that the source does not protect, and that the target would create empty (P18.11). */
export function addUnprotectedClaims(
  obs: PlacementObservation,
  { source, target }: { source: string; target: string },
  copy: PeerCopy | undefined,
): PeerCopy | undefined {
  const claims = obs.unprotectedClaims?.[source] ?? [];
  const vrg = lastVrgOf(clusterAnswerOf(obs, source));
  // A source that is being promoted or relocated may not list its claims.
  const isSettled = (vrg === undefined || vrg.state === 'Primary') && !hasFinalSyncFlag(obs, source);
  if (claims.length === 0 || !isSettled || findReport(obs, source)?.hasClaims === false) return copy;
  return withUnprotectedClaims(copy ?? { cluster: target, kind: 'Current' }, claims);
}

/** F1: a source that still has all the data is worth more than a copy that lacks some. */
export function checkFailoverCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): RequestGateResult {
  const { state, obs } = context;
  const { generation, to } = intent;
  const found = findFailoverCopy(context, source, intent);
  // A cluster that still runs the application has its own volumes for the unprotected claims.
  const hasVolumes = clustersWithWorkload(context).includes(to);
  const copy = hasVolumes ? found : addUnprotectedClaims(obs, { source, target: to }, found);
  const isAtStake =
    copy?.cluster === to &&
    lacksData(copy) &&
    state.running?.isBack !== true &&
    state.lossAcceptedFor !== generation &&
    !isCopySkipped(state, generation) &&
    (copy.kind === 'Incomplete' || context.holdsKnownLoss());
  if (!isAtStake) return { ok: true, copy };
  const answer = clusterAnswerOf(obs, source);
  const isLeaving = isLeavingWholeCopy(context, source);
  const isServing =
    obs.hub.decision.current === source && !hasFinalSyncFlag(obs, source) && isVrgPrimary(answer);
  // Metro: a fenced source may respond, but the application is down.
  const isFenced = copy.kind === 'NoClaims' && obs.hub.clusters[source]?.drCluster?.fenced === true;
  const mayWait = obs.hub.drpc?.isEmergency !== true && !isFenced && (isServing || isLeaving);
  const wait = {
    ok: false,
    reason:
      copy.kind === 'Old' ? 'CopyOld' : copy.kind === 'NoClaims' ? 'NoClaimsProtected' : 'CopyIncomplete',
    cluster: source,
    seen: describePeerCopy(withoutAge(copy)),
    copy,
  } as const;
  // The view of a cluster that has just failed still shows a healthy primary, whose copy grows old.
  const mayBeStale = copy.kind === 'Old' && answer.kind === 'Found' && !isConfirmedOld(state, copy);
  if ((mayWait || mayBeStale) && state.heldCopy?.generation !== generation)
    return { ...wait, asksSource: true };
  const responds = isLeaving ? answer.kind === 'Found' && answer.fresh : isVrgReady(answer);
  return mayWait && responds ? wait : { ok: true, copy };
}

/** R1: without replication, the final sync would keep the application stopped. */
export function checkRelocationCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): RequestGateResult {
  const copy = findDoubtfulCopy(context, source, intent);
  if (
    (copy?.kind !== 'Incomplete' && copy?.kind !== 'Old') ||
    isCopySkipped(context.state, intent.generation)
  )
    return { ok: true, copy };
  return {
    ok: false,
    reason: `Copy${copy.kind}`,
    cluster: source,
    seen: describePeerCopy(withoutAge(copy)),
    copy,
  };
}

/** P8.1: a test of a copy that a failover should not use proves nothing. */
export function describeUntestableCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): string | undefined {
  const found = findDoubtfulCopy(context, source, intent);
  // Released histories looked at the age alone.
  const copy =
    found?.kind === 'Incomplete' ? found : assessPeerCopy(collectEvidence(context, source, intent.to));
  return copy.kind === 'Old' || copy.kind === 'Incomplete' ? describePeerCopy(withoutAge(copy)) : undefined;
}
