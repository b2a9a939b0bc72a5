/** The content of a VRG's manifest: what a step wants, and all else from DRPlacementControl, DRPolicy, DRClusters and settings. Pure. */
import { isMetro } from '../../api/placement/policy.js';
import {
  COPIED_ANNOTATIONS,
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
import type { VrgWant } from '../../workflows/placement/contract-activities.js';
import { peerClassesOf } from './vrg-facts.js';

/** What a manifest is built from. */
export interface ManifestSources {
  drpc: DRPlacementControl;
  vrgNamespace: string;
  cluster: string;
  /** Undefined: gone. What it said stays as the manifest before has it. */
  policy: DRPolicy | undefined;
  drClusters: readonly DRCluster[];
  /** The manifest as it is. */
  before?: VolumeReplicationGroup;
  /** That of the other cluster. */
  peer?: VolumeReplicationGroup;
  /** Storage classes that the application's volumes use. */
  usedClasses: readonly string[];
}

/** Built, or why it cannot be. */
export type BuiltManifest =
  | { kind: 'built'; vrg: VolumeReplicationGroup }
  | { kind: 'invalid'; message: string };

/** Builds the manifest. */
export function buildVrg(sources: ManifestSources, want: VrgWant, token: string): BuiltManifest {
  const { drpc, before, cluster, vrgNamespace } = sources;
  const spec = specOf(sources, want);
  if (spec === undefined)
    return {
      kind: 'invalid',
      message: `DRPolicy ${drpc.spec.drPolicyRef.name ?? ''} is gone, and there is no manifest for ${cluster} yet that its values could be taken from; create the DRPolicy again`,
    };
  const test = want.test ?? before?.metadata.annotations?.[RAMEN_ANNOTATIONS.testFailover];
  const copied = COPIED_ANNOTATIONS.flatMap((name) => {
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

function specOf(sources: ManifestSources, want: VrgWant): VrgSpec | undefined {
  const { drpc, policy, before, peer, drClusters } = sources;
  const kept = before?.spec ?? peer?.spec;
  if (policy === undefined && kept === undefined) return undefined;
  const profiles = drClusters
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ spec }) => spec.s3ProfileName);
  const action = want.action ?? before?.spec.action ?? '';
  const { kubeObjectProtection, protectedNamespaces, pvcSelector } = drpc.spec;
  return {
    pvcSelector,
    replicationState: want.replicationState,
    s3Profiles: profiles.length > 0 ? [...new Set(profiles)].sort() : (kept?.s3Profiles ?? []),
    ...replicationOf(sources, want),
    volSync: { disabled: true },
    ...(want.prepareForFinalSync && { prepareForFinalSync: true }),
    ...(want.runFinalSync && { runFinalSync: true }),
    ...(action !== '' && { action }),
    ...(want.dryRun && { dryRun: true }),
    ...(kubeObjectProtection !== undefined && { kubeObjectProtection }),
    ...(protectedNamespaces !== undefined && { protectedNamespaces }),
  };
}

/** `async` or `sync`, with the peerClasses that the application's volumes need. */
function replicationOf(sources: ManifestSources, want: VrgWant): Pick<VrgSpec, 'async' | 'sync'> {
  const { policy, before, peer } = sources;
  const kept = before?.spec ?? peer?.spec;
  if (policy === undefined)
    return { ...(kept?.async && { async: kept.async }), ...(kept?.sync && { sync: kept.sync }) };
  const isSync = isMetro(policy);
  const offered = (isSync ? policy.status?.sync?.peerClasses : policy.status?.async?.peerClasses) ?? [];
  const peerClasses = classesFor(sources, want, offered);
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

/** Losing a class can end the protection of a volume: none is taken away, and only those that volumes use are added. */
function classesFor(
  { before, peer, usedClasses }: ManifestSources,
  want: VrgWant,
  offered: PeerClass[],
): PeerClass[] {
  // The list of a primary rules; who becomes one keeps what both had.
  const ruling = [before, peer].find((vrg) => vrg?.spec.replicationState === 'primary') ?? before ?? peer;
  if (ruling === undefined) return offered;
  const kept = peerClassesOf(ruling.spec);
  const refreshed = kept.map((own) => offered.find((each) => isSame(each, own)) ?? own);
  if (want.replicationState === 'secondary' && ruling !== before) return refreshed;
  const added = offered.filter(
    (each) => usedClasses.includes(each.storageClassName ?? '') && !kept.some((own) => isSame(each, own)),
  );
  return [...refreshed, ...added];
}

const isSame = (a: PeerClass, b: PeerClass): boolean =>
  a.storageClassName === b.storageClassName &&
  (a.replicationID ?? '') === (b.replicationID ?? '') &&
  JSON.stringify(a.clusterIDs ?? []) === JSON.stringify(b.clusterIDs ?? []);
