/** Keeps one view of a cluster's DRClusterConfig and one of each class that it lists (P22.1). */
import { GROUP } from '../../../api/core/group.js';
import {
  ALL_CLASS_TYPES,
  CLASS_TYPES,
  classViewName,
  clusterConfigViewName,
  readClusterConfig,
  type ClassType,
} from '../../../api/placement/cluster-classes.js';
import { viewState } from '../../../api/placement/managed-objects.js';
import { OCM_APIS, RAMEN_GROUP, RAMEN_LABELS } from '../../../api/placement/names.js';
import type { ManagedClusterView } from '../../../api/placement/types.js';
import type { TypedObject } from '../../../kube/object.js';
import { CREATED_BY_RAMEN } from './work.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { ensureHubObject, hasAllFields } from '../hub-objects.js';

const VIEW_TYPE = { apiVersion: OCM_APIS.view, kind: 'ManagedClusterView' };
/** Ramen labels each type differently. This label lets one request list them all. */
const CLASS_VIEW_LABEL = `${GROUP}/class-view`;
/** The first answer comes fast, because first deploys wait for it. */
const UPDATE_SECONDS = { awaited: 1, answered: 30 };
/** A cluster that lacks this CRD serves group snapshots in OpenShift's API group. */
const GROUP_SNAPSHOT_CRD = `volumegroupsnapshots.${CLASS_TYPES.vgsc.apiGroup}`;
const OPENSHIFT_GROUP_SNAPSHOTS = { apiGroup: 'groupsnapshot.storage.openshift.io', version: 'v1beta1' };

type Scope = ManagedClusterView['spec']['scope'];

/** Returns the views that this file manages in a cluster's namespace, by name. */
export async function listClassViews(
  hub: PlacementHubClient,
  cluster: string,
): Promise<Map<string, ManagedClusterView>> {
  const views = await hub.list<ManagedClusterView>(VIEW_TYPE, {
    namespace: cluster,
    labelSelector: CLASS_VIEW_LABEL,
  });
  return new Map(views.map((view) => [view.metadata.name, view]));
}

/** Creates missing views. Views of unlisted classes are deleted only if the DRClusterConfig has answered. */
export async function reconcileClassViews(hub: PlacementHubClient, cluster: string): Promise<void> {
  const existing = await listClassViews(hub, cluster);
  const name = clusterConfigViewName(cluster);
  const config = readClusterConfig(cluster, existing.get(name) ?? (await hub.view(cluster, name)));
  const isAwaited = config.kind === 'NoAnswer' || config.kind === 'NotReady';
  const wanted = [
    buildView(cluster, name, {
      apiGroup: RAMEN_GROUP,
      version: 'v1alpha1',
      kind: 'DRClusterConfig',
      name: cluster,
      updateIntervalSeconds: UPDATE_SECONDS[isAwaited ? 'awaited' : 'answered'],
    }),
    ...(config.kind === 'Found' ? buildClassViews(cluster, config.names, existing) : []),
  ];
  for (const view of wanted)
    if (!hasAllFields(existing.get(view.metadata.name)?.spec, view['spec'])) await ensureHubObject(hub, view);
  if (config.kind !== 'Found') return;
  const needed = new Set([
    ...wanted.map(({ metadata }) => metadata.name),
    ...config.names.vgsc.map((each) => classViewName(each, 'vgsc')),
  ]);
  for (const each of existing.keys())
    if (!needed.has(each)) await hub.kube.delete(HUB_OBJECT_KEYS.view(cluster, each));
}

export async function removeClassViews(hub: PlacementHubClient, cluster: string): Promise<void> {
  for (const name of (await listClassViews(hub, cluster)).keys())
    await hub.kube.delete(HUB_OBJECT_KEYS.view(cluster, name));
}

function buildClassViews(
  cluster: string,
  names: Record<ClassType, string[]>,
  existing: ReadonlyMap<string, ManagedClusterView>,
): TypedObject[] {
  const viewsOf = (type: ClassType, api: Scope = {}): TypedObject[] => {
    const { apiGroup, version, kind } = CLASS_TYPES[type];
    const labels = { [`${RAMEN_GROUP}/${kind.toLowerCase()}`]: '' };
    return names[type].map((name) =>
      buildView(cluster, classViewName(name, type), { apiGroup, version, kind, name, ...api }, labels),
    );
  };
  const views = ALL_CLASS_TYPES.filter((type) => type !== 'vgsc').flatMap((type) => viewsOf(type));
  if (names.vgsc.length === 0) return views;
  const crdView = buildView(cluster, `${GROUP_SNAPSHOT_CRD}-crd-mcv`, {
    apiGroup: 'apiextensions.k8s.io',
    version: 'v1',
    kind: 'CustomResourceDefinition',
    name: GROUP_SNAPSHOT_CRD,
  });
  const crd = existing.get(crdView.metadata.name);
  const state = crd && viewState(crd);
  if (state !== 'found' && state !== 'absent') return [...views, crdView];
  return [...views, crdView, ...viewsOf('vgsc', state === 'found' ? {} : OPENSHIFT_GROUP_SNAPSHOTS)];
}

const buildView = (cluster: string, name: string, scope: Scope, labels = {}): TypedObject => ({
  ...VIEW_TYPE,
  metadata: {
    name,
    namespace: cluster,
    labels: {
      ...labels,
      ...CREATED_BY_RAMEN,
      [CLASS_VIEW_LABEL]: '',
      [RAMEN_LABELS.excludeFromBackup]: 'true',
    },
    // Ramen's hub operator watches views with this annotation, should it take over again.
    annotations: { [`drpolicy.${RAMEN_GROUP}`]: cluster },
  },
  spec: { scope },
});
