/** Fencing of a DRCluster, and the DRCluster's own ManifestWork (P14.2). */
import { canonicalJson } from '../../api/core/json.js';
import {
  DR_CLUSTER_WORK_NAME,
  OCM_APIS,
  RAMEN_GROUP,
  RAMEN_LABELS,
  networkFenceName,
  fenceViewName,
  fenceWorkName,
} from '../../api/placement/names.js';
import type { DRCluster, ManifestWork } from '../../api/placement/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { WriteResult } from '../../workflows/placement/contract-activities.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from './hub.js';
import { retryHubWrite } from './retry-write.js';
import { ensureView } from './views.js';

const FENCE_API = 'csiaddons.openshift.io/v1alpha1';
const STORAGE = 'drcluster.ramendr.openshift.io';

/** Builds the NetworkFence spec from a DRCluster, or reports which fields are missing. */
export function buildNetworkFenceSpec(
  { metadata, spec }: DRCluster,
  fenceState: 'Fenced' | 'Unfenced',
): { ok: true; spec: object } | { ok: false; message: string } {
  const annotation = (name: string): string => metadata.annotations?.[`${STORAGE}/${name}`] ?? '';
  const [driver, secret, namespace, clusterID] = [
    'storage-driver',
    'storage-secret-name',
    'storage-secret-namespace',
    'storage-clusterid',
  ].map(annotation) as [string, string, string, string];
  const missing = [
    ...((spec.cidrs ?? []).length === 0 ? ['spec.cidrs'] : []),
    ...(driver === '' ? [`annotation ${STORAGE}/storage-driver`] : []),
    ...(clusterID === '' ? [`annotation ${STORAGE}/storage-clusterid`] : []),
  ];
  if (missing.length > 0)
    return {
      ok: false,
      message: `DRCluster ${metadata.name} cannot be fenced without ${missing.join(', ')}`,
    };
  return {
    ok: true,
    spec: {
      driver,
      fenceState,
      cidrs: spec.cidrs,
      parameters: { clusterID },
      ...(secret !== '' && { secret: { name: secret, namespace } }),
    },
  };
}

/** Returns the desired state in the NetworkFence manifest. */
export const fenceStateInWork = (work: ManifestWork): string =>
  (
    work.spec.workload?.manifests?.find(({ kind }) => kind === 'NetworkFence') as
      | { spec?: { fenceState?: string } }
      | undefined
  )?.spec?.fenceState ?? '';

/** Writes a cluster's NetworkFence to its peer. */
export async function writeNetworkFence(
  hub: PlacementHubClient,
  drCluster: DRCluster,
  { state, peer }: { state: 'Fenced' | 'Unfenced'; peer: string },
): Promise<WriteResult> {
  const cluster = drCluster.metadata.name;
  const fence = buildNetworkFenceSpec(drCluster, state);
  if (!fence.ok) return { kind: 'Rejected', message: fence.message };
  await ensureView(hub, {
    apiVersion: OCM_APIS.view,
    kind: 'ManagedClusterView',
    metadata: {
      name: fenceViewName(cluster),
      namespace: peer,
      labels: { [RAMEN_LABELS.excludeFromBackup]: 'true' },
    },
    spec: {
      scope: {
        apiGroup: 'csiaddons.openshift.io',
        version: 'v1alpha1',
        kind: 'NetworkFence',
        name: networkFenceName(cluster),
        updateIntervalSeconds: 1,
      },
    },
  });
  const manifest = {
    apiVersion: FENCE_API,
    kind: 'NetworkFence',
    metadata: { name: networkFenceName(cluster) },
    spec: fence.spec,
  };
  return putWork(hub, { namespace: peer, name: fenceWorkName(cluster, peer), manifests: [manifest] });
}

/**
 * Creates the DRCluster's ManifestWork if it is missing. It grants the work agent permissions on the resources that
 * Drover sends.
 */
export const writeClusterWork = (hub: PlacementHubClient, cluster: string): Promise<WriteResult> =>
  putWork(hub, {
    namespace: cluster,
    name: DR_CLUSTER_WORK_NAME,
    manifests: [
      agentRole('volrepgroup-edit', RAMEN_GROUP, 'volumereplicationgroups'),
      agentRole('mmode-edit', RAMEN_GROUP, 'maintenancemodes'),
      agentRole('networkfence-edit', 'csiaddons.openshift.io', 'networkfences'),
    ],
    isKept: true,
  });

const agentRole = (name: string, group: string, resource: string): object => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: {
    name: `open-cluster-management:klusterlet-work-sa:agent:${name}`,
    labels: { 'open-cluster-management.io/aggregate-to-work': 'true' },
  },
  rules: [
    {
      apiGroups: [group],
      resources: [resource],
      verbs: ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
    },
  ],
});

function putWork(
  hub: PlacementHubClient,
  options: {
    namespace: string;
    name: string;
    manifests: object[];
    /** Leave an existing ManifestWork unchanged. */ isKept?: boolean;
  },
): Promise<WriteResult> {
  const { namespace, name, manifests, isKept = false } = options;
  return retryHubWrite(async () => {
    const found = await hub.work(namespace, name);
    if (found === undefined) {
      const work: KubeObject = {
        apiVersion: OCM_APIS.work,
        kind: 'ManifestWork',
        metadata: { name, namespace, labels: { [RAMEN_LABELS.createdByRamen]: 'true' } },
        spec: { workload: { manifests } },
      };
      await hub.kube.create(work);
      return { kind: 'Written' };
    }
    if (found.metadata.deletionTimestamp !== undefined)
      return { kind: 'Deleting', message: `ManifestWork ${namespace}/${name} is being deleted` };
    if (isKept || canonicalJson(found.spec.workload?.manifests) === canonicalJson(manifests))
      return { kind: 'Unchanged' };
    await hub.kube.patch(
      HUB_OBJECT_KEYS.work(namespace, name),
      { metadata: { resourceVersion: found.metadata.resourceVersion }, spec: { workload: { manifests } } },
      { kind: 'merge' },
    );
    return { kind: 'Written' };
  });
}
