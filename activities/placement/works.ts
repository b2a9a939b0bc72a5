/** Writes the ManifestWorks for the application's namespace and for the VRG (P3.1, P3.2). */
import {
  isManagedClusterAvailable,
  isVrg,
  findOtherWorkOwner,
  viewState,
  vrgInView,
  vrgInWork,
} from '../../api/placement/managed-objects.js';
import {
  OCM_APIS,
  PLACEMENT_ANNOTATIONS,
  RAMEN_ANNOTATIONS,
  RAMEN_LABELS,
} from '../../api/placement/names.js';
import { compareFencingTokens } from '../../api/placement/token.js';
import type { ManifestWork, VolumeReplicationGroup } from '../../api/placement/types.js';
import type { KubeObject, TypedObject } from '../../kube/object.js';
import type { WriteResult } from '../../workflows/placement/contract/activities.js';
import type { VrgWant } from '../../workflows/placement/contract/observation.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient, type DrpcObjectNames } from './hub.js';
import { drpcOwnerAnnotations } from './owner-annotations.js';
import { retryHubWrite } from './retry-write.js';
import type { DrpcContext } from './drpc-context.js';
import { readRamenSettings } from './settings.js';
import { isSameVrgManifest } from './vrg/current.js';
import { buildVrg } from './vrg/manifest.js';
import { addVolSyncEntries, removeVolSyncDestinations } from './vrg/volsync-spec.js';
import { canonicalJson, isObject } from '../../api/core/json.js';

const buildWork = (options: {
  cluster: string;
  name: string;
  names: DrpcObjectNames;
  manifests: object[];
  isOrphan?: boolean;
}): KubeObject => ({
  apiVersion: OCM_APIS.work,
  kind: 'ManifestWork',
  metadata: {
    name: options.name,
    namespace: options.cluster,
    annotations: drpcOwnerAnnotations(options.names.drpc),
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
export async function writeNamespaceWork(
  hub: PlacementHubClient,
  scene: DrpcContext,
  cluster: string,
): Promise<WriteResult> {
  const { names } = scene;
  const wanted = [names.vrgNamespace, ...(await protectedNamespacesOf(hub, scene))];
  return writeOrphaningWork(hub, { cluster, name: names.namespaceWork, names }, (existing) => {
    // Keep existing Namespace manifests unchanged, because they may have labels and annotations.
    const kept = existing.filter(({ kind }) => kind === 'Namespace');
    const missing = wanted.filter((name) => !kept.some(({ metadata }) => metadata.name === name));
    return [...kept, ...missing.map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }))];
  });
}

/** Writes a ManifestWork whose objects outlive it. `edit` turns its current manifests into the wanted ones. */
export function writeOrphaningWork(
  hub: PlacementHubClient,
  { cluster, name, names }: { cluster: string; name: string; names: DrpcObjectNames },
  edit: (existing: TypedObject[]) => TypedObject[],
): Promise<WriteResult> {
  return retryHubWrite(async () => {
    const found = await hub.work(cluster, name);
    if (found?.metadata.deletionTimestamp !== undefined) return deleting(cluster, name);
    const existing = (found?.spec.workload?.manifests ?? []).filter(({ metadata }) =>
      isObject(metadata),
    ) as TypedObject[];
    const manifests = edit(existing);
    if (
      found?.spec.deleteOption?.propagationPolicy === 'Orphan' &&
      canonicalJson(manifests) === canonicalJson(existing)
    )
      return { kind: 'Unchanged' };
    return putWork(hub, buildWork({ cluster, name, names, manifests, isOrphan: true }), found);
  });
}

/**
 * Returns the namespaces of a discovered application. Its PVCs are restored before anything else could create the
 * namespaces (P2.7).
 */
async function protectedNamespacesOf(hub: PlacementHubClient, { drpc }: DrpcContext): Promise<string[]> {
  if (drpc?.spec.protectedNamespaces === undefined) return [];
  const read = await readRamenSettings(hub);
  return read.kind !== 'bad' && read.settings.opsNamespace === drpc.metadata.namespace
    ? drpc.spec.protectedNamespaces
    : [];
}

/** Writes the VRG manifest with the state that a step wants. */
export async function writeVrgWork(
  hub: PlacementHubClient,
  scene: DrpcContext,
  options: { cluster: string; want: VrgWant; token: string },
): Promise<WriteResult> {
  const { cluster, want, token } = options;
  const { names, drpc } = scene;
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  const peerName = scene.clusters.find((each) => each !== cluster);
  return retryHubWrite(async () => {
    const [read, view, found, peerWork] = await Promise.all([
      readRamenSettings(hub),
      hub.view(cluster, names.view),
      hub.work(cluster, names.work),
      peerName === undefined ? undefined : hub.work(peerName, names.work),
    ]);
    const before = vrgInWork(found);
    const refused = checkWritable(found, { cluster, names, uid: drpc.metadata.uid ?? '', token });
    if (refused !== undefined) return refused;
    const built = buildVrg(
      {
        drpc,
        policy: scene.policy,
        drClusters: scene.drClusters,
        cluster,
        vrgNamespace: names.vrgNamespace,
        before,
        peer: vrgInWork(peerWork),
        live: vrgInView(view),
        ...(read.kind === 'read' && { settings: read.settings }),
      },
      want,
      token,
    );
    if (built.kind === 'invalid') return { kind: 'Rejected', message: built.message };
    if (before !== undefined && isSameVrgManifest(built.vrg, before)) return { kind: 'Unchanged' };
    return putWork(hub, buildWork({ cluster, name: names.work, names, manifests: [built.vrg] }), found);
  });
}

