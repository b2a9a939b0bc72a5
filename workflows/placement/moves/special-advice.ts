/** The advice for a waiting step whose usual advice does not fit the plan's record. Pure. */
import { hasDiverged, keepsUnprotectedClaims } from '../../../api/placement/recorded-copy.js';
import type { PlacementContext } from '../context-types.js';
import type { RunningPlan } from '../state.js';
import { stepNameOf } from './plan.js';

const VOLSYNC_FINAL_SYNC_ADVICE =
  'check the ReplicationSources on {home} and the ReplicationDestinations on {target}; the final sync of VolSync cannot be skipped, but a Failover to {target} continues from the last completed sync';

const DEMOTED_SOURCE_ADVICE =
  'a relocation has already demoted {home}, so a failover back cannot start; save the data from its storage system first, and then repeat the failover to {target} with --accept-loss, which overwrites {home}';

export function findSpecialAdvice(
  { state, name: { name, namespace } }: PlacementContext,
  plan: RunningPlan,
  reason: string,
): string | undefined {
  const { record } = plan;
  const back = `\`drover placement failover ${name} {home} --accept-loss -n ${namespace}\` returns to {home}, and loses what was written on {target}`;
  const skip = `\`drover placement resolve ${name} ${record.plan}/${stepNameOf(plan)}/skip -n ${namespace}\``;
  if (reason === 'NoClaimsProtected' && keepsUnprotectedClaims(record))
    return `copy the data of these claims from {home}, because a label no longer brings it to {target}. Then ${skip} deletes them on {home}. Or ${back}`;
  if (reason === 'FinalSyncPending' && record.volSync === true) return VOLSYNC_FINAL_SYNC_ADVICE;
  const isDemoted = state.written[record.home]?.replicationState === 'secondary';
  if (reason !== 'SourceStillPrimary') return undefined;
  if (isDemoted) return DEMOTED_SOURCE_ADVICE;
  // The way back from such a copy is held too, unless it accepts the loss (P29.3).
  return record.copy?.kind === 'Old' || hasDiverged(record)
    ? `save what you need from the cluster that you give up. Then ${back}; or ${skip} stays on {target}, and overwrites {home}`
    : undefined;
}
