/** Extracts the state of a VRG's ManifestWork. Pure. */
import { vrgInWork } from '../../../api/placement/managed-objects.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import type { ManifestWork, VolumeReplicationGroup } from '../../../api/placement/types.js';
import { claimKeyOf, volSyncDestinationsOf } from '../../../api/placement/volsync.js';
import type { WorkFacts } from '../../../workflows/placement/contract/observation.js';
import { deletionFactsOf } from '../vrg/facts.js';
import { addVolSyncEntries } from '../vrg/volsync-spec.js';

/**
 * @param peer the other cluster's VRG, if its view was read
 * @param isCurrent checks whether the manifest matches what would be written now
 */
export function workFacts(
  work: ManifestWork,
  peer: VolumeReplicationGroup | undefined,
  isCurrent: (vrg: VolumeReplicationGroup) => boolean,
): WorkFacts {
  const vrg = vrgInWork(work);
  const annotations = vrg?.metadata.annotations ?? {};
  const token = annotations[PLACEMENT_ANNOTATIONS.token];
  const drpcUid = annotations[RAMEN_ANNOTATIONS.drpcUid];
  const test = annotations[RAMEN_ANNOTATIONS.testFailover];
  const notApplied = work.status?.conditions?.find(
    ({ type, status }) => type === 'Applied' && status === 'False',
  );
  const destinations = volSyncDestinationsOf(vrg).map(({ protectedPVC }) => claimKeyOf(protectedPVC));
  return {
    uid: work.metadata.uid ?? '',
    deleting: work.metadata.deletionTimestamp !== undefined,
    ...(work.metadata.deletionTimestamp !== undefined && {
      finalizers: work.metadata.finalizers?.slice(0, 10),
    }),
    ...(drpcUid !== undefined && { drpcUid }),
    ...(token !== undefined && { token }),
    replicationState: vrg?.spec.replicationState ?? '',
    action: vrg?.spec.action ?? '',
    dryRun: vrg?.spec.dryRun === true,
    prepareForFinalSync: vrg?.spec.prepareForFinalSync === true,
    runFinalSync: vrg?.spec.runFinalSync === true,
    ...(test !== undefined && { test }),
    isCurrent: vrg !== undefined && isCurrent(vrg),
    ...(destinations.length > 0 && { destinations }),
    ...(vrg !== undefined && addVolSyncEntries(vrg, peer) !== vrg && { isVolSyncBehind: true }),
    ...(notApplied !== undefined && {
      notApplied: `${notApplied.reason}: ${notApplied.message ?? ''}`.slice(0, 300),
    }),
    ...(vrg === undefined ? { malformed: true } : deletionFactsOf(vrg)),
  };
}
