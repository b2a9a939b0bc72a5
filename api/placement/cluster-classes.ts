/**
 * Reads the storage classes of a managed cluster from its views (P22.1). The cluster writes those results, so they may
 * have any shape. Pure.
 */
import { isObject } from '../core/json.js';
import { objectsInList, viewState } from './managed-objects.js';
import { RAMEN_GROUP } from './names.js';
import type { ManagedCluster, ManagedClusterView, RamenCondition } from './types.js';

export const CLUSTER_CONFIG_WORK_NAME = 'drcconfig-mw';
export const clusterConfigViewName = (cluster: string): string => `${cluster}-drcconfig-mcv`;
export const classViewName = (name: string, type: ClassType): string => `${name}-${type}-mcv`;
/** Whether a view reads a DRClusterConfig or a class. */
export const isClassViewName = (name: string): boolean =>
  /-(?:drcconfig|sc|vsc|vgsc|vrc|vgrc|nfc)-mcv$/.test(name);

const REPLICATION = { apiGroup: 'replication.storage.openshift.io', version: 'v1alpha1' };

/** The kinds of classes by the suffix of their views, each with the status field that lists their names. */
export const CLASS_TYPES = {
  sc: { list: 'storageClasses', kind: 'StorageClass', apiGroup: 'storage.k8s.io', version: 'v1' },
  vsc: {
    list: 'volumeSnapshotClasses',
    kind: 'VolumeSnapshotClass',
    apiGroup: 'snapshot.storage.k8s.io',
    version: 'v1',
  },
  vgsc: {
    list: 'volumeGroupSnapshotClasses',
    kind: 'VolumeGroupSnapshotClass',
    apiGroup: 'groupsnapshot.storage.k8s.io',
    version: 'v1',
  },
  vrc: { list: 'volumeReplicationClasses', kind: 'VolumeReplicationClass', ...REPLICATION },
  vgrc: { list: 'volumeGroupReplicationClasses', kind: 'VolumeGroupReplicationClass', ...REPLICATION },
  nfc: {
    list: 'networkFenceClasses',
    kind: 'NetworkFenceClass',
    apiGroup: 'csiaddons.openshift.io',
    version: 'v1alpha1',
  },
} as const;
export type ClassType = keyof typeof CLASS_TYPES;
export const ALL_CLASS_TYPES = Object.keys(CLASS_TYPES) as ClassType[];

/** Each class costs a view, so a cluster cannot make the hub create any number of them. */
const MAX_CLASSES = 500;
const MAX_QUOTED_LENGTH = 300;

/** What pairing and fencing need of a class of any kind. */
export interface StorageClassFacts {
  name: string;
  /** The provisioner or driver. */
  provisioner: string;
  /** Ramen's labels, without their prefix. */
  labels: Partial<
    Record<'storageid' | 'replicationid' | 'groupreplicationid' | 'offloaded' | 'global', string>
  >;
  /** Of a replication class. */
  interval?: string;
  /** Of a NetworkFenceClass: the storage IDs in its annotation. */
  fences?: string[];
}

/** What a cluster's DRClusterConfig reports. */
export type ClusterConfigAnswer =
  | { kind: 'Found'; names: Record<ClassType, string[]>; cidrs: string[] }
  /** `NoAnswer`: the view has no result. `NoCrd`: the cluster does not serve the kind. `NotReady`: anything else. */
  | { kind: 'NoAnswer' | 'NoCrd' | 'NotReady'; message: string };

export type ClassesAnswer<Type extends ClassType> =
  | { kind: 'Found'; classes: Record<Type, StorageClassFacts[]> }
  | { kind: 'NoAnswer'; message: string };

/** Returns the claim `id.k8s.io` of a ManagedCluster. */
export function clusterIdOf(cluster: ManagedCluster | undefined): string | undefined {
  const { clusterClaims } = (cluster?.status ?? {}) as { clusterClaims?: { name: string; value?: string }[] };
  return objectsInList(clusterClaims).find(({ name }) => name === 'id.k8s.io')?.value || undefined;
}

export const describeMissingClusterId = (cluster: string): string =>
  `ManagedCluster ${cluster} has no claim id.k8s.io, so its storage classes cannot be discovered; create ClusterClaim id.k8s.io on ${cluster}`;

