/** Writes the ManifestWorks for the application's namespace and for the VRG (P3.1, P3.2). */
import { isHeard, isVrg, otherOwnerOf, viewState, vrgInWork } from '../../api/placement/managed-objects.js';
import {
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_LABELS,
} from '../../api/placement/names.js';
import { compareTokens } from '../../api/placement/token.js';
import type { ManifestWork, VolumeReplicationGroup } from '../../api/placement/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { VrgWant, WriteResult } from '../../workflows/placement/contract-activities.js';
import { KEYS, type Hub, type Names } from './hub.js';
import { markOf } from './marks.js';
import { retried } from './retried.js';
import type { Scene } from './scene.js';
import { readSettings } from './settings.js';
import { isSameManifest } from './vrg-current.js';
import { buildVrg } from './vrg-manifest.js';

const workOf = (options: {
  cluster: string;
  name: string;
  names: Names;
  manifests: object[];
  isOrphan?: boolean;
}): KubeObject => ({
  apiVersion: OCM_APIS.work,
  kind: 'ManifestWork',
  metadata: {
    name: options.name,
    namespace: options.cluster,
    annotations: markOf(options.names.drpc),
    labels: { [RAMEN_LABELS.createdByRamen]: 'true', [RAMEN_LABELS.excludeFromBackup]: 'true' },
  },
  spec: {
    workload: { manifests: options.manifests },
    ...(options.isOrphan === true && { deleteOption: { propagationPolicy: 'Orphan' } }),
  },
});

const deleting = (cluster: string, name: string): WriteResult => ({
  kind: 'Deleting',
  message: `ManifestWork ${cluster}/${name} is being deleted`,
});

/** Ensures that the application's namespaces exist on a cluster. They are kept when the ManifestWork is deleted. */
export async function writeNamespace(hub: Hub, scene: Scene, cluster: string): Promise<WriteResult> {
  const { names } = scene;
  const name = names.namespaceWork;
  const wanted = [names.vrgNamespace, ...(await protectedNamespacesOf(hub, scene))];
  return retried(async () => {
    const found = await hub.work(cluster, name);
    if (found?.metadata.deletionTimestamp !== undefined) return deleting(cluster, name);
    // Keep existing Namespace manifests unchanged, because others may have added labels and annotations.
    const kept = (found?.spec.workload?.manifests ?? []).filter(({ kind }) => kind === 'Namespace');
    const missing = wanted
      .filter(
        (each) =>
          !kept.some(({ metadata }) => (metadata as KubeObject['metadata'] | undefined)?.name === each),
      )
      .map((each) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: each } }));
    if (missing.length === 0 && found?.spec.deleteOption?.propagationPolicy === 'Orphan')
      return { kind: 'Unchanged' };
    return put(
      hub,
      workOf({ cluster, name, names, manifests: [...kept, ...missing], isOrphan: true }),
      found,
    );
  });
}

/**
 * Returns the namespaces of a discovered application. Its PVCs are restored before anything else could create the
 * namespaces (P2.7).
 */
async function protectedNamespacesOf(hub: Hub, { drpc }: Scene): Promise<string[]> {
  if (drpc?.spec.protectedNamespaces === undefined) return [];
  const read = await readSettings(hub);
  return read.kind !== 'bad' && read.settings.opsNamespace === drpc.metadata.namespace
    ? drpc.spec.protectedNamespaces
    : [];
}

/** Writes the VRG manifest with the state that a step wants. */
export async function writeVrg(
  hub: Hub,
  scene: Scene,
  options: { cluster: string; want: VrgWant; token: string },
): Promise<WriteResult> {
  const { cluster, want, token } = options;
  const { names, drpc } = scene;
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  const peerName = scene.clusters.find((each) => each !== cluster);
  return retried(async () => {
    const [view, found, peerWork] = await Promise.all([
      hub.view(cluster, names.view),
      hub.work(cluster, names.work),
      peerName === undefined ? undefined : hub.work(peerName, names.work),
    ]);
    const before = vrgInWork(found);
    const refused = refuseWrite(found, { cluster, names, uid: drpc.metadata.uid ?? '', token });
    if (refused !== undefined) return refused;
    const peer = vrgInWork(peerWork);
    const shown = isVrg(view?.status?.result) ? view.status.result : undefined;
    const usedClasses =
      shown?.status?.protectedPVCs?.flatMap(({ storageClassName }) => storageClassName ?? []) ?? [];
    const built = buildVrg(
      {
        drpc,
        policy: scene.policy,
        drClusters: scene.drClusters,
        cluster,
        usedClasses,
        vrgNamespace: names.vrgNamespace,
        ...(before !== undefined && { before }),
        ...(peer !== undefined && { peer }),
      },
      want,
      token,
    );
    if (built.kind === 'invalid') return { kind: 'Invalid', message: built.message };
    if (before !== undefined && isSameManifest(built.vrg, before)) return { kind: 'Unchanged' };
    return put(hub, workOf({ cluster, name: names.work, names, manifests: [built.vrg] }), found);
  });
}

