/**
 * The objects that move from the source to the target (M3.3). Both sides sanitize them by the same rules, so the target
 * does not have to trust the source.
 */
import { withoutTrackingKeys } from '../../../api/core/foreign-marks.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, MIGRATION_MARK } from '../../../api/migration/names.js';
import { readRollbackInfo } from './fence.js';
import { withHubAnnotations } from './hub.js';

/** The objects of one cluster. */
export interface MovedObjects {
  cluster: ManagedCluster;
  addonConfig?: HubObject;
}

/** Maximum JSON size of one cluster's objects, and of all the objects in one parcel. */
export const MAX_MOVED_BYTES = 128 * 1024;

export const movedObjectsSize = (moved: MovedObjects): number => Buffer.byteLength(JSON.stringify(moved));

/** Returns the cluster with the annotations that it had before the migration. */
export const withOriginalAnnotations = (cluster: ManagedCluster): ManagedCluster =>
  withHubAnnotations(
    cluster,
    Object.fromEntries(
      Object.entries(readRollbackInfo(cluster).annotations ?? {}).map(([key, value]) => [
        key,
        value ?? undefined,
      ]),
    ),
  );

/** Strips all hub-specific fields. The kinds are fixed, and every object is named after the cluster (M3.4). */
export function toPortableObjects({ cluster, addonConfig }: MovedObjects): MovedObjects {
  const { before, migrating, guard, acceptedOn } = CLUSTER_ANNOTATIONS;
  const dropped = Object.fromEntries(
    [
      MIGRATION_MARK,
      before,
      migrating,
      guard,
      acceptedOn,
      'kubectl.kubernetes.io/last-applied-configuration',
    ].map((key) => [key, undefined]),
  );
  const { name } = cluster.metadata;
  const metadataOf = (object: HubObject): HubObject['metadata'] => ({
    name,
    ...withoutTrackingKeys(withHubAnnotations(object, dropped).metadata),
  });
  const { managedClusterClientConfigs: _, ...spec } = cluster.spec;
  // Each hub sets the time of a taint itself.
  spec.taints &&= spec.taints.map(({ timeAdded: _time, ...taint }) => taint);
  return {
    cluster: { ...HUB_KINDS.cluster, metadata: metadataOf(withOriginalAnnotations(cluster)), spec },
    addonConfig: addonConfig && {
      ...HUB_KINDS.addonConfig,
      metadata: { ...metadataOf(addonConfig), namespace: name },
      spec: addonConfig.spec,
    },
  };
}