export function readClusterConfig(
  cluster: string,
  view: ManagedClusterView | undefined,
): ClusterConfigAnswer {
  const config = `DRClusterConfig ${cluster}`;
  const state = view === undefined ? 'processing' : viewState(view);
  if (view?.status?.conditions?.[0]?.reason === 'ResourceGVKInvalid')
    return {
      kind: 'NoCrd',
      message: `${cluster} has no CRD for DRClusterConfig; install or upgrade Ramen's operator there`,
    };
  if (state === 'absent')
    return {
      kind: 'NotReady',
      message: `${config} does not exist on the cluster; check ManifestWork ${cluster}/${CLUSTER_CONFIG_WORK_NAME}`,
    };
  const result = resultOf(view, 'DRClusterConfig');
  if (result === undefined)
    return { kind: 'NoAnswer', message: describeSilence(cluster, clusterConfigViewName(cluster), view) };
  const status = fieldsOf(result['status']);
  const lists = ALL_CLASS_TYPES.map((type) => [type, stringsIn(status[CLASS_TYPES[type].list])] as const);
  const count = lists.flatMap(([, names]) => names).length;
  const processed = objectsInList(status['conditions'] as RamenCondition[]).find(
    ({ type }) => type === 'Processed',
  );
  // Until the operator has processed the object, empty lists do not mean that the cluster has no classes.
  if (processed === undefined ? count === 0 : processed.status !== 'True')
    return {
      kind: 'NotReady',
      message: `Ramen's operator has not processed ${config}${quote(processed?.message)}; check that operator on ${cluster}`,
    };
  if (count > MAX_CLASSES)
    return {
      kind: 'NotReady',
      message: `${config} lists ${count} classes, and the limit is ${MAX_CLASSES}; remove Ramen's labels from unused ones`,
    };
  const details = objectsInList(status['storageAccessDetails'] as { cidrs?: unknown }[]);
  return {
    kind: 'Found',
    names: Object.fromEntries(lists) as Record<ClassType, string[]>,
    cidrs: stringsIn(details.flatMap(({ cidrs }) => cidrs)),
  };
}

/** Reads the listed classes of the given types. One view without a result makes the whole answer unknown (P22.4). */
export function readClasses<Type extends ClassType>(
  { cluster, names }: { cluster: string; names: Record<ClassType, string[]> },
  types: readonly Type[],
  viewOf: (name: string) => ManagedClusterView | undefined,
): ClassesAnswer<Type> {
  const classes = {} as Record<Type, StorageClassFacts[]>;
  for (const type of types) {
    classes[type] = [];
    for (const name of names[type]) {
      const view = viewOf(classViewName(name, type));
      const result = resultOf(view, CLASS_TYPES[type].kind);
      if (result === undefined)
        return { kind: 'NoAnswer', message: describeSilence(cluster, classViewName(name, type), view) };
      classes[type].push(toClassFacts(name, result));
    }
  }
  return { kind: 'Found', classes };
}

function toClassFacts(name: string, object: Record<string, unknown>): StorageClassFacts {
  const [metadata, spec] = [fieldsOf(object['metadata']), fieldsOf(object['spec'])];
  const [provisioner = ''] = stringsIn([object['provisioner'], object['driver'], spec['provisioner']]);
  const interval = fieldsOf(spec['parameters'])['schedulingInterval'];
  const prefix = `${RAMEN_GROUP}/`;
  const fences = fieldsOf(metadata['annotations'])[`${prefix}storageid`];
  const labels = Object.entries(fieldsOf(metadata['labels'])).flatMap(([key, value]) =>
    key.startsWith(prefix) && typeof value === 'string' ? [[key.slice(prefix.length), value] as const] : [],
  );
  return {
    name,
    provisioner,
    labels: Object.fromEntries(labels),
    ...(typeof interval === 'string' && { interval }),
    ...(typeof fences === 'string' && { fences: fences.split(',').map((id) => id.trim()) }),
  };
}

function resultOf(view: ManagedClusterView | undefined, kind: string): Record<string, unknown> | undefined {
  const result = view !== undefined && viewState(view) === 'found' ? view.status?.result : undefined;
  return isObject(result) && result['kind'] === kind ? result : undefined;
}

function describeSilence(cluster: string, name: string, view: ManagedClusterView | undefined): string {
  const where = `ManagedClusterView ${cluster}/${name}`;
  if (view === undefined)
    return `${where} does not exist yet; see condition Configured of DRCluster ${cluster}`;
  const cause = viewState(view) === 'found' ? undefined : view.status?.conditions?.[0]?.message;
  return `${where} has no result${quote(cause)}; check the view agent of ${cluster}`;
}

const quote = (text: unknown): string =>
  typeof text === 'string' && text !== '' ? ` (${text.slice(0, MAX_QUOTED_LENGTH)})` : '';

const fieldsOf = (value: unknown): Record<string, unknown> => (isObject(value) ? value : {});

const stringsIn = (value: unknown): string[] =>
  Array.isArray(value) ? [...new Set(value.filter((item): item is string => typeof item === 'string'))] : [];
