/** The part of F1 and R1 that asks whether the target's copy is usable (P29.2). Pure. */
import { assessPeerCopy, describePeerCopy, withoutAge } from '../../../api/placement/peer-copy.js';
import type { CopyEvidence, CopyOrigin, PeerCopy } from '../../../api/placement/peer-copy.js';
import { parseRecordedPlan } from '../../../api/placement/recorded-plan.js';
import { lastVrgOf, type PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf, hasFinalSyncFlag, isVrgPrimary, isVrgReady } from '../facts.js';
import type { PlacementIntent, PlacementState } from '../state.js';
import { decidedOn } from '../moves/plan.js';
import { copyOriginOf } from '../../../api/placement/recorded-copy.js';
import type { PlacementRequestContext, RequestGateResult } from './gate-types.js';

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
  { obs }: PlacementRequestContext,
  source: string,
  cluster: string,
): CopyEvidence => ({
  cluster,
  intervalMs: obs.hub.policy?.isMetro === true ? undefined : (obs.hub.policy?.schedulingIntervalMs ?? 0),
  report: findReport(obs, source),
  answeredAt: clusterAnswerOf(obs, source).kind === 'Found' ? Date.parse(obs.at) : undefined,
  origin: undefined,
});

/** A target that is still primary has its own data, but nothing that was written since the application left it. */
function assessPrimaryTarget(context: PlacementRequestContext, source: string, cluster: string): PeerCopy {
  const { running, last, home } = context.state;
  // An abandoned cluster is still primary when it returns.
  const record = running?.record ?? (last?.done === 'Abandoned' ? last : undefined);
  // Either the target started from an incomplete copy, or this is the way back from one.
  if (record?.copy?.kind === 'Incomplete') return record.copy;
  const hasLeft = (record?.target ?? home) === source && context.obs.hub.decision.current === source;
  const { report, intervalMs } = collectEvidence(context, source, cluster);
  return hasLeft &&
    intervalMs !== undefined &&
    report?.hasClaims !== false &&
    record?.copy?.kind !== 'NoClaims'
    ? { cluster, kind: 'Incomplete', cause: 'failover' }
    : (record?.copy ?? { cluster, kind: 'Current' });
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
const isLeavingWholeCopy = ({ running }: PlacementState, source: string): boolean =>
  running?.sequence === 'relocate' &&
  running.record.home === source &&
  running.record.copy?.kind === 'Incomplete';

/** F1: a source that can still complete the copy is worth more than the incomplete one. */
export function checkFailoverCopy(
  context: PlacementRequestContext,
  source: string,
  intent: PlacementIntent,
): RequestGateResult {
  const { state, obs } = context;
  const { generation, to } = intent;
  const copy = findDoubtfulCopy(context, source, intent);
  const answer = clusterAnswerOf(obs, source);
  const isLeaving = isLeavingWholeCopy(state, source);
  const isServing =
    obs.hub.decision.current === source && !hasFinalSyncFlag(obs, source) && isVrgPrimary(answer);
  const mayWait =
    copy?.kind === 'Incomplete' &&
    copy.cluster === to &&
    state.running?.isBack !== true &&
    obs.hub.drpc?.isEmergency !== true &&
    state.lossAcceptedFor !== generation &&
    !isCopySkipped(state, generation) &&
    (isServing || isLeaving);
  if (!mayWait) return { ok: true, copy };
  const wait = {
    ok: false,
    reason: 'CopyIncomplete',
    cluster: source,
    seen: describePeerCopy(copy),
    copy,
  } as const;
  // The view of a cluster that has just failed still shows a healthy primary.
  if (state.heldCopy?.generation !== generation) return { ...wait, asksSource: true };
  const responds = isLeaving ? answer.kind === 'Found' && answer.fresh : isVrgReady(answer);
  return responds ? wait : { ok: true, copy };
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
