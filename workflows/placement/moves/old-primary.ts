/**
 * Keeps a failover's cleanup from destroying what only the old primary has (P18.2, P29.3). F8 overwrites its protected
 * volumes, and F9 deletes the others. The plan's record says what is at stake, and one acceptance releases both. Pure.
 */
import { assessPeerCopy, describePeerCopy, withoutAge } from '../../../api/placement/peer-copy.js';
import { hasDiverged, keepsUnprotectedClaims } from '../../../api/placement/recorded-copy.js';
import { isLossAccepted } from '../claims.js';
import { describeUnprotectedClaims, foundVrgOf, vrgWorkOf } from '../facts.js';
import { clusterForRole, isSkipped, OK } from './checks.js';
import type { PlacementCheckContext, PlacementCheckResult } from './checks.js';

const isGivenUp = ({ state, plan: { record } }: PlacementCheckContext): boolean =>
  record.loss === 'Accepted' || isLossAccepted(state, record.generation);

/** F8, if the target started from an incomplete or old copy. */
export function checkWholeCopyIsSpare(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, obs } = context;
  const old = clusterForRole(plan, 'old');
  // A new epoch may have forgotten the acceptance, but the manifest shows it.
  const { replicationState, action } = vrgWorkOf(obs, old) ?? {};
  const isDemoted = replicationState === 'secondary' && action === 'Failover';
  if (isDemoted || isSkipped(context, 'F8') || isGivenUp(context) || hadSyncedBeforePlan(context)) return OK;
  const unprotected = plan.record.copy?.unprotected?.join(', ');
  const claims = unprotected === undefined ? '' : `; it also has the unprotected claims ${unprotected}`;
  const atStake = hasDiverged(plan.record) ? 'writes that only it has' : 'the only whole copy';
  const seen = `${old} is still primary, because its demotion would overwrite ${atStake}${claims}`;
  return { ok: false, reason: 'SourceStillPrimary', cluster: old, seen };
}

/** F9. A label that is added later protects only the target's new volume, so it changes nothing that was recorded. */
export function checkClaimsAreSpare(context: PlacementCheckContext): PlacementCheckResult {
  const { plan, obs } = context;
  const { target, copy, used } = plan.record;
  const old = clusterForRole(plan, 'old');
  if (!obs.hub.decision.retained.includes(old) || isSkipped(context, 'F9')) return OK;
  // In the plans of release 0.4.0, which lack `used`, only a skip ends this wait.
  if (used !== undefined && isGivenUp(context)) return OK;
  const seen =
    copy !== undefined && keepsUnprotectedClaims(plan.record)
      ? describePeerCopy(withoutAge(copy))
      : describeUnprotectedClaims(obs, target);
  return seen === undefined ? OK : { ok: false, reason: 'NoClaimsProtected', cluster: old, seen };
}

/** The plan may have begun with an old view of a source that was too busy to answer, or down. */
function hadSyncedBeforePlan({ plan, obs }: PlacementCheckContext): boolean {
  const { home, target, before, startedAt, copy: found } = plan.record;
  const vrg = foundVrgOf(obs, home)?.vrg;
  if (plan.sequence !== 'failover' || vrg?.replicationState !== 'primary') return false;
  const copy = assessPeerCopy({
    cluster: target,
    intervalMs: 0,
    report: { hasClaims: true, lastSync: vrg.lastGroupSyncTime },
    answeredAt: Date.parse(obs.at),
    origin: before.copyOrigin,
  });
  // VolSync keeps syncing after the target has restored its snapshots.
  const syncedAt = copy.kind === 'Current' ? Date.parse(copy.lastSync ?? '') : NaN;
  return syncedAt < Date.parse(startedAt) && (found?.kind !== 'Old' || syncedAt > Date.parse(found.lastSync));
}