/**
 * Creates a manifest from the VRG that exists on a cluster, with its spec unchanged. Agents delete a VRG that has no
 * manifest (P13.3).
 */
export async function adoptVrg(
  hub: Hub,
  scene: Scene,
  { cluster, token }: { cluster: string; token: string },
): Promise<WriteResult> {
  const { names, drpc } = scene;
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  const view = await hub.view(cluster, names.view);
  const vrg = view?.status?.result;
  if (
    view === undefined ||
    viewState(view) !== 'found' ||
    !isVrg(vrg) ||
    vrg.metadata.name !== drpc.metadata.name ||
    !isHeard(await hub.managedCluster(cluster))
  )
    return { kind: 'Missing', message: `${cluster} reports no VolumeReplicationGroup to adopt` };
  const late = refuseOlder(vrg, token);
  if (late !== undefined) return late;
  const { name, namespace, labels, annotations } = vrg.metadata;
  const adopted: VolumeReplicationGroup = {
    apiVersion: vrg.apiVersion ?? '',
    kind: 'VolumeReplicationGroup',
    metadata: {
      name,
      namespace: namespace ?? names.vrgNamespace,
      ...(labels && { labels }),
      annotations: {
        ...annotations,
        [RAMEN_ANNOTATIONS.drpcUid]: drpc.metadata.uid ?? '',
        [PLACEMENT_ANNOTATIONS.token]: token,
      },
    },
    spec: vrg.spec,
  };
  return retried(async () => {
    const found = await hub.work(cluster, names.work);
    if (found?.metadata.deletionTimestamp !== undefined) return deleting(cluster, names.work);
    const other = otherOwnerOf(found, names.drpc);
    if (other !== undefined)
      return { kind: 'Invalid', message: `ManifestWork ${cluster}/${names.work} belongs to ${other}` };
    const before = vrgInWork(found);
    const refused = refuseOlder(before, token);
    if (refused !== undefined) return refused;
    if (before !== undefined && isSameManifest(adopted, before)) return { kind: 'Unchanged' };
    return put(hub, workOf({ cluster, name: names.work, names, manifests: [adopted] }), found);
  });
}

function refuseWrite(
  found: ManifestWork | undefined,
  { cluster, names, uid, token }: { cluster: string; names: Names; uid: string; token: string },
): WriteResult | undefined {
  if (found === undefined) return undefined;
  if (found.metadata.deletionTimestamp !== undefined) return deleting(cluster, names.work);
  const vrg = vrgInWork(found);
  const owner = vrg?.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid];
  if (owner !== undefined && owner !== uid) return { kind: 'OtherOwner', uid: owner };
  return refuseOlder(vrg, token);
}

/** Fencing: a manifest with a higher token is never overwritten (P3.2). */
function refuseOlder(vrg: VolumeReplicationGroup | undefined, token: string): WriteResult | undefined {
  const there = vrg?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
  if (there !== undefined && compareTokens(there, token) > 0) return { kind: 'Superseded', token: there };
  return undefined;
}

/** Creates the ManifestWork, or replaces its content on condition of the resourceVersion that was read. */
async function put(hub: Hub, work: KubeObject, found: ManifestWork | undefined): Promise<WriteResult> {
  const { namespace = '', name, annotations, labels } = work.metadata;
  if (found === undefined) {
    await hub.kube.create(work);
    return { kind: 'Written' };
  }
  await hub.kube.patch(
    KEYS.work(namespace, name),
    {
      metadata: { resourceVersion: found.metadata.resourceVersion, annotations, labels },
      // A merge patch replaces lists as a whole, so removed manifests do not linger.
      spec: work['spec'],
    },
    { kind: 'merge' },
  );
  return { kind: 'Written' };
}
