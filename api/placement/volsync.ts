/** Reads the VolSync claims and destinations of a VolumeReplicationGroup (P19). Pure. */
import { objectsInList } from './managed-objects.js';
import type { ProtectedPvc, VolSyncEntry, VolumeReplicationGroup } from './types.js';

/** Identifies a claim as `namespace/name`, because a discovered application has claims in several namespaces. */
export const claimKeyOf = ({ namespace = '', name = '' }: ProtectedPvc = {}): string =>
  `${namespace}/${name}`;

/** The claims that a VRG reports as protected by VolSync. */
export const volSyncClaimsOf = (vrg: VolumeReplicationGroup | undefined): ProtectedPvc[] =>
  objectsInList(vrg?.status?.protectedPVCs).filter(({ protectedByVolSync }) => protectedByVolSync === true);

/** The entries of `rdSpec`: the claims that a secondary receives, and that a promotion restores. */
export const volSyncDestinationsOf = (vrg: VolumeReplicationGroup | undefined): VolSyncEntry[] =>
  objectsInList(vrg?.spec.volSync?.rdSpec);

export const hasVolSync = (vrg: VolumeReplicationGroup | undefined): boolean =>
  volSyncClaimsOf(vrg).length > 0 || volSyncDestinationsOf(vrg).length > 0;
