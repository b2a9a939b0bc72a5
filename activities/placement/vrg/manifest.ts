/**
 * Builds a VRG manifest from the state that a step wants, plus the DRPlacementControl, DRPolicy, DRClusters and
 * settings. Pure.
 */
import { isMetro } from '../../../api/placement/policy.js';
import {
  VRG_COPIED_ANNOTATIONS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_API,
  RAMEN_LABELS,
} from '../../../api/placement/names.js';
import type { DRCluster, VolumeReplicationGroup, VrgSpec } from '../../../api/placement/types.js';
import { findUnsupportedFeature } from '../../../api/placement/unsupported.js';
import { hasVolSync } from '../../../api/placement/volsync.js';
import type { VrgWant } from '../../../workflows/placement/contract/observation.js';
import { selectPeerClasses } from './peer-class-selection.js';
import { buildVolSyncSpec } from './volsync-spec.js';
import type { VrgManifestSources } from './sources.js';

export type VrgBuildResult =
  | { kind: 'built'; vrg: VolumeReplicationGroup }
  | { kind: 'invalid'; message: string };

export function buildVrg(sources: VrgManifestSources, want: VrgWant, token: string): VrgBuildResult {
  const { drpc, before, cluster, vrgNamespace } = sources;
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
          ...buildKeepsClaims(sources, want),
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

/**
 * Without this annotation, Ramen v0.1.0 deletes the VolSync claims with their VRG. A primary has it at all times, because
 * an abandoned cluster deletes its VRG without applying the last manifest (P12.5).
 */
function buildKeepsClaims({ drpc, before, live }: VrgManifestSources, want: VrgWant): Record<string, string> {
  const name = RAMEN_ANNOTATIONS.keepsClaims;
  const last = before?.metadata.annotations?.[name];
  const isNeeded =
    want.replicationState === 'primary' && (last === 'true' || hasVolSync(before) || hasVolSync(live));
  // Agents never remove an annotation.
  const value = isNeeded ? 'true' : drpc.metadata.annotations?.[name] || (last && 'false');
  return value ? { [name]: value } : {};
}

/** The fields that are omitted unless they are set. Every other field of an existing manifest is kept (P18.8). */
const OPTIONAL_FIELDS: ReadonlySet<string> = new Set<keyof VrgSpec>([
  'async',
  'sync',
  'prepareForFinalSync',
  'runFinalSync',
  'action',
  'dryRun',
  'kubeObjectProtection',
  'protectedNamespaces',
]);

/** The operator fills in a missing selector and the work agent removes it again, each time as a new generation. */
export const EMPTY_CLASS_SELECTORS = {
  replicationClassSelector: {},
  volumeSnapshotClassSelector: {},
  volumeGroupSnapshotClassSelector: {},
};

/** The S3 profiles of a VRG, in the order in which the operator tries them. A terminating DRCluster has none. */
export function liveProfilesOf(drClusters: readonly DRCluster[]): string[] {
  const live = drClusters.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return [...new Set(live.map(({ spec }) => spec.s3ProfileName))].sort();
}

function buildSpec(sources: VrgManifestSources, want: VrgWant): VrgSpec | undefined {
  const { drpc, policy, before, peer, drClusters } = sources;
  const existing = before?.spec ?? peer?.spec;
  if (policy === undefined && existing === undefined) return undefined;
  const profiles = liveProfilesOf(drClusters);
  const action = want.action ?? before?.spec.action ?? '';
  const { kubeObjectProtection, protectedNamespaces, pvcSelector } = drpc.spec;
  return {
    ...Object.fromEntries(Object.entries(before?.spec ?? {}).filter(([name]) => !OPTIONAL_FIELDS.has(name))),
    pvcSelector,
    replicationState: want.replicationState,
    s3Profiles: profiles.length > 0 ? profiles : (existing?.s3Profiles ?? []),
    ...buildReplicationSpec(sources, want),
    volSync: buildVolSyncSpec(sources, want),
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
  const peerClasses = selectPeerClasses(sources, policy, want);
  const listed = peerClasses.length > 0 ? { peerClasses } : {};
  if (isMetro(policy)) return { sync: { ...before?.spec.sync, ...listed } };
  const { spec } = policy;
  return {
    async: {
      ...before?.spec.async,
      replicationClassSelector: spec.replicationClassSelector ?? {},
      volumeSnapshotClassSelector: spec.volumeSnapshotClassSelector ?? {},
      volumeGroupSnapshotClassSelector: spec.volumeGroupSnapshotClassSelector ?? {},
      schedulingInterval: spec.schedulingInterval ?? '',
      ...listed,
    },
  };
}
