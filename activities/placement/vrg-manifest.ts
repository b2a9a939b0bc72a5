/**
 * Builds a VRG manifest from the state that a step wants, plus the DRPlacementControl, DRPolicy, DRClusters and
 * settings. Pure.
 */
import { isMetro } from '../../api/placement/policy.js';
import {
  VRG_COPIED_ANNOTATIONS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_API,
  RAMEN_LABELS,
} from '../../api/placement/names.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  PeerClass,
  VolumeReplicationGroup,
  VrgSpec,
} from '../../api/placement/types.js';
import { findUnsupportedFeature } from '../../api/placement/unsupported.js';
import type { VrgWant } from '../../workflows/placement/contract-activities.js';
import { peerClassesOf } from './vrg-facts.js';

export interface VrgManifestSources {
  drpc: DRPlacementControl;
  vrgNamespace: string;
  cluster: string;
  /** Undefined if it was deleted. Its values are then taken from the existing manifest. */
  policy: DRPolicy | undefined;
  drClusters: readonly DRCluster[];
  /** The existing manifest. */
  before?: VolumeReplicationGroup;
  /** The other cluster's manifest. */
  peer?: VolumeReplicationGroup;
  /** Storage classes that the application's volumes use. */
  usedClasses: readonly string[];
}

export type VrgBuildResult =
  | { kind: 'built'; vrg: VolumeReplicationGroup }
  | { kind: 'invalid'; message: string };

export function buildVrg(sources: VrgManifestSources, want: VrgWant, token: string): VrgBuildResult {
  const { drpc, before, cluster, vrgNamespace } = sources;
  // Without its rdSpec, a promoted VRG restores nothing and starts on a half-copied volume (P18.3).
  const unsupported = before && findUnsupportedFeature(before);
  if (unsupported !== undefined)
    return {
      kind: 'invalid',
      message: `the manifest for ${cluster} is left unchanged, because it uses a feature that Drover does not support: ${unsupported}; manage this application with Ramen's hub operator`,
    };
  const spec = buildSpec(sources, want);
  if (spec === undefined)
    return {
      kind: 'invalid',
      message: `DRPolicy ${drpc.spec.drPolicyRef.name ?? ''} no longer exists, and there is no manifest for ${cluster} yet to take its values from; recreate the DRPolicy`,
    };
  const test = want.test ?? before?.metadata.annotations?.[RAMEN_ANNOTATIONS.testFailover];
  const copied = VRG_COPIED_ANNOTATIONS.flatMap((name) => {
    const value = drpc.metadata.annotations?.[name];
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    kind: 'built',
    vrg: {
      apiVersion: RAMEN_API,
      kind: 'VolumeReplicationGroup',
      metadata: {
        name: drpc.metadata.name,
        namespace: vrgNamespace,
        labels: { [RAMEN_LABELS.createdByRamen]: 'true' },
        annotations: {
          ...Object.fromEntries(copied),
          [RAMEN_ANNOTATIONS.destinationCluster]: cluster,
          [RAMEN_ANNOTATIONS.drpcUid]: drpc.metadata.uid ?? '',
          ...(test !== undefined && { [RAMEN_ANNOTATIONS.testFailover]: test }),
          [PLACEMENT_ANNOTATIONS.token]: token,
        },
      },
      spec,
    },
  };
}

function buildSpec(sources: VrgManifestSources, want: VrgWant): VrgSpec | undefined {
  const { drpc, policy, before, peer, drClusters } = sources;
  const existing = before?.spec ?? peer?.spec;
  if (policy === undefined && existing === undefined) return undefined;
  const profiles = drClusters
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ spec }) => spec.s3ProfileName);
  const action = want.action ?? before?.spec.action ?? '';
  const { kubeObjectProtection, protectedNamespaces, pvcSelector } = drpc.spec;
  return {
    pvcSelector,
    replicationState: want.replicationState,
    s3Profiles: profiles.length > 0 ? [...new Set(profiles)].sort() : (existing?.s3Profiles ?? []),
    ...buildReplicationSpec(sources, want),
    volSync: { disabled: true },
    ...(want.prepareForFinalSync && { prepareForFinalSync: true }),
    ...(want.runFinalSync && { runFinalSync: true }),
    ...(action !== '' && { action }),
    ...(want.dryRun && { dryRun: true }),
    ...(kubeObjectProtection !== undefined && { kubeObjectProtection }),
    ...(protectedNamespaces !== undefined && { protectedNamespaces }),
  };
}

/** Builds `async` or `sync`, with the peerClasses that the application's volumes need. */
function buildReplicationSpec(sources: VrgManifestSources, want: VrgWant): Pick<VrgSpec, 'async' | 'sync'> {
  const { policy, before, peer } = sources;
  const existing = before?.spec ?? peer?.spec;
  if (policy === undefined)
    return {
      ...(existing?.async && { async: existing.async }),
      ...(existing?.sync && { sync: existing.sync }),
    };
  const isSync = isMetro(policy);
  const offered = (isSync ? policy.status?.sync?.peerClasses : policy.status?.async?.peerClasses) ?? [];
  const peerClasses = selectPeerClasses(sources, want, offered);
  const listed = peerClasses.length > 0 ? { peerClasses } : {};
  if (isSync) return { sync: listed };
  const { spec } = policy;
  return {
    async: {
      ...(spec.replicationClassSelector && { replicationClassSelector: spec.replicationClassSelector }),
      ...(spec.volumeSnapshotClassSelector && {
        volumeSnapshotClassSelector: spec.volumeSnapshotClassSelector,
      }),
      ...(spec.volumeGroupSnapshotClassSelector && {
        volumeGroupSnapshotClassSelector: spec.volumeGroupSnapshotClassSelector,
      }),
      schedulingInterval: spec.schedulingInterval ?? '',
      ...listed,
    },
  };
}

/**
 * Losing a class can leave a volume unprotected, so classes are never removed. Only classes that volumes use are added.
 */
function selectPeerClasses(
  { before, peer, usedClasses }: VrgManifestSources,
  want: VrgWant,
  offered: PeerClass[],
): PeerClass[] {
  // The primary's list is authoritative. A VRG that becomes primary keeps what both had.
  const authoritative =
    [before, peer].find((vrg) => vrg?.spec.replicationState === 'primary') ?? before ?? peer;
  if (authoritative === undefined) return offered;
  const existing = peerClassesOf(authoritative.spec);
  const refreshed = existing.map((own) => offered.find((each) => isSamePeerClass(each, own)) ?? own);
  if (want.replicationState === 'secondary' && authoritative !== before) return refreshed;
  const added = offered.filter(
    (each) =>
      usedClasses.includes(each.storageClassName ?? '') &&
      !existing.some((own) => isSamePeerClass(each, own)),
  );
  return [...refreshed, ...added];
}

const isSamePeerClass = (a: PeerClass, b: PeerClass): boolean =>
  a.storageClassName === b.storageClassName &&
  (a.replicationID ?? '') === (b.replicationID ?? '') &&
  JSON.stringify(a.clusterIDs ?? []) === JSON.stringify(b.clusterIDs ?? []);
