import type { TypedObject } from '../../kube/object.js';
import type { LabelSelector } from '../label-selector.js';

/** The resources that the simulator watches, by plural name. */
export const clusternetResources = {
  subscriptions: { group: 'apps.clusternet.io/v1alpha1', kind: 'Subscription', namespaced: true },
  localizations: { group: 'apps.clusternet.io/v1alpha1', kind: 'Localization', namespaced: true },
  globalizations: { group: 'apps.clusternet.io/v1alpha1', kind: 'Globalization', namespaced: false },
  helmcharts: { group: 'apps.clusternet.io/v1alpha1', kind: 'HelmChart', namespaced: true },
  manifests: { group: 'apps.clusternet.io/v1alpha1', kind: 'Manifest', namespaced: true },
  bases: { group: 'apps.clusternet.io/v1alpha1', kind: 'Base', namespaced: true },
  descriptions: { group: 'apps.clusternet.io/v1alpha1', kind: 'Description', namespaced: true },
  managedclusters: { group: 'clusters.clusternet.io/v1beta1', kind: 'ManagedCluster', namespaced: true },
} as const;

export type ClusternetResource = keyof typeof clusternetResources;

/** A reference to a resource to deploy. */
export interface Feed {
  apiVersion: string;
  kind: string;
  name: string;
  namespace?: string;
}

/** The fields of a Subscription that the simulator reads. */
export interface Subscription extends TypedObject {
  spec: {
    subscribers?: { clusterAffinity?: LabelSelector }[];
    feeds?: Feed[];
    clusterTolerations?: { key?: string; operator?: string }[];
  };
  status?: { bindingClusters?: string[]; desiredReleases?: number; specHash?: number };
}

/** One change that an override makes. */
export interface OverrideEntry {
  name?: string;
  type: string;
  value: string;
  overrideChart?: boolean;
  fieldPath?: string;
  fieldFormat?: string;
}

/** A Localization or, with `clusterAffinity`, a Globalization. */
export interface Override extends TypedObject {
  spec: {
    overridePolicy?: string;
    priority?: number;
    feed?: Feed;
    overrides?: OverrideEntry[];
    clusterAffinity?: LabelSelector;
  };
}

/** A Manifest or HelmChart. */
export interface FeedSource extends TypedObject {
  template?: TypedObject;
  spec?: Record<string, unknown>;
  status?: { phase?: string };
}

export interface Base extends TypedObject {
  spec: { feeds?: Feed[] };
}

export interface Description extends TypedObject {
  spec: {
    deployer: string;
    charts?: { name: string; namespace: string }[];
    raw?: string[];
    chartRaw?: string[];
  };
  status?: { phase?: string; reason?: string };
}

export interface ManagedCluster extends TypedObject {
  spec: { clusterId: string; taints?: { key: string }[] };
  status?: {
    lastObservedTime?: string;
    conditions?: { type: string; status: string; lastTransitionTime: string }[];
    apiserverURL?: string;
  };
}

/** A snapshot of all watched objects. */
export interface ClusternetSnapshot {
  subscriptions: Subscription[];
  localizations: Override[];
  globalizations: Override[];
  helmcharts: FeedSource[];
  manifests: FeedSource[];
  bases: Base[];
  descriptions: Description[];
  managedclusters: ManagedCluster[];
  /**
   * The generation of each Description, by UID, that was last deployed to a real child cluster. Like the real deployer,
   * the simulator never rechecks what it has deployed, so drift there is not repaired.
   */
  handled?: ReadonlyMap<string, number>;
}

/** A change for the simulator to perform. */
export type SimulatorWrite =
  | { op: 'create'; resource: ClusternetResource; object: TypedObject }
  /** A merge patch. A patch that changes a metadata list includes the resourceVersion that it is based on. */
  | {
      op: 'patch';
      resource: ClusternetResource;
      namespace?: string;
      name: string;
      subresource?: 'status';
      body: Record<string, unknown>;
    }
  | { op: 'delete'; resource: ClusternetResource; namespace?: string; name: string; uid: string }
  /** Applies or removes a Description's objects in a real child cluster, and updates its status or finalizers. */
  | { op: 'deploy'; description: Description; cluster: ManagedCluster }
  | { op: 'undeploy'; description: Description; cluster: ManagedCluster }
  /** A warning Event on an object. */
  | { op: 'warn'; object: TypedObject; reason: string; message: string };
