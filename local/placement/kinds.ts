import type { KubeObject } from '../../kube/object.js';
import type { LabelSelector } from '../label-selector.js';

/** The kinds that the simulated agents use, with their upstream names. */
export const SIM_KINDS = {
  work: { apiVersion: 'work.open-cluster-management.io/v1', kind: 'ManifestWork' },
  appliedWork: { apiVersion: 'work.open-cluster-management.io/v1', kind: 'AppliedManifestWork' },
  view: { apiVersion: 'view.open-cluster-management.io/v1beta1', kind: 'ManagedClusterView' },
  managedCluster: { apiVersion: 'cluster.open-cluster-management.io/v1', kind: 'ManagedCluster' },
  placement: { apiVersion: 'cluster.open-cluster-management.io/v1beta1', kind: 'Placement' },
  decision: { apiVersion: 'cluster.open-cluster-management.io/v1beta1', kind: 'PlacementDecision' },
  lease: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' },
  vrg: { apiVersion: 'ramendr.openshift.io/v1alpha1', kind: 'VolumeReplicationGroup' },
  mode: { apiVersion: 'ramendr.openshift.io/v1alpha1', kind: 'MaintenanceMode' },
  fence: { apiVersion: 'csiaddons.openshift.io/v1alpha1', kind: 'NetworkFence' },
  claim: { apiVersion: 'v1', kind: 'PersistentVolumeClaim' },
  volume: { apiVersion: 'v1', kind: 'PersistentVolume' },
  deployment: { apiVersion: 'apps/v1', kind: 'Deployment' },
  configMap: { apiVersion: 'v1', kind: 'ConfigMap' },
  namespace: { apiVersion: 'v1', kind: 'Namespace' },
  secret: { apiVersion: 'v1', kind: 'Secret' },
  placementRule: { apiVersion: 'apps.open-cluster-management.io/v1', kind: 'PlacementRule' },
  appSubscription: { apiVersion: 'apps.open-cluster-management.io/v1', kind: 'Subscription' },
  appReport: { apiVersion: 'apps.open-cluster-management.io/v1alpha1', kind: 'SubscriptionReport' },
  policy: { apiVersion: 'policy.open-cluster-management.io/v1', kind: 'Policy' },
  binding: { apiVersion: 'policy.open-cluster-management.io/v1', kind: 'PlacementBinding' },
  subscription: { apiVersion: 'operators.coreos.com/v1alpha1', kind: 'Subscription' },
  clusterConfig: { apiVersion: 'ramendr.openshift.io/v1alpha1', kind: 'DRClusterConfig' },
  storageClass: { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass' },
  snapshotClass: { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshotClass' },
  groupSnapshotClass: {
    apiVersion: 'groupsnapshot.storage.openshift.io/v1beta1',
    kind: 'VolumeGroupSnapshotClass',
  },
  replicationClass: {
    apiVersion: 'replication.storage.openshift.io/v1alpha1',
    kind: 'VolumeReplicationClass',
  },
  groupReplicationClass: {
    apiVersion: 'replication.storage.openshift.io/v1alpha1',
    kind: 'VolumeGroupReplicationClass',
  },
  fenceClass: { apiVersion: 'csiaddons.openshift.io/v1alpha1', kind: 'NetworkFenceClass' },
} as const;

export interface SimSecret extends KubeObject {
  data?: Record<string, string>;
}

export interface SimPlacementRule extends KubeObject {
  spec?: { clusters?: { name: string }[] };
  status?: { decisions?: { clusterName: string }[] };
}

export interface SimCondition {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
  observedGeneration?: number;
  lastTransitionTime: string;
}

/** Sets a condition like the Kubernetes helper does: the transition time changes only when the status changes. */
export function setSimCondition(
  conditions: SimCondition[],
  next: Omit<SimCondition, 'lastTransitionTime'>,
): SimCondition[] {
  const before = conditions.find(({ type }) => type === next.type);
  const lastTransitionTime =
    before?.status === next.status
      ? before.lastTransitionTime
      : new Date().toISOString().replace(/\.\d+Z/, 'Z');
  const set = { ...next, lastTransitionTime };
  return before === undefined
    ? [...conditions, set]
    : conditions.map((condition) => (condition === before ? set : condition));
}

export const findSimCondition = (
  conditions: SimCondition[] | undefined,
  type: string,
): SimCondition | undefined => conditions?.find((condition) => condition.type === type);

/** The fields of a ManifestWork that the agents read. */
export interface SimManifestWork extends KubeObject {
  spec?: {
    workload?: { manifests?: (KubeObject | null)[] };
    deleteOption?: {
      propagationPolicy?: string;
      selectivelyOrphans?: { orphaningRules?: { resource: string; name: string }[] };
    };
  };
  status?: {
    conditions?: SimCondition[];
    resourceStatus?: { manifests?: { conditions?: SimCondition[] }[] };
  };
}

/** A ManagedClusterView. */
export interface SimView extends KubeObject {
  spec?: {
    scope?: {
      apiGroup?: string;
      version?: string;
      kind?: string;
      resource?: string;
      name?: string;
      namespace?: string;
      updateIntervalSeconds?: number;
    };
  };
  status?: { conditions?: SimCondition[]; result?: unknown };
}

/** A PlacementDecision. */
export interface SimDecision extends KubeObject {
  status?: { decisions?: { clusterName: string; reason?: string }[] };
}

/** A volume's entry in a VRG's status. */
export interface SimProtectedPvc {
  name: string;
  namespace: string;
  protectedByVolSync: boolean;
  csiProvisioner?: string;
  storageID: { id: string; modes?: string[] };
  replicationID: { id: string; modes?: string[] };
  storageClassName?: string;
  conditions: SimCondition[];
  lastSyncTime?: string;
  lastSyncDuration?: string;
  /** For VolSync, what the secondary needs to create the claim. */
  labels?: Record<string, string>;
  accessModes?: unknown;
  resources?: unknown;
  volumeMode?: unknown;
}

/** An entry of `rdSpec`, `rsSpec` or `rdInfo`. */
export interface SimVolSyncEntry {
  protectedPVC: Partial<SimProtectedPvc> & { name: string };
  rsyncTLS?: { address?: string };
}

/** A VolumeReplicationGroup. */
export interface SimVrg extends KubeObject {
  spec: {
    replicationState: 'primary' | 'secondary';
    pvcSelector?: LabelSelector;
    s3Profiles?: string[];
    action?: string;
    dryRun?: boolean;
    prepareForFinalSync?: boolean;
    runFinalSync?: boolean;
    protectedNamespaces?: string[];
    async?: {
      schedulingInterval?: string;
      peerClasses?: { storageClassName?: string; replicationID?: string; offloaded?: boolean }[];
    };
    volSync?: { disabled?: boolean; rdSpec?: SimVolSyncEntry[]; rsSpec?: SimVolSyncEntry[] };
    sync?: object;
  };
  status?: SimVrgStatus;
}

export interface SimVrgStatus {
  state?: string;
  observedGeneration?: number;
  conditions?: SimCondition[];
  protectedPVCs?: SimProtectedPvc[];
  rdInfo?: SimVolSyncEntry[];
  prepareForFinalSyncComplete?: boolean;
  finalSyncComplete?: boolean;
  lastUpdateTime?: string;
  lastGroupSyncTime?: string;
  lastGroupSyncDuration?: string;
  lastGroupSyncBytes?: number;
  kubeObjectProtection?: object;
}

/** A PersistentVolumeClaim. */
export interface SimClaim extends KubeObject {
  spec: { volumeName?: string; storageClassName?: string; [field: string]: unknown };
  status?: { phase?: string };
}

/** A PersistentVolume. */
export interface SimVolume extends KubeObject {
  spec: {
    persistentVolumeReclaimPolicy?: string;
    csi?: { driver: string; volumeHandle: string };
    claimRef?: { namespace: string; name: string; uid?: string };
    [field: string]: unknown;
  };
  status?: { phase?: string };
}

export interface SimDeployment extends KubeObject {
  spec: {
    replicas?: number;
    template?: {
      spec?: { volumes?: { persistentVolumeClaim?: { claimName: string } }[] };
    };
  };
}

export const claimNamesOf = ({ spec }: SimDeployment): string[] =>
  (spec.template?.spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim === undefined ? [] : [claim.claimName],
  );
