/** Selects the peerClasses of a VRG manifest (P18.4, P22.5). Pure. */
import { objectsInList } from '../../../api/placement/managed-objects.js';
import { RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import { isMetro, unlabelledStorageClasses } from '../../../api/placement/policy.js';
import type { DRPolicy, PeerClass, ProtectedPvc } from '../../../api/placement/types.js';
import type { VrgWant } from '../../../workflows/placement/contract/observation.js';
import { peerClassesOf } from './facts.js';
import type { VrgManifestSources } from './sources.js';

/** Losing a class can leave a volume unprotected, so none is removed. Only classes that volumes use are changed or added. */
export function selectPeerClasses(
  { drpc, before, peer, live }: VrgManifestSources,
  policy: DRPolicy,
  want: VrgWant,
): PeerClass[] {
  const isSync = isMetro(policy);
  const offered = (isSync ? policy.status?.sync : policy.status?.async)?.peerClasses ?? [];
  // The primary's list is authoritative. A VRG that becomes primary keeps what both had.
  const authoritative =
    [before, peer].find((vrg) => vrg?.spec.replicationState === 'primary') ?? before ?? peer;
  if (authoritative === undefined) return offered;
  const existing = peerClassesOf(authoritative.spec);
  if (want.replicationState === 'secondary' && authoritative !== before) return existing;
  const claims = objectsInList(live?.status?.protectedPVCs);
  const used = claims.flatMap((claim) => claim.storageClassName ?? []);
  const inUse = offered.filter(({ storageClassName = '' }) => used.includes(storageClassName));
  const isGrouped = !isSync && drpc.metadata.annotations?.[RAMEN_ANNOTATIONS.consistencyGroups] === 'true';
  const refreshed = existing.map((own) => {
    const update = inUse.find((each) => isSameClass(each, own) && isSameMethod(each, own));
    return update === undefined ? own : { ...update, ...(isGrouped && { grouping: true }) };
  });
  const unlabelled = unlabelledStorageClasses(policy);
  const added = inUse.filter(
    (each) =>
      !unlabelled.includes(each.storageClassName ?? '') && !existing.some((own) => isSameClass(each, own)),
  );
  if (existing.length > 0) return [...refreshed, ...added];
  // Once a VRG lists any class, the list decides how each of its claims is replicated, and whether at all.
  const keepsMethod = ({ storageClassName, protectedByVolSync }: ProtectedPvc): boolean =>
    added.some(
      (each) =>
        each.storageClassName === storageClassName &&
        (isSync ||
          isSameMethod(each, {
            grouping: isGrouped && each.grouping,
            replicationID: protectedByVolSync ? '' : 'any',
          })),
    );
  return claims.every(keepsMethod) ? added : [];
}

const isSameClass = (a: PeerClass, b: PeerClass): boolean =>
  a.storageClassName === b.storageClassName &&
  (a.clusterIDs ?? []).toSorted().join() === (b.clusterIDs ?? []).toSorted().join();

/** A volume that is already replicating cannot change between VolSync, volume replication and groups. */
const isSameMethod = (a: PeerClass, b: PeerClass): boolean =>
  ['grouping', 'offloaded', 'global', 'replicationID'].every((field) => !a[field] === !b[field]);