export async function writeVolSyncEntries(
  hub: PlacementHubClient,
  scene: DrpcContext,
  { cluster, remove, token }: { cluster: string; remove?: readonly string[]; token: string },
): Promise<WriteResult> {
  const peer = scene.clusters.find((each) => each !== cluster);
  const peerView =
    peer === undefined || remove !== undefined ? undefined : await hub.view(peer, scene.names.view);
  return editVrgWork(hub, scene, { cluster, token }, (vrg) =>
    remove === undefined
      ? addVolSyncEntries(vrg, vrgInView(peerView))
      : removeVolSyncDestinations(vrg, remove),
  );
}

export const writeVrgSettings = (
  hub: PlacementHubClient,
  scene: DrpcContext,
  {
    lostStores,
    keepsClaims,
    ...target
  }: { cluster: string; token: string; lostStores: string[]; keepsClaims: boolean },
): Promise<WriteResult> =>
  editVrgWork(hub, scene, target, ({ metadata, spec, ...type }) => ({
    ...type,
    metadata: {
      ...metadata,
      annotations: {
        ...metadata.annotations,
        ...(keepsClaims && { [RAMEN_ANNOTATIONS.keepsClaims]: 'true' }),
      },
    },
    spec: { ...spec, s3Profiles: spec.s3Profiles.filter((name) => !lostStores.includes(name)) },
  }));

/** Changes a manifest without building it again, so that a spec that was not accepted cannot reach the cluster. */
async function editVrgWork(
  hub: PlacementHubClient,
  { names, drpc }: DrpcContext,
  { cluster, token }: { cluster: string; token: string },
  edit: (vrg: VolumeReplicationGroup) => VolumeReplicationGroup,
): Promise<WriteResult> {
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  return retryHubWrite(async () => {
    const found = await hub.work(cluster, names.work);
    const refused = checkWritable(found, { cluster, names, uid: drpc.metadata.uid ?? '', token });
    if (refused !== undefined) return refused;
    const before = vrgInWork(found);
    if (before === undefined)
      return {
        kind: 'Missing',
        message: `ManifestWork ${cluster}/${names.work} has no VolumeReplicationGroup`,
      };
    const { metadata, spec } = edit(before);
    const annotations = { ...metadata.annotations, [PLACEMENT_ANNOTATIONS.token]: token };
    const vrg = { ...before, metadata: { ...before.metadata, annotations }, spec };
    if (isSameVrgManifest(vrg, before)) return { kind: 'Unchanged' };
    return putWork(hub, buildWork({ cluster, name: names.work, names, manifests: [vrg] }), found);
  });
}

/**
 * Creates a manifest from the VRG that exists on a cluster, with its spec unchanged. Agents delete a VRG that has no
 * manifest (P13.3).
 */
export async function adoptVrg(
  hub: PlacementHubClient,
  scene: DrpcContext,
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
    !isManagedClusterAvailable(await hub.managedCluster(cluster))
  )
    return { kind: 'Missing', message: `${cluster} reports no VolumeReplicationGroup to adopt` };
  const superseded = checkFencingToken(vrg, token);
  if (superseded !== undefined) return superseded;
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
  return retryHubWrite(async () => {
    const found = await hub.work(cluster, names.work);
    if (found?.metadata.deletionTimestamp !== undefined) return deleting(cluster, names.work);
    const other = findOtherWorkOwner(found, names.drpc);
    if (other !== undefined)
      return { kind: 'Rejected', message: `ManifestWork ${cluster}/${names.work} belongs to ${other}` };
    const before = vrgInWork(found);
    const refused = checkFencingToken(before, token);
    if (refused !== undefined) return refused;
    if (before !== undefined && isSameVrgManifest(adopted, before)) return { kind: 'Unchanged' };
    return putWork(hub, buildWork({ cluster, name: names.work, names, manifests: [adopted] }), found);
  });
}

function checkWritable(
  found: ManifestWork | undefined,
  { cluster, names, uid, token }: { cluster: string; names: DrpcObjectNames; uid: string; token: string },
): WriteResult | undefined {
  if (found === undefined) return undefined;
  if (found.metadata.deletionTimestamp !== undefined) return deleting(cluster, names.work);
  const vrg = vrgInWork(found);
  const owner = vrg?.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid];
  if (owner !== undefined && owner !== uid) return { kind: 'OtherOwner', uid: owner };
  return checkFencingToken(vrg, token);
}

/** Fencing: a manifest with a higher token is never overwritten (P3.2). */
function checkFencingToken(vrg: VolumeReplicationGroup | undefined, token: string): WriteResult | undefined {
  const existingToken = vrg?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token];
  if (existingToken !== undefined && compareFencingTokens(existingToken, token) > 0)
    return { kind: 'Superseded', token: existingToken };
  return undefined;
}

/** Creates the ManifestWork, or replaces its content on condition of the resourceVersion that was read. */
async function putWork(
  hub: PlacementHubClient,
  work: KubeObject,
  found: ManifestWork | undefined,
): Promise<WriteResult> {
  const { namespace = '', name, annotations, labels } = work.metadata;
  if (found === undefined) {
    await hub.kube.create(work);
    return { kind: 'Written' };
  }
  await hub.kube.patch(
    HUB_OBJECT_KEYS.work(namespace, name),
    {
      metadata: { resourceVersion: found.metadata.resourceVersion, annotations, labels },
      // A merge patch replaces lists as a whole, so removed manifests do not linger.
      spec: work['spec'],
    },
    { kind: 'merge' },
  );
  return { kind: 'Written' };
}
