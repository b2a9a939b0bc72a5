/** Reads the VolSync claims and destinations of a VolumeReplicationGroup (P19). Pure. */
import { objectsInList } from './managed-objects.js';
import type { ProtectedPvc, VolSyncEntry, VolumeReplicationGroup } from './types.js';
import type { RecordedPlan } from './recorded-plan.js';

/** Identifies a claim as `namespace/name`, because a discovered application has claims in several namespaces. */
export const claimKeyOf = ({ namespace = '', name = '' }: ProtectedPvc = {}): string =>
  `${namespace}/${name}`;

/** The claims that a VRG reports as protected by VolSync. */
export const volSyncClaimsOf = (vrg: VolumeReplicationGroup | undefined): ProtectedPvc[] =>
  objectsInList(vrg?.status?.protectedPVCs).filter(({ protectedByVolSync }) => protectedByVolSync === true);

/** The entries of `rdSpec`: the claims that a secondary receives, and that a promotion restores. */
export const volSyncDestinationsOf = (vrg: VolumeReplicationGroup | undefined): VolSyncEntry[] =>
  objectsInList(vrg?.spec.volSync?.rdSpec);

/**
 * Describes why the peer has no snapshots, although the primary reports earlier syncs: a test failover uses them up
 * (P19.12).
 *
 * @param plan the running plan, or else the last one
 */
export function describeSpentSnapshots(
  primary: VolumeReplicationGroup,
  plan: RecordedPlan | undefined,
): string | undefined {
  const claims = volSyncClaimsOf(primary);
  if (plan === undefined || claims.length === 0) return undefined;
  if (plan.sequence === 'test' && plan.done === undefined)
    return `VolSync copies nothing to ${plan.target} during a test failover`;
  const isResynced = claims.every(
    ({ lastSyncTime = '' }) => Date.parse(lastSyncTime) > Date.parse(plan.startedAt),
  );
  return plan.sequence !== 'revert' || isResynced
    ? undefined
    : `VolSync has not synced to ${plan.target} since the test failover`;
}

export const hasVolSync = (vrg: VolumeReplicationGroup | undefined): boolean =>
  volSyncClaimsOf(vrg).length > 0 || volSyncDestinationsOf(vrg).length > 0;
