/** Extracts the fields of a VolumeReplicationGroup that steps read. Pure. */
import { objectsInList } from '../../../api/placement/managed-objects.js';
import { createHash } from 'node:crypto';
import { canonicalJson } from '../../../api/core/json.js';
import { NO_S3, PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import { evaluateVrgProtection } from '../../../api/placement/protected.js';
import type {
  PeerClass,
  ProtectedPvc,
  RamenCondition,
  VolumeReplicationGroup,
  VrgSpec,
} from '../../../api/placement/types.js';
import { findUnsupportedFeature } from '../../../api/placement/unsupported.js';
import {
  claimKeyOf,
  hasVolSync,
  volSyncClaimsOf,
  volSyncDestinationsOf,
} from '../../../api/placement/volsync.js';
import type {
  DeletionFacts,
  ReplicationId,
  VolSyncFacts,
  VrgFacts,
} from '../../../workflows/placement/contract/observation.js';

const MAX_MESSAGE = 300;
const MAX_PVCS = 10;
const READ_CONDITIONS = ['DataReady', 'DataProtected', 'ClusterDataReady', 'ClusterDataProtected'];

/** Unknown string values are passed through unchanged; they match nothing that a step waits for. */
export function vrgFacts(vrg: VolumeReplicationGroup, isAsync: boolean): VrgFacts {
  const { metadata, spec, status = {} } = vrg;
  const annotations = metadata.annotations ?? {};
  const conditions = objectsInList(status.conditions).filter(({ type }) => READ_CONDITIONS.includes(type));
  const token = annotations[PLACEMENT_ANNOTATIONS.token];
  const drpcUid = annotations[RAMEN_ANNOTATIONS.drpcUid];
  const destinationCluster = annotations[RAMEN_ANNOTATIONS.destinationCluster];
  const test = annotations[RAMEN_ANNOTATIONS.testFailover];
  const peerClassesDigest = digestOf(peerClassesOf(spec));
  const unsupported = findUnsupportedFeature(vrg);
  return {
    uid: metadata.uid ?? '',
    deleting: metadata.deletionTimestamp !== undefined,
    generation: metadata.generation ?? 0,
    observedGeneration: status.observedGeneration ?? -1,
    ...(token !== undefined && { token }),
    ...(drpcUid !== undefined && { drpcUid }),
    ...(destinationCluster !== undefined && { destinationCluster }),
    replicationState: spec.replicationState,
    action: spec.action ?? '',
    dryRun: spec.dryRun === true,
    prepareForFinalSync: spec.prepareForFinalSync === true,
    runFinalSync: spec.runFinalSync === true,
    ...(test !== undefined && { test }),
    state: status.state ?? '',
    prepareForFinalSyncComplete: status.prepareForFinalSyncComplete === true,
    finalSyncComplete: status.finalSyncComplete === true,
    conditions: Object.fromEntries(
      conditions.map(({ type, status: is, reason, message = '', observedGeneration = -1 }) => [
        type,
        { status: is, reason, observedGeneration, message: message.slice(0, MAX_MESSAGE) },
      ]),
    ),
    protected: evaluateVrgProtection(vrg, { isAsync }),
    failoverIds: failoverIdsOf(vrg),
    ...(pvcsOf(vrg).length === 0 && { hasNoClaims: true }),
    ...restoreFactsOf(vrg),
    ...deletionFactsOf(vrg),
    ...claimFactsOf(vrg),
    holdingPvcs: holdingPvcsOf(vrg),
    ...(isCleaningUp(vrg) && { isCleaningUp: true }),
    ...(status.lastGroupSyncTime !== undefined && { lastGroupSyncTime: status.lastGroupSyncTime }),
    ...(peerClassesDigest !== undefined && { peerClassesDigest }),
    ...(unsupported !== undefined && { unsupported }),
    ...(hasVolSync(vrg) && { volSync: volSyncFactsOf(vrg) }),
  };
}

/** Only a VRG with `vm-recipe` reports these reasons. After `Completed`, the operator still removes the claims. */
const isCleaningUp = ({ status }: VolumeReplicationGroup): boolean =>
  objectsInList(status?.conditions).some(
    ({ type, reason }) => type === 'AutoCleanup' && (reason === 'Progressing' || reason === 'Completed'),
  );

/** The operator's message when a ReplicationDestination has no snapshot. Its other restore errors pass with time. */
const NO_SNAPSHOT = /LatestImage/;

export function volSyncFactsOf(vrg: VolumeReplicationGroup): VolSyncFacts {
  const claims = volSyncClaimsOf(vrg);
  const destinations = volSyncDestinationsOf(vrg).map(({ protectedPVC }) => claimKeyOf(protectedPVC));
  const withoutSnapshot = claims
    .filter(({ conditions }) =>
      objectsInList(conditions).some(
        ({ type, status, message = '' }) =>
          type === 'PVsRestored' && status !== 'True' && NO_SNAPSHOT.test(message),
      ),
    )
    .map((claim) => claimKeyOf(claim))
    .filter((claim) => destinations.includes(claim));
  return {
    claims: Object.fromEntries(claims.map((claim) => [claimKeyOf(claim), claim.lastSyncTime ?? ''])),
    destinations,
    ...(withoutSnapshot.length > 0 && { withoutSnapshot }),
    ...(vrg.metadata.annotations?.[RAMEN_ANNOTATIONS.submariner] === 'false' && { needsAddresses: true }),
  };
}

const pvcsOf = ({ status }: VolumeReplicationGroup): ProtectedPvc[] => objectsInList(status?.protectedPVCs);

const storesOf = ({ spec }: VolumeReplicationGroup): string[] =>
  Array.isArray(spec.s3Profiles) ? spec.s3Profiles : [];

export const deletionFactsOf = (vrg: VolumeReplicationGroup): Required<DeletionFacts> => ({
  stores: storesOf(vrg),
  keepsClaims: vrg.metadata.annotations?.[RAMEN_ANNOTATIONS.keepsClaims] === 'true',
});

/** The operator also lists a claim that has no volume, and so no data. */
const NOT_BOUND = /not bound yet/;

/** The claims that a promotion restores from the S3 stores. Without a store, the workload creates its own (P27.1). */
export function claimFactsOf(
  vrg: VolumeReplicationGroup,
): Pick<VrgFacts, 'claims' | 'unreadyClaims' | 'staleClaims'> {
  if (storesOf(vrg).every((name) => name === NO_S3)) return {};
  const readinessOf = ({ conditions }: ProtectedPvc): RamenCondition | undefined =>
    objectsInList(conditions).find(({ type }) => type === 'DataReady');
  const claims = pvcsOf(vrg).filter(
    (claim) => claim.protectedByVolSync !== true && !NOT_BOUND.test(readinessOf(claim)?.message ?? ''),
  );
  const unready = claims.filter((claim) => {
    const ready = readinessOf(claim);
    return (
      ready !== undefined && (ready.status !== 'True' || ready.observedGeneration !== vrg.metadata.generation)
    );
  });
  const stale = unready.filter((claim) => readinessOf(claim)?.observedGeneration !== vrg.metadata.generation);
  return {
    claims: claims.map(claimKeyOf),
    ...(stale.length > 0 && { staleClaims: stale.map(claimKeyOf) }),
    ...(unready.length > 0 && { unreadyClaims: unready.map(claimKeyOf) }),
  };
}

/** Returns the replications whose storage must be put into Failover mode before a failover (F3). */
export function failoverIdsOf(vrg: VolumeReplicationGroup): ReplicationId[] {
  const byId = new Map<string, ReplicationId>();
  for (const { replicationID, csiProvisioner = '' } of pvcsOf(vrg)) {
    const { id, modes } = replicationID ?? {};
    if (id === undefined || id === '' || !Array.isArray(modes) || !modes.includes('Failover')) continue;
    byId.set(id, { replicationId: id, storageProvisioner: csiProvisioner });
  }
  return [...byId.values()].sort((a, b) => a.replicationId.localeCompare(b.replicationId));
}

/** Matches the condition of a volume that is in use or not yet deleted, which keeps the VRG from becoming Secondary. */
const BLOCKS_SECONDARY = /not deleted|in use|is being used|PVCsInUse|unable to transition to Secondary/i;

function holdingPvcsOf(vrg: VolumeReplicationGroup): string[] {
  if (vrg.spec.replicationState !== 'secondary') return [];
  return pvcsOf(vrg)
    .filter(({ conditions }) =>
      objectsInList(conditions).some(
        ({ status, message = '', reason }) =>
          status !== 'True' && BLOCKS_SECONDARY.test(`${reason} ${message}`),
      ),
    )
    .flatMap(({ name }) => (name === undefined ? [] : [name]))
    .slice(0, MAX_PVCS);
}

/** Returns a VRG's peerClasses from `async` or `sync`, whichever is set. */
export const peerClassesOf = ({ async: regional, sync }: VrgSpec): PeerClass[] =>
  objectsInList(regional?.peerClasses ?? sync?.peerClasses);

const digestOf = (classes: PeerClass[]): string | undefined =>
  classes.length === 0 ? undefined : createHash('sha256').update(canonicalJson(classes)).digest('hex');

export function restoreFactsOf({ metadata, status }: VolumeReplicationGroup): Pick<VrgFacts, 'restoreError'> {
  const ready = objectsInList(status?.conditions).find(({ type }) => type === 'ClusterDataReady');
  if (ready?.reason !== 'Error' || ready.observedGeneration !== metadata.generation) return {};
  const { message = '' } = ready;
  // The operator wraps its errors, so the cause comes last.
  return { restoreError: message.length > MAX_MESSAGE ? `…${message.slice(-MAX_MESSAGE)}` : message };
}
