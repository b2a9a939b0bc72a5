/**
 * The fields of Ramen and Open Cluster Management objects that Drover reads or writes. These are plain types, because
 * both workflows and activities use them.
 */
import type { ObjectMeta } from '../core/schema.js';

interface Meta extends ObjectMeta {
  managedFields?: {
    manager?: string;
    operation?: string;
    subresource?: string;
    fieldsV1?: Record<string, unknown>;
  }[];
}

interface Typed {
  apiVersion?: string;
  kind?: string;
  metadata: Meta;
}

export interface RamenCondition {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message?: string;
  lastTransitionTime?: string;
  observedGeneration?: number;
}

export interface LabelSelector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: string; values?: string[] }[];
}

/** A reference to an object, by default in the same namespace. */
export interface ObjectReference {
  apiVersion?: string;
  kind?: string;
  name?: string;
  namespace?: string;
}

/** How an application's Kubernetes objects are protected. Passed through unchanged. */
export interface KubeObjectProtection {
  captureInterval?: string;
  recipeRef?: { name?: string; namespace?: string };
  recipeParameters?: Record<string, string[]>;
  kubeObjectSelector?: LabelSelector;
}

export interface DrpcSpec {
  placementRef: ObjectReference;
  drPolicyRef: ObjectReference;
  pvcSelector: LabelSelector;
  preferredCluster?: string;
  failoverCluster?: string;
  action?: 'Failover' | 'Relocate' | '';
  dryRun?: boolean;
  protectedNamespaces?: string[];
  kubeObjectProtection?: KubeObjectProtection;
  volSyncSpec?: { moverConfig?: unknown[] };
  retainNamespaceSCCAcrossPeers?: boolean;
}

export interface DrpcStatus {
  phase?: string;
  observedGeneration?: number;
  actionStartTime?: string;
  actionDuration?: string;
  progression?: string;
  preferredDecision?: { clusterName?: string; clusterNamespace?: string };
  conditions?: RamenCondition[];
  resourceConditions?: {
    resourceMeta?: {
      kind?: string;
      name?: string;
      namespace?: string;
      generation?: number;
      protectedpvcs?: string[];
      pvcgroups?: { grouped?: string[] }[];
      resourceVersion?: string;
    };
    conditions?: RamenCondition[];
  };
  lastUpdateTime?: string;
  lastGroupSyncTime?: string;
  lastGroupSyncDuration?: string;
  lastGroupSyncBytes?: number;
  lastKubeObjectProtectionTime?: string;
}

export interface DRPlacementControl extends Typed {
  spec: DrpcSpec;
  status?: DrpcStatus;
}

/** A storage class that exists on both clusters. Passed through unchanged. */
export interface PeerClass {
  replicationID?: string;
  storageID?: string[];
  storageClassName?: string;
  clusterIDs?: string[];
  [field: string]: unknown;
}

export interface DRPolicy extends Typed {
  spec: {
    schedulingInterval?: string;
    drClusters: string[];
    networkMappingRef?: { name?: string };
    replicationClassSelector?: LabelSelector;
    volumeSnapshotClassSelector?: LabelSelector;
    volumeGroupSnapshotClassSelector?: LabelSelector;
  };
  status?: {
    conditions?: RamenCondition[];
    async?: { peerClasses?: PeerClass[] };
    sync?: { peerClasses?: PeerClass[] };
  };
}

/** State of a MaintenanceMode, as reported in the DRCluster's status. */
export interface MaintenanceModeState {
  storageProvisioner: string;
  targetID: string;
  state: string;
  conditions?: RamenCondition[];
}

export interface DRCluster extends Typed {
  spec: {
    clusterFence?: 'Unfenced' | 'Fenced' | 'ManuallyFenced' | 'ManuallyUnfenced';
    region?: string;
    s3ProfileName: string;
    cidrs?: string[];
  };
  status?: {
    phase?: string;
    conditions?: RamenCondition[];
    maintenanceModes?: MaintenanceModeState[];
  };
}

/** An entry of `rdSpec`, `rsSpec` or `rdInfo`. */
export interface VolSyncEntry {
  protectedPVC?: ProtectedPvc;
  rsyncTLS?: { address?: string; tlsSecretRef?: { name: string } };
}

export interface VrgSpec {
  pvcSelector: LabelSelector;
  replicationState: string;
  s3Profiles: string[];
  async?: {
    schedulingInterval?: string;
    replicationClassSelector?: LabelSelector;
    volumeSnapshotClassSelector?: LabelSelector;
    volumeGroupSnapshotClassSelector?: LabelSelector;
    peerClasses?: PeerClass[];
  };
  sync?: { peerClasses?: PeerClass[] };
  volSync?: { disabled?: boolean; rdSpec?: VolSyncEntry[]; rsSpec?: VolSyncEntry[]; moverConfig?: unknown[] };
  prepareForFinalSync?: boolean;
  runFinalSync?: boolean;
  action?: string;
  dryRun?: boolean;
  kubeObjectProtection?: KubeObjectProtection;
  protectedNamespaces?: string[];
}

/** Identifies a storage system or a replicating pair. `modes` lists the MaintenanceModes that it requires. */
export interface StorageIdentifier {
  id?: string;
  modes?: string[];
}

export interface ProtectedPvc {
  name?: string;
  namespace?: string;
  protectedByVolSync?: boolean;
  storageClassName?: string;
  csiProvisioner?: string;
  storageID?: StorageIdentifier;
  replicationID?: StorageIdentifier;
  conditions?: RamenCondition[];
  lastSyncTime?: string;
  lastSyncDuration?: string;
  lastSyncBytes?: number;
}

export interface VrgStatus {
  state?: string;
  protectedPVCs?: ProtectedPvc[];
  rdInfo?: VolSyncEntry[];
  conditions?: RamenCondition[];
  observedGeneration?: number;
  lastUpdateTime?: string;
  prepareForFinalSyncComplete?: boolean;
  finalSyncComplete?: boolean;
  lastGroupSyncTime?: string;
  lastGroupSyncDuration?: string;
  lastGroupSyncBytes?: number;
  kubeObjectProtection?: {
    captureToRecoverFrom?: { number?: number; startTime?: string; endTime?: string };
  };
  pvcgroups?: { grouped?: string[] }[];
}

export interface VolumeReplicationGroup extends Typed {
  spec: VrgSpec;
  status?: VrgStatus;
}

export interface ManifestWork extends Typed {
  spec: {
    deleteOption?: {
      propagationPolicy?: string;
      selectivelyOrphans?: { orphaningRules?: { group?: string; resource: string; name: string }[] };
    };
    workload?: { manifests?: Record<string, unknown>[] };
    executor?: unknown;
  };
  status?: { conditions?: RamenCondition[]; resourceStatus?: unknown };
}

export interface ManagedClusterView extends Typed {
  spec: {
    scope: {
      apiGroup?: string;
      version?: string;
      kind?: string;
      resource?: string;
      name?: string;
      namespace?: string;
      updateIntervalSeconds?: number;
    };
  };
  status?: { conditions?: RamenCondition[]; result?: unknown };
}

export interface Placement extends Typed {
  spec?: Record<string, unknown>;
  status?: { numberOfSelectedClusters?: number; conditions?: RamenCondition[] };
}

export interface PlacementDecision extends Typed {
  status?: { decisions?: { clusterName: string; reason: string }[] | null };
}

export interface ManagedCluster extends Typed {
  spec?: { hubAcceptsClient?: boolean };
  status?: { conditions?: RamenCondition[] };
}
