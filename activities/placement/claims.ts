/**
 * Claims on MaintenanceModes. A claim records that an application needs a cluster's storage in Failover mode (P14.3).
 */
import {
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_API,
  RAMEN_GROUP,
  RAMEN_LABELS,
  maintenanceViewName,
  maintenanceWorkName,
} from '../../api/placement/names.js';
import type { ManifestWork } from '../../api/placement/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { WriteResult } from '../../workflows/placement/contract/activities.js';
import type { ReplicationId } from '../../workflows/placement/contract/observation.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { retryHubWrite } from './retry-write.js';
import { ensureView } from './observe/views.js';

const claimAnnotation = (uid: string): string => `${PLACEMENT_ANNOTATIONS.claimPrefix}${uid}`;

export function maintenanceModeInWork(
  work: ManifestWork,
): { targetID: string; storageProvisioner: string } | undefined {
  const mode = work.spec.workload?.manifests?.find(({ kind }) => kind === 'MaintenanceMode') as
    | { spec?: { targetID?: string; storageProvisioner?: string } }
    | undefined;
  const { targetID, storageProvisioner = '' } = mode?.spec ?? {};
  return targetID === undefined ? undefined : { targetID, storageProvisioner };
}

export async function listMaintenanceWorks(
  hub: PlacementHubClient,
  cluster: string,
): Promise<ManifestWork[]> {
  return (await hub.modeWorks(cluster)).filter((work) => maintenanceModeInWork(work) !== undefined);
}

/** Returns the UIDs of the DRPlacementControls that claim a mode. */
export const maintenanceClaimantsOf = ({ metadata }: ManifestWork): string[] =>
  Object.keys(metadata.annotations ?? {})
    .filter((name) => name.startsWith(PLACEMENT_ANNOTATIONS.claimPrefix))
    .map((name) => name.slice(PLACEMENT_ANNOTATIONS.claimPrefix.length))
    .sort();

/** Returns the target IDs of the modes that the given DRPlacementControl claims. */
export const findClaimedModes = (works: readonly ManifestWork[], uid: string): string[] =>
  works
    .filter(
      (work) => work.metadata.deletionTimestamp === undefined && maintenanceClaimantsOf(work).includes(uid),
    )
    .flatMap((work) => maintenanceModeInWork(work)?.targetID ?? []);

/** Claims a mode, creating its ManifestWork if necessary. */
export async function claimMaintenanceMode(
  hub: PlacementHubClient,
  { cluster, uid, replicationId, storageProvisioner }: { cluster: string; uid: string } & ReplicationId,
): Promise<WriteResult> {
  const name = maintenanceWorkName(replicationId);
  await ensureView(hub, buildMaintenanceView(cluster, replicationId));
  return retryHubWrite(async () => {
    const found = await hub.work(cluster, name);
    if (found === undefined) {
      await hub.kube.create(buildMaintenanceWork({ cluster, uid, replicationId, storageProvisioner }));
      return { kind: 'Written' };
    }
    if (found.metadata.deletionTimestamp !== undefined)
      return { kind: 'Deleting', message: `ManifestWork ${cluster}/${name} is being deleted` };
    // No resourceVersion precondition, because in a disaster all applications claim the same mode at once.
    const { metadata } = await hub.kube.patch<ManifestWork>(
      HUB_OBJECT_KEYS.work(cluster, name),
      {
        metadata: {
          labels: { [RAMEN_LABELS.maintenanceModes]: '' },
          annotations: { [claimAnnotation(uid)]: '' },
        },
      },
      { kind: 'merge' },
    );
    return metadata.deletionTimestamp === undefined ? { kind: 'Written' } : 'again';
  });
}

/**
 * Removes claims from all modes of the given clusters. Removing the last claim deletes the mode. A mode that never had
 * a claim does not belong to Drover and is left alone.
 */
export async function releaseMaintenanceClaims(
  hub: PlacementHubClient,
  { clusters, uids }: { clusters: readonly string[]; uids: readonly string[] },
): Promise<WriteResult> {
  let hasWritten = false;
  for (const cluster of clusters)
    for (const { metadata } of await listMaintenanceWorks(hub, cluster)) {
      const result = await retryHubWrite(async () =>
        releaseClaimsOnWork(hub, { cluster, name: metadata.name, uids }),
      );
      if (result.kind === 'Written') hasWritten = true;
      else if (result.kind !== 'Unchanged') return result;
    }
  return { kind: hasWritten ? 'Written' : 'Unchanged' };
}

async function releaseClaimsOnWork(
  hub: PlacementHubClient,
  { cluster, name, uids }: { cluster: string; name: string; uids: readonly string[] },
): Promise<WriteResult> {
  const found = await hub.work(cluster, name);
  if (found === undefined || found.metadata.deletionTimestamp !== undefined) return { kind: 'Unchanged' };
  const claimants = maintenanceClaimantsOf(found);
  const own = claimants.filter((uid) => uids.includes(uid));
  if (own.length === 0) return { kind: 'Unchanged' };
  const { resourceVersion, uid } = found.metadata;
  if (own.length === claimants.length) {
    // The resourceVersion precondition keeps the mode if a new claim arrives in the meantime.
    await hub.kube.delete(HUB_OBJECT_KEYS.work(cluster, name), {
      ...(resourceVersion !== undefined && { resourceVersion }),
      ...(uid !== undefined && { uid }),
    });
    await hub.kube.delete(
      HUB_OBJECT_KEYS.view(cluster, maintenanceViewName(maintenanceModeInWork(found)?.targetID ?? '')),
    );
  } else {
    const annotations = Object.fromEntries(own.map((each) => [claimAnnotation(each), null]));
    await hub.kube.patch(
      HUB_OBJECT_KEYS.work(cluster, name),
      { metadata: { resourceVersion, annotations } },
      { kind: 'merge' },
    );
  }
  return { kind: 'Written' };
}

/** Builds the view through which a DRCluster observes a MaintenanceMode. */
export const buildMaintenanceView = (cluster: string, replicationId: string): KubeObject => ({
  apiVersion: OCM_APIS.view,
  kind: 'ManagedClusterView',
  metadata: {
    name: maintenanceViewName(replicationId),
    namespace: cluster,
    labels: { [RAMEN_LABELS.maintenanceModes]: '', [RAMEN_LABELS.excludeFromBackup]: 'true' },
  },
  spec: {
    scope: {
      apiGroup: RAMEN_GROUP,
      version: 'v1alpha1',
      kind: 'MaintenanceMode',
      name: replicationId,
      updateIntervalSeconds: 1,
    },
  },
});

const buildMaintenanceWork = ({
  cluster,
  uid,
  replicationId,
  storageProvisioner,
}: { cluster: string; uid: string } & ReplicationId): KubeObject => ({
  apiVersion: OCM_APIS.work,
  kind: 'ManifestWork',
  metadata: {
    name: maintenanceWorkName(replicationId),
    namespace: cluster,
    labels: { [RAMEN_LABELS.maintenanceModes]: '', [RAMEN_LABELS.createdByRamen]: 'true' },
    annotations: { [claimAnnotation(uid)]: '' },
  },
  spec: {
    workload: {
      manifests: [
        {
          apiVersion: RAMEN_API,
          kind: 'MaintenanceMode',
          metadata: { name: replicationId, labels: { [RAMEN_LABELS.createdByRamen]: 'true' } },
          spec: { storageProvisioner, targetID: replicationId, modes: ['Failover'] },
        },
      ],
    },
  },
});
