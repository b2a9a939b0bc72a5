/** Finds, writes and removes the NetworkFences of a DRCluster, which are on its peer (P14.2, P23). */
import { fenceWorkName, OCM_APIS, RAMEN_LABELS } from '../../../api/placement/names.js';
import type { DRCluster, ManifestWork } from '../../../api/placement/types.js';
import type { KubeObject } from '../../../kube/object.js';
import type { RemoveResult, WriteResult } from '../../../workflows/placement/contract/activities.js';
import {
  CREATED_BY_RAMEN,
  DR_CLUSTER_ANNOTATION,
  manifestsOf,
  updateClusterWork,
  type Manifest,
} from './work.js';
import { planFences } from './fence-plan.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { removeHubObject } from '../remove-object.js';
import { ensureView } from '../observe/views.js';

const FENCE_API = { apiGroup: 'csiaddons.openshift.io', version: 'v1alpha1' };
/** Ramen's label on the ManifestWorks of fences. */
const FENCE_LABELS = { app: 'NF' };

export interface FenceSpec {
  fenceState?: string;
  cidrs?: string[];
}

/** A NetworkFence manifest. */
export interface FenceWork {
  work: ManifestWork;
  peer: string;
  name: string;
  spec: FenceSpec;
}

/** Finds a cluster's fences by their manifests, because classes and policies may have changed since (P23.3). */
export async function listFences(
  hub: PlacementHubClient,
  cluster: string,
  peers: readonly string[],
): Promise<FenceWork[]> {
  const [labelled, named] = await Promise.all([
    hub.list<ManifestWork>(
      { apiVersion: OCM_APIS.work, kind: 'ManifestWork' },
      { labelSelector: `app=${FENCE_LABELS.app}` },
    ),
    // Earlier releases wrote this one without the label.
    Promise.all(peers.map((peer) => hub.work(peer, fenceWorkName(cluster, peer)))),
  ]);
  const own = [
    ...labelled.filter((work) => ownerOf(work) === cluster),
    ...named.filter((work) => work !== undefined).filter((work) => (ownerOf(work) ?? cluster) === cluster),
  ];
  return [...new Map(own.map((work) => [work.metadata.uid, work])).values()].flatMap((work) => {
    const fence = manifestsOf(work).find(({ kind }) => kind === 'NetworkFence') as KubeObject | undefined;
    if (fence === undefined) return [];
    return [
      { work, peer: work.metadata.namespace ?? '', name: fence.metadata.name, spec: fence['spec'] ?? {} },
    ];
  });
}

const ownerOf = ({ metadata }: ManifestWork): string | undefined =>
  metadata.annotations?.[DR_CLUSTER_ANNOTATION];

const viewNameOf = (fence: string): string => `${fence}-nf-mcv`;

export const buildFenceView = ({ peer, name }: { peer: string; name: string }): KubeObject => ({
  apiVersion: OCM_APIS.view,
  kind: 'ManagedClusterView',
  metadata: { name: viewNameOf(name), namespace: peer, labels: { [RAMEN_LABELS.excludeFromBackup]: 'true' } },
  spec: { scope: { ...FENCE_API, kind: 'NetworkFence', name, updateIntervalSeconds: 1 } },
});

/** Writes every fence that the cluster needs on the peer. */
export async function fenceCluster(
  hub: PlacementHubClient,
  drCluster: DRCluster,
  peer: string,
): Promise<WriteResult> {
  const plan = await planFences(hub, drCluster, peer);
  if (!plan.ok) return { kind: 'Rejected', message: plan.message };
  const writes = plan.fences.map(async ({ name, work, storage }) => {
    await ensureView(hub, buildFenceView({ peer, name }));
    const place = { drCluster: drCluster.metadata.name, namespace: peer, name: work, labels: FENCE_LABELS };
    return updateClusterWork(hub, place, ([current]) => {
      // A CIDR that was blocked stays listed, or unfencing would leave it blocked.
      const cidrs = [...new Set([...(specOf(current).cidrs ?? []), ...(drCluster.spec.cidrs ?? [])])];
      return [
        {
          apiVersion: `${FENCE_API.apiGroup}/${FENCE_API.version}`,
          kind: 'NetworkFence',
          metadata: { name, labels: CREATED_BY_RAMEN },
          spec: { ...storage, fenceState: 'Fenced', cidrs },
        },
      ];
    });
  });
  return combine(await Promise.all(writes));
}

/** Sets every fence of the cluster on the peer to Unfenced, and changes nothing else. */
export async function unfenceCluster(
  hub: PlacementHubClient,
  cluster: string,
  peer: string,
): Promise<WriteResult> {
  const unfence = (manifest: Manifest): Manifest =>
    manifest['kind'] === 'NetworkFence'
      ? { ...manifest, spec: { ...specOf(manifest), fenceState: 'Unfenced' } }
      : manifest;
  const writes = (await listFences(hub, cluster, [peer]))
    .filter((fence) => fence.peer === peer)
    .map(({ work }) =>
      updateClusterWork(
        hub,
        { drCluster: cluster, namespace: peer, name: work.metadata.name, labels: FENCE_LABELS },
        (current) => (current.length > 0 ? current.map(unfence) : manifestsOf(work).map(unfence)),
      ),
    );
  return combine(await Promise.all(writes));
}

/** Requests the deletion of the fences whose ManifestWorks have these UIDs, and deletes their views. */
export async function removeFences(
  hub: PlacementHubClient,
  cluster: string,
  { peer, uids }: { peer: string; uids: readonly string[] },
): Promise<RemoveResult> {
  const fences = (await listFences(hub, cluster, [peer])).filter(({ work }) =>
    uids.includes(work.metadata.uid ?? ''),
  );
  for (const { name, work } of fences) {
    await hub.kube.delete(HUB_OBJECT_KEYS.view(peer, viewNameOf(name)));
    await removeHubObject(hub, HUB_OBJECT_KEYS.work(peer, work.metadata.name), work.metadata.uid ?? '');
  }
  return { kind: fences.length > 0 ? 'Requested' : 'Gone' };
}

const specOf = (manifest: Manifest | undefined): FenceSpec => manifest?.['spec'] ?? {};

const combine = (results: readonly WriteResult[]): WriteResult =>
  results.find((result) => 'message' in result) ??
  results.find(({ kind }) => kind === 'Written') ?? { kind: 'Unchanged' };
