/** Checks whether a manifest matches what would be written now for the same replication state. Pure. */
import { canonicalJson } from '../../api/core/json.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import type { VolumeReplicationGroup } from '../../api/placement/types.js';
import type { ClusterAnswer, VrgWant } from '../../workflows/placement/contract-activities.js';
import type { DrpcContext } from './drpc-context.js';
import { buildVrg } from './vrg-manifest.js';

/** Returns the storage classes that a cluster's volumes use, falling back to its last known VRG. */
export function usedStorageClassesOf(answer: ClusterAnswer | undefined): string[] {
  if (answer === undefined) return [];
  switch (answer.kind) {
    case 'Found':
      return answer.vrg.storageClasses ?? [];
    case 'Unknown':
      return answer.last?.storageClasses ?? [];
    case 'Absent':
      return [];
    default:
      return answer satisfies never;
  }
}

/** Extracts the desired state from a manifest, that is, the `VrgWant` that would leave it unchanged. */
export const vrgWantOf = ({ metadata, spec }: VolumeReplicationGroup): VrgWant => {
  const test = metadata.annotations?.[RAMEN_ANNOTATIONS.testFailover];
  return {
    replicationState: spec.replicationState === 'primary' ? 'primary' : 'secondary',
    action: spec.action === 'Failover' || spec.action === 'Relocate' ? spec.action : '',
    prepareForFinalSync: spec.prepareForFinalSync === true,
    runFinalSync: spec.runFinalSync === true,
    dryRun: spec.dryRun === true,
    ...((test === 'true' || test === 'false') && { test }),
  };
};

/** Returns the manifest as it would be written now, or undefined if it cannot be built. */
export function rebuildVrgManifest(options: {
  scene: DrpcContext;
  cluster: string;
  before: VolumeReplicationGroup;
  peer: VolumeReplicationGroup | undefined;
  usedClasses: readonly string[];
}): VolumeReplicationGroup | undefined {
  const { scene, cluster, before, peer, usedClasses } = options;
  if (scene.drpc === undefined) return undefined;
  const built = buildVrg(
    {
      drpc: scene.drpc,
      policy: scene.policy,
      drClusters: scene.drClusters,
      vrgNamespace: scene.names.vrgNamespace,
      cluster,
      before,
      usedClasses,
      ...(peer !== undefined && { peer }),
    },
    vrgWantOf(before),
    before.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token] ?? '',
  );
  return built.kind === 'built' ? built.vrg : undefined;
}

/** Whether two manifests have the same content, including labels and annotations that others added. */
export const isSameVrgManifest = (a: VolumeReplicationGroup, b: VolumeReplicationGroup): boolean =>
  canonicalJson(contentOf(a)) === canonicalJson(contentOf(b));

const contentOf = ({ metadata, spec }: VolumeReplicationGroup): unknown => ({
  name: metadata.name,
  namespace: metadata.namespace,
  labels: metadata.labels ?? {},
  annotations: withoutEmpty(metadata.annotations),
  spec,
});

const withoutEmpty = (annotations: Record<string, string> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(annotations).filter(([, value]) => value !== ''));
